using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Binds the arguments of a call. Rows have no type here. But the functions that only convert a row to JSON, or count it, get a jsonb in
/// its place.
/// </summary>
internal static class RowArguments
{
    // A call takes at most 100 arguments.
    private const int ColumnsPerCallMax = 50;

    public static ImmutableArray<Expression> BindAll(CallSyntax call, Scope scope) =>
        [.. call.Arguments.Select((syntax, index) => TryBindRow(call, index, scope) ?? ExpressionBinder.Bind(syntax, scope))];

    private static Expression? TryBindRow(CallSyntax call, int index, Scope scope)
    {
        var (syntax, isCount) = (call.Arguments[index], call.Name == "count");
        if (isCount && syntax is RowSyntax row)
        {
            return BindFields(call, row, scope);
        }

        // DISTINCT sorts the values, and rows have another order than jsonb.
        var takesRow = call.Name is "count" or "to_jsonb" or "jsonb_agg" or "jsonb_build_array"
            || (call.Name is "jsonb_build_object" or "jsonb_object_agg" && index % 2 == 1);
        if (!takesRow || call.IsDistinct || NameResolution.FindWholeRow(syntax, scope) is not { } relation)
        {
            return null;
        }

        var present = relation.NotNull is { } column ? NameResolution.Use(column, scope, syntax.Offset) : null;
        return isCount && present is not null ? present
            : !relation.IsOptional ? ObjectOf(relation, syntax.Offset, scope)
            : present is not null
                ? scope.Resolver.Case(null, [new(new Not(new IsNull(present)), ObjectOf(relation, syntax.Offset, scope))], null)
            : throw SqlException.Unsupported($"the whole row of \"{relation.Name}\" after an outer join", syntax.Offset);
    }

    // Equal values of the refused types can have different forms in JSON.
    private static Expression BindFields(CallSyntax call, RowSyntax row, Scope scope)
    {
        var fields = ExpressionBinder.BindAll(row.Fields, scope);
        return call.IsDistinct && fields.Any(field =>
            field.Type is { IsJson: true } or { Kind: TypeKind.Interval or TypeKind.Array } or { Kind: TypeKind.Char, Length: null })
            ? throw SqlException.Unsupported("DISTINCT of rows with these types", row.Offset)
            : scope.Resolver.Function("jsonb_build_array", fields);
    }

    private static Expression ObjectOf(Relation relation, int offset, Scope scope) => relation.Columns
        .Where(column => !column.IsHidden)
        .Select(column => new[] { Constant.Unknown(column.Name), NameResolution.Use(column.Value, scope, offset) })
        .Chunk(ColumnsPerCallMax).DefaultIfEmpty([])
        .Select(members => scope.Resolver.Function("jsonb_build_object", [.. members.SelectMany(member => member)]))
        .Aggregate((all, next) => scope.Resolver.Operator("||", all, next));
}
