using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>An item of FROM with its plan, and the relations that it makes visible.</summary>
/// <param name="IsLateral">Whether the plan may refer to items before it.</param>
/// <param name="TableCount">The tables, queries and functions that the item joins.</param>
internal sealed record BoundFrom(PlanNode Plan, ImmutableArray<Relation> Relations, bool IsLateral = false, int TableCount = 1);

/// <summary>Binds the items of FROM. The relations of the scope are the items before this one, which only LATERAL can see.</summary>
internal static class FromBinder
{
    public static BoundFrom Bind(FromSyntax from, Scope scope)
    {
        scope.Budget.Enter(from.Offset);
        var bound = from switch
        {
            TableSyntax table => BindTable(table, scope),
            LockedViewSyntax locked => ViewBinder.Bind(locked.View, locked.Name, locked.Locks, scope),
            DerivedTableSyntax derived => BindDerived(derived, scope),
            FunctionTableSyntax function when CatalogRows.TryBind(function, scope) is { } rows => rows,
            FunctionTableSyntax function => FunctionTableBinder.Bind(function, scope),
            _ => JoinBinder.Bind((JoinSyntax)from, scope),
        };
        scope.Budget.Leave();
        return from is not JoinSyntax && bound.Relations is [{ NotNull: null }] ? Mark(bound, from.Offset, scope) : bound;
    }

    /// <summary>Makes the columns of a plan those of the scope's query, under the names that the alias gives.</summary>
    /// <param name="table">The table whose columns they are, or null.</param>
    public static Relation Expose(
        string? name, ImmutableArray<PlanColumn> columns, AliasSyntax? alias, Scope scope, int offset, SqlTable? table = null,
        int hiddenCount = 0)
    {
        scope.Budget.Spend(columns.Length, offset);
        ImmutableArray<int> order = table?.ColumnOrder ?? [.. Enumerable.Range(0, columns.Length)];
        var values = order.Select(i => table is not null ? NamedValue.Of(table.Columns[i], columns[i].Reference)
            : i < columns.Length - hiddenCount ? new(columns[i].Name, columns[i].Reference)
            : new NamedValue(columns[i].Name, columns[i].Reference) { IsHidden = true, IsInWholeRow = true });
        var relation = Rename(name, [.. values], alias);
        foreach (var (column, named) in order.Select(i => columns[i]).Zip(relation.Columns))
            scope.Columns[column.Id] = new(column, scope.Level, ColumnRole.Input) { Label = $"{relation.Name}.{named.Name}" };
        return relation;
    }

    public static Relation Rename(string? name, ImmutableArray<NamedValue> columns, AliasSyntax? alias)
    {
        if (alias is null)
            return new(name, columns);
        var names = new Queue<string>(RenameColumns([.. columns.Where(column => !column.IsHidden).Select(column => column.Name)], alias));
        NamedValue Renamed(NamedValue column) => column with { Name = names.Dequeue(), DeclaredName = column.Name };
        return new(alias.Name.Text, [.. columns.Select(column => column.IsHidden ? column : Renamed(column))]);
    }

