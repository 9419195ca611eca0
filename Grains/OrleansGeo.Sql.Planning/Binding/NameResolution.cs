using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Finds the columns and relations that names mean. <see cref="NameMatch"/> ranks the columns.</summary>
internal static class NameResolution
{
    public static Expression BindColumn(ColumnSyntax column, Scope scope)
    {
        if (scope.Clause.ForbidsColumns)
            throw SqlException.Unsupported($"the column \"{column.Name.Text}\" in {scope.Clause.Name}", column.Offset);
        var found = column.Qualifier.IsEmpty ? FindUnqualified(column, scope) : FindQualified(column, scope);
        scope.Statement.ResolvedNames[column.Offset] = found.Name;

        // As in PostgreSQL, a whole row needs its table, but none of the columns.
        if (scope.Statement.NewView is { } view && FindWholeRow(column, scope) is not { Table: not null })
            view.NoteColumns(found.Value);
        return Use(found.Value, scope, column.Offset);
    }

    /// <summary>Binds <c>table.*</c> as one value.</summary>
    public static Expression BindStar(StarSyntax star, Scope scope) =>
        VariableBinder.TryBind(star, scope) ?? RowBinder.BindWholeRow(FindRelation(star.Qualifier, scope), scope, star.Offset);

    public static ImmutableArray<NamedValue> ExpandStar(StarSyntax star, Scope scope)
    {
        if (star.Qualifier.IsEmpty && scope.Relations.IsEmpty)
            throw new SqlException(SqlStates.SyntaxError, "SELECT * with no tables specified is not valid", star.Offset);
        var columns = star.Qualifier.IsEmpty ? VisibleColumns(scope.Relations) : FindRelation(star.Qualifier, scope).Columns;
        var shown = columns.Where(column => !column.IsHidden);
        scope.Statement.NewView?.NoteStar(star, shown, star.Qualifier.IsEmpty ? scope.Relations : [FindRelation(star.Qualifier, scope)]);
        return [.. shown.Select(column => column with { Value = Use(column.Value, scope, star.Offset) })];
    }

    public static ImmutableArray<NamedValue> VisibleColumns(ImmutableArray<Relation> relations) =>
        [.. relations.Where(relation => !relation.NeedsQualifier).SelectMany(relation => relation.Columns)];

    /// <summary>Tells whether the FROM clause of the innermost query has a declared column with exactly this name.</summary>
    public static bool IsLocalColumn(Identifier name, Scope scope) => FindIn(scope, name, NameMatch.Exact) is not null;

    /// <summary>Tells whether any visible FROM clause has a declared column with exactly this name.</summary>
    public static bool IsColumn(Identifier name, Scope scope) => FindOutwards(scope, name, NameMatch.Exact) is not null;

    /// <summary>Tells whether a name is exactly that of a visible column or relation.</summary>
    public static bool Exists(ColumnSyntax column, Scope scope) => column.Qualifier is [.., var table]
        ? FindRelation(table, scope)?.Find(column.Name.Text, NameMatch.Exact).Any() == true
        : IsColumn(column.Name, scope) || FindRelation(column.Name, scope) is not null;

    /// <summary>Returns the relation whose whole row an expression means, or null.</summary>
    public static Relation? FindWholeRow(ExpressionSyntax syntax, Scope scope) => syntax switch
    {
        StarSyntax { Qualifier.IsEmpty: false } star when VariableBinder.TryBind(star, scope) is null =>
            FindRelation(star.Qualifier, scope),
        ColumnSyntax { Qualifier.IsEmpty: true, Name: var name } when !IsColumn(name, scope) => FindRelation(name, scope),
        _ => null,
    } is { IsScalar: false } relation ? relation : null;

    /// <summary>Returns the value of a column for one place of the statement.</summary>
    public static Expression Use(Expression value, Scope scope, int offset)
    {
        scope.Budget.Measure(value, offset);
        return scope.Columns.Place(value, offset);
    }

