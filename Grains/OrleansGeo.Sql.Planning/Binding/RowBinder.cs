using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds rows as values: constructors, the whole row of a relation, and the fields of a record.</summary>
internal static class RowBinder
{
    public static Expression BindConstructor(RowSyntax row, Scope scope)
    {
        ImmutableArray<Expression> values = [.. BindFields(row, scope).Select(scope.Resolver.Known)];
        return RecordForms.Row(new([.. values.Select((value, i) => new RecordField($"f{i + 1}", value.Type.WithoutModifiers))]), values);
    }

    /// <summary>Binds the fields of a constructor. A star stands for all columns or fields.</summary>
    public static ImmutableArray<Expression> BindFields(RowSyntax row, Scope scope)
    {
        var values = ImmutableArray.CreateBuilder<Expression>(row.Fields.Length);
        foreach (var field in row.Fields)
        {
            // An expression that is stored as a string must name each column that it uses.
            if (scope.Statement.Catalog is not null && TryExpand(field, scope) is { } columns)
                values.AddRange(columns.Select(column => column.Value));
            else
                values.Add(ExpressionBinder.Bind(field, scope));
            BindingBudget.CheckListLength(values.Count, field.Offset);
        }

        return values.DrainToImmutable();
    }

    /// <summary>Returns the values of <c>*</c>, <c>table.*</c> or <c>(record).*</c> in a list; null for any other expression.</summary>
    public static ImmutableArray<NamedValue>? TryExpand(ExpressionSyntax item, Scope scope) => item switch
    {
        StarSyntax star when VariableBinder.TryBind(star, scope) is { } record => FieldsOf(record, scope, star.Offset),
        StarSyntax star => NameResolution.ExpandStar(star, scope),
        FieldSyntax { Name: null } all when QualifierOf(all.Operand, scope) is { } table =>
            NameResolution.ExpandStar(new(table, all.Operand.Offset), scope),
        FieldSyntax { Name: null } all => FieldsOf(ExpressionBinder.Bind(all.Operand, scope), scope, all.Offset),
        _ => null,
    };

    public static Expression BindField(FieldSyntax syntax, Scope scope)
    {
        if (syntax.Name is not { } name)
            throw SqlException.Unsupported("the expansion of a row with * in this place");
        if (scope.Statement.Catalog is not null && QualifierOf(syntax.Operand, scope) is { } table)
            return NameResolution.BindColumn(new(table, name, syntax.Operand.Offset), scope);

        var record = ExpressionBinder.Bind(syntax.Operand, scope);
        var fields = (record.Type.Shape?.Fields ?? []).Index();
        return NameMatch.FindBest(name, match => fields.Where(one => match.Accepts(name.Text, one.Item.Name, isImplicit: false))) switch
        {
            [var first, ..] => FieldAt(record, first.Index, name, scope),
            _ when FunctionCatalog.BuiltIn.Find(name.Text).Count > 0 && record.Type.Kind != TypeKind.Record =>
                throw SqlException.Unsupported("a call of a function that is written as a field"),
            _ when record.Type.Kind != TypeKind.Record => throw NotRecord(record, syntax.Offset),
            _ => throw new SqlException(SqlStates.UndefinedColumn, $"the type {record.Type.Name} has no known field \"{name.Text}\""),
        };
    }

    /// <summary>Returns the row of a relation as one value. It is null where an outer join has found no row.</summary>
    public static Expression BindWholeRow(Relation relation, Scope scope, int offset)
    {
        if (relation.IsScalar)
            return NameResolution.Use(relation.Columns[0].Value, scope, offset);

        // A stored string would name its table, and would depend on columns that it does not name.
        if (scope.Statement.Catalog is null)
            throw SqlException.Unsupported($"the whole row of \"{relation.Name}\" in {scope.Clause.Name}", offset);

        var columns = relation.Columns.RemoveAll(column => !column.IsPartOfRow);
        var fields = columns.Select(column =>
            new RecordField((relation.Table is null ? null : column.DeclaredName) ?? column.Name, column.Value.Type));
        var row = RecordForms.Row(
            new([.. fields], relation.Table) { Source = relation.Source },
            [.. columns.Select(column => NameResolution.Use(column.Value, scope, offset))]);
        if (!relation.IsOptional)
            return row;
        if (relation.NotNull is { } present)
        {
            var isMissing = new IsNull(NameResolution.Use(present, scope, offset));
            return new Case(null, [new(isMissing, new Constant(default, row.Type))], row, row.Type);
        }

        // In PostgreSQL 15, the missing row of a join with an alias is a row of nulls.
        if (relation.ItemOffset is { } item)
            scope.Statement.RequireMarker(item);
        return row;
    }

    private static ImmutableArray<Identifier>? QualifierOf(ExpressionSyntax operand, Scope scope) =>
        NameResolution.FindWholeRow(operand, scope) is null ? null : (operand as StarSyntax)?.Qualifier ?? [((ColumnSyntax)operand).Name];

    private static Expression FieldAt(Expression record, int index, Identifier name, Scope scope)
    {
        scope.Statement.NewView?.NoteField(record.Type.Shape!, index, name);
        return RecordForms.Field(record, index);
    }

    private static ImmutableArray<NamedValue> FieldsOf(Expression record, Scope scope, int offset)
    {
        var shape = record.Type.Shape ?? throw NotRecord(record, offset);
        scope.Statement.NewView?.NoteFields(shape, offset);
        foreach (var _ in shape.Fields)
            scope.Budget.Measure(record, offset);
        return [.. shape.Fields.Select((field, index) => new NamedValue(field.Name, RecordForms.Field(record, index)))];
    }

    private static SqlException NotRecord(Expression value, int offset) =>
        new(SqlStates.WrongObjectType, $"the type {value.Type.Name} is not a composite type with known fields", offset);
}
