namespace OrleansGeo.Expressions;

/// <summary>
/// The operator <c>||</c> between json and a literal or parameter without a type. It joins strings, as in PostgreSQL. In the stored
/// expressions of a table it merges JSON values, because indexes and rows hold such results. So a new definition must name the type.
/// </summary>
internal static class JsonConcatenation
{
    public static bool HasUntypedOperand(string symbol, ImmutableArray<Expression> operands) => symbol == "||"
        && operands is [{ Type.Kind: TypeKind.Json }, { Type.Kind: TypeKind.Unknown }]
            or [{ Type.Kind: TypeKind.Unknown }, { Type.Kind: TypeKind.Json }];

    /// <summary>True for a node of a stored expression that may merge values where a query would join strings.</summary>
    public static bool MayMergeLiteral(Expression node) => node is Call
    {
        Function.Name: "||", Arguments: [{ Type.Kind: TypeKind.Json } left, { Type.Kind: TypeKind.Json } right],
    } && (left is Constant || right is Constant);

    public static SqlException RefusalInDefinition() => new(
        SqlStates.FeatureNotSupported,
        "in a definition, a literal beside json needs a type: write 'a'::text || value to join strings, or use jsonb to merge values");
}
