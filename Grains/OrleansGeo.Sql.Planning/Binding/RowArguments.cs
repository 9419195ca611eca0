using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the arguments of a call. Some calls of a whole row need no record.</summary>
internal static class RowArguments
{
    // A call takes at most 100 arguments.
    private const int ColumnsPerCallMax = 50;

    public static ImmutableArray<Expression> BindAll(CallSyntax call, Scope scope)
    {
        ImmutableArray<Expression> arguments =
            [.. call.Arguments.Select((syntax, index) => TryBindRow(call, index, scope) ?? ExpressionBinder.Bind(syntax, scope))];

        // The row of a table has no type of its own in pg_type.
        if (call.Name == "pg_typeof" && arguments is [{ Type: var type }] && (type.Element ?? type).Shape is { Table: not null })
            throw SqlException.Unsupported("pg_typeof of the row of a table");
        return arguments;
    }

    private static Expression? TryBindRow(CallSyntax call, int index, Scope scope)
    {
        var syntax = call.Arguments[index];
        if (call is { Name: "count", IsDistinct: false } && NameResolution.FindWholeRow(syntax, scope) is { NotNull: { } present })
            return NameResolution.Use(present, scope, syntax.Offset);

        // A check that is stored as a string can have no record, but it can convert its row to jsonb.
        var takesRow = call.Name is "to_jsonb" or "jsonb_build_array" || (call.Name == "jsonb_build_object" && index % 2 == 1);
        return scope.Statement.Catalog is null && takesRow && NameResolution.FindWholeRow(syntax, scope) is { } relation
            ? ObjectOf(relation, syntax.Offset, scope)
            : null;
    }

    private static Expression ObjectOf(Relation relation, int offset, Scope scope) => relation.Columns
        .Where(column => !column.IsHidden)
        .Select(column => new[] { Constant.Unknown(column.Name), NameResolution.Use(column.Value, scope, offset) })
        .Chunk(ColumnsPerCallMax).DefaultIfEmpty([])
        .Select(members => scope.Resolver.Function("jsonb_build_object", [.. members.SelectMany(member => member)]))
        .Aggregate((all, next) => scope.Resolver.Operator("||", all, next));
}
