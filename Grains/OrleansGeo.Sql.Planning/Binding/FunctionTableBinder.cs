using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds a function in FROM, or the functions of ROWS FROM. Each field of a record becomes a column.</summary>
internal static class FunctionTableBinder
{
    public static BoundFrom Bind(FunctionTableSyntax syntax, Scope scope)
    {
        var calls = new List<(string Name, TableCall Call)>();
        foreach (var function in syntax.Functions)
        {
            var bound = BindCalls(function, scope);
            calls.AddRange(bound.Select(call => (ResultNames.Of(function.Call, scope.Statement), call)));
            BindingBudget.CheckListLength(calls.Sum(one => one.Call.Type.Shape?.Fields.Length ?? 1), function.Call.Offset);
        }

        var ordinality = syntax.HasOrdinality ? scope.AddColumn("ordinality", SqlType.BigInt) : null;
        var alias = calls.Count == 1 ? syntax.Alias?.Name.Text : null;
        ImmutableArray<TableFunctionColumn> columns =
        [
            .. calls.Select(one =>
                new TableFunctionColumn(scope.AddColumn(one.Call.Function.ColumnName ?? alias ?? one.Name, one.Call.Type), one.Call)),
        ];
        var plan = columns is [{ Call.Function.IsIdentity: true } only] ? OneRow(only, ordinality)
            : (PlanNode)new TableFunctionNode(columns, ordinality);
        var hasRecords = calls.Exists(one => one.Call.Type.Kind == TypeKind.Record);
        if (hasRecords)
            plan = new ProjectNode(plan, [.. plan.Columns.SelectMany(column => Expand(column, scope))]);

        var relation = FromBinder.Expose(calls[0].Name, plan.Columns, syntax.Alias, scope, syntax.Offset);
        scope.Statement.NewView?.NoteFunctions(syntax, calls.ConvertAll(static one => one.Call.Type.Shape), relation);
        if (calls is [{ Call.Type.Shape: { Source: not null } row }] && ordinality is null)
            relation = relation with { Table = row.Table, Source = row.Source };
        return new(plan, [relation with { IsScalar = relation.Columns.Length == 1 && !hasRecords }], IsLateral: true);
    }

    private static ValuesNode OneRow(TableFunctionColumn only, PlanColumn? ordinality) => ordinality is null
        ? new([only.Column], [only.Call.Arguments])
        : new([only.Column, ordinality], [[only.Call.Arguments[0], new Constant(SqlValue.Int64(1), SqlType.BigInt)]]);

    private static IEnumerable<Projection> Expand(PlanColumn column, Scope scope) => column.Type.Shape?.Fields
        .Select((field, index) => new Projection(scope.AddColumn(field.Name, field.Type), RecordForms.Field(column.Reference, index)))
        ?? [Projection.Keep(column)];

    private static ImmutableArray<TableCall> BindCalls(TableFunctionSyntax function, Scope scope)
    {
        var calls = function.Call switch
        {
            CallSyntax named when RoutineBinder.TryBindTable(named, scope) is { } routine => [routine],
            CallSyntax named when Resolver.IsTableFunction(named.Name) => CallBinder.BindTableCalls(named, scope),
            _ => [TableCall.OfValue(ExpressionBinder.BindKnown(function.Call, scope))],
        };
        var offset = function.Call.Offset;
        if (function.Columns.IsEmpty)
        {
            if (calls.Any(call => call.Type == SqlType.Record))
                throw new SqlException(SqlStates.SyntaxError, "a function that returns record needs a column definition list", offset);
            return calls;
        }

        if (calls is not [{ Type.Kind: TypeKind.Record } call] || call.Function.Result.Shape is not null)
            throw new SqlException(SqlStates.SyntaxError, "a column definition list needs a function that returns record", offset);
        return [Define(call, ShapeOf(function.Columns, scope), offset)];
    }

    private static RecordShape ShapeOf(ImmutableArray<FieldDefinitionSyntax> columns, Scope scope)
    {
        BindingBudget.CheckListLength(columns.Length, columns[0].Name.Offset);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (name, _) in columns)
        {
            if (!names.Add(name.Text))
                throw new SqlException(SqlStates.DuplicateColumn, $"column name \"{name.Text}\" specified more than once", name.Offset);
        }

        ImmutableArray<RecordField> fields =
            [.. columns.Select(one => new RecordField(one.Name.Text, ExpressionBinder.BindType(one.Type, scope)))];
        if (fields.Any(field => field.Type.HasRecords))
            throw SqlException.Unsupported("the type record in a column definition list", columns[0].Name.Offset);
        return new(fields);
    }

    // A function such as unnest only passes records on. The list can rename their fields, but cannot convert them.
    private static TableCall Define(TableCall call, RecordShape shape, int offset)
    {
        if (call.Function.Result != SqlType.Record)
        {
            var given = call.Type.Shape ?? throw SqlException.Unsupported("a column definition list for rows of several types", offset);
            if (!given.Fields.Select(field => field.Type).SequenceEqual(shape.Fields.Select(field => field.Type)))
                throw new SqlException(SqlStates.DatatypeMismatch, "the rows of the function do not have the types of the list", offset);
        }

        return call with { Type = shape.ToType() };
    }
}