    public static ImmutableArray<string> RenameColumns(ImmutableArray<string> names, AliasSyntax alias)
    {
        if (alias.Columns.Length > names.Length)
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference,
                $"\"{alias.Name.Text}\" has {names.Length} columns available but {alias.Columns.Length} columns specified",
                alias.Name.Offset);
        }

        return [.. alias.Columns.Select(column => column.Text), .. names[alias.Columns.Length..]];
    }

    private static BoundFrom BindTable(TableSyntax syntax, Scope scope)
    {
        TableResolution.CheckDatabase(syntax, scope.Statement.Catalog);
        if (syntax.Schema is null && CommonTable.TryRead(syntax.Name, scope, out var hiddenCount) is { } common)
            return new(common, [Expose(syntax.Name.Text, common.Columns, syntax.Alias, scope, syntax.Offset, hiddenCount: hiddenCount)]);
        if (TableResolution.FindSystem(syntax, scope.Statement.Catalog) is { } system)
            return BindSystemTable(system, syntax, scope);
        if (SequenceBinder.TryFind(syntax, scope.Statement.Catalog) is var (owner, counter))
            return BindSequence(owner, counter, syntax, scope);
        var table = TableResolution.FindTableOrView(syntax, scope.Statement.Catalog);
        if (table.View is not null)
            return ViewBinder.Bind(table, syntax, locks: [], scope);
        ImmutableArray<PlanColumn> columns = [.. table.Columns.Select((column, position) =>
            scope.Columns.WithSource(scope.AddColumn(column.Name, column.Type), new ShownColumn.Stored(table, position)))];
        var version = scope.AddColumn(RowVersion.ColumnName, SqlType.Xid);
        var relation = Expose(table.LocalName, columns, syntax.Alias, scope, syntax.Offset, table) with
        {
            Schema = syntax.Alias is null ? table.Schema : null,
            Table = table.LocalName,
            Source = table.Name,
            IsStored = true,
            Version = version.Reference,
            NotNull = columns.Where((_, position) => !table.Columns[position].IsNullable).FirstOrDefault()?.Reference,
        };
        scope.Statement.NewView?.NoteTable(syntax, table, relation, scope);
        var looseKey = table.FindLoosePrimaryKey();
        var positions = looseKey ?? table.AddedPrimaryKey ?? table.PrimaryKey;
        ImmutableArray<int> primaryKey = [.. positions.Select(position => columns[position].Id)];
        columns = columns.Add(version);
        foreach (var column in columns)
            scope.Columns[column.Id] = scope.Columns[column.Id] with { PrimaryKey = primaryKey, HasUniqueKey = looseKey is null };
        return new(new ScanNode(table, syntax.Alias?.Name.Text ?? table.LocalName, columns), [relation]);
    }

    private static BoundFrom BindSequence(SqlTable sequence, int column, TableSyntax syntax, Scope scope)
    {
        var state = SequenceBinder.StateOf(sequence, column, scope);
        scope.Statement.NewView?.NoteSequence(syntax);
        var relation = Expose(syntax.Name.Text, state.Columns, syntax.Alias, scope, syntax.Offset);
        return new(state, [relation with { Schema = syntax.Alias is null ? sequence.Schema : null }]);
    }

    private static BoundFrom BindSystemTable(SystemTable table, TableSyntax syntax, Scope scope)
    {
        ImmutableArray<PlanColumn> columns = [.. table.Columns.Select((column, position) =>
            scope.Columns.WithSource(scope.AddColumn(column.Name, column.Type), new ShownColumn.OfSystem(table, position)))];
        scope.Statement.NewView?.NoteSystemTable(syntax, table);
        var count = table.Visible.Length;
        var visible = Expose(table.Name, columns[..count], syntax.Alias, scope, syntax.Offset);
        var hidden = Expose(visible.Name, columns[count..], alias: null, scope, syntax.Offset).Columns;
        var relation = new Relation(visible.Name, [.. visible.Columns, .. hidden.Select(static column => column with { IsHidden = true })])
        {
            Table = table.Name,
        };
        return new(new SystemScanNode(table, columns), [relation with { Schema = syntax.Alias is null ? table.Schema : null }]);
    }

    private static BoundFrom BindDerived(DerivedTableSyntax syntax, Scope scope)
    {
        var query = QueryBinder.Bind(syntax.Query, syntax.IsLateral ? scope : scope with { Relations = [] });
        return new(query.Plan, [Expose(null, query.Columns, syntax.Alias, scope, syntax.Offset)], syntax.IsLateral);
    }

    // After an outer join, only a further column can tell a missing row from a row of nulls.
    private static BoundFrom Mark(BoundFrom item, int offset, Scope scope)
    {
        var relation = item.Relations[0] with { ItemOffset = offset };
        if (scope.Statement.MarkedItems?.Contains(offset) != true)
            return item with { Relations = [relation] };

        var marker = scope.AddColumn("present", SqlType.Boolean);
        var plan = new ProjectNode(item.Plan, [.. item.Plan.Columns.Select(Projection.Keep), new(marker, Constant.True)]);
        return item with { Plan = plan, Relations = [relation with { NotNull = marker.Reference }] };
    }
}