    private static NamedValue FindUnqualified(ColumnSyntax column, Scope scope)
    {
        var name = column.Name;
        if (FindOutwards(scope, name, NameMatch.Exact) is { } exact)
            return exact;
        if (FindRelation(name, scope) is { } relation)
        {
            scope.Statement.NewView?.NoteQualifier([name], relation, isHidden: false);
            return new(name.Text, RowBinder.BindWholeRow(relation, scope, name.Offset));
        }

        return NameMatch.Of(name).Skip(1).Select(match => FindOutwards(scope, name, match)).FirstOrDefault(found => found is not null)
            ?? throw Missing(column, $"\"{name.Text}\"");
    }

    private static NamedValue? FindOutwards(Scope scope, Identifier name, NameMatch match) =>
        scope.Outwards().Select(outer => FindIn(outer, name, match)).FirstOrDefault(found => found is not null);

    private static NamedValue? FindIn(Scope scope, Identifier name, NameMatch match)
    {
        scope.Budget.SpendOnSearch(scope.Relations.Length, name.Offset);
        NamedValue? found = null;
        foreach (var relation in scope.Relations)
        {
            foreach (var column in relation.NeedsQualifier ? [] : relation.Find(name.Text, match))
            {
                RequireAllowed(relation, name);
                if (found is not null)
                    throw Ambiguous(name);
                found = column;
            }
        }
        return found;
    }

    private static NamedValue FindQualified(ColumnSyntax column, Scope scope)
    {
        var name = column.Name;
        var relation = FindRelation(column.Qualifier, scope);
        return relation.FindBest(name) switch
        {
            [] => throw Missing(column, $"{relation.Name}.{name.Text}"),
            [var single] => single,
            _ => throw Ambiguous(name with { Offset = column.Offset }),
        };
    }

    private static Relation FindRelation(ImmutableArray<Identifier> qualifier, Scope scope)
    {
        var name = qualifier[^1];
        var found = FindRelation(name, scope, qualifier.Length == 1 ? null : qualifier[0].Text) ?? throw new SqlException(
            SqlStates.UndefinedTable, $"missing FROM-clause entry for table \"{name.Text}\"", qualifier[0].Offset);
        scope.Statement.NewView?.NoteQualifier(qualifier, found, isHidden: qualifier.Length > 1 && IsHidden(found, scope));
        return found;
    }

    private static Relation? FindRelation(Identifier name, Scope scope, string? schema = null)
    {
        foreach (var outer in scope.Outwards().Where(outer => !outer.Relations.IsEmpty))
        {
            scope.Budget.SpendOnSearch(outer.Relations.Length, name.Offset);
            var found = outer.Relations.RemoveAll(one => one.Name != name.Text || (schema is not null && one.Schema != schema));
            if (found.Length > 1)
                throw new SqlException(SqlStates.AmbiguousAlias, $"table reference \"{name.Text}\" is ambiguous", name.Offset);
            if (found is [var relation])
                return RequireAllowed(relation, name);
        }
        return null;
    }

    // True if the name of a table without its schema would not mean that table alone.
    private static bool IsHidden(Relation table, Scope scope) =>
        scope.Outwards().Select(outer => outer.Relations.RemoveAll(one => one.Name != table.Name)).First(static found => !found.IsEmpty)
            is not [var only] || !ReferenceEquals(only, table);

    private static Relation RequireAllowed(Relation relation, Identifier name)
    {
        if (relation.IsForbidden)
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference, $"a lateral reference to \"{name.Text}\" needs an inner or left join", name.Offset);
        }

        return relation;
    }

    private static SqlException Ambiguous(Identifier name) =>
        new(SqlStates.AmbiguousColumn, $"column reference \"{name.Text}\" is ambiguous", name.Offset);

    private static SqlException Missing(ColumnSyntax column, string label) =>
        column.Name.Text is "ctid" or "xmax" or "cmin" or "cmax" or "tableoid"
            ? SqlException.Unsupported($"the system column {column.Name.Text}", column.Offset)
            : new(SqlStates.UndefinedColumn, $"column {label} does not exist", column.Offset);
}
