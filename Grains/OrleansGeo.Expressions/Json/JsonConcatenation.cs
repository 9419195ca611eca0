namespace OrleansGeo.Expressions;

/// <summary>
/// The operator <c>||</c> between json and a literal or parameter without a type. It joins strings, as in PostgreSQL. It merges JSON
/// values instead if its definition is stored as a string, because existing indexes and rows contain the merged values.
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
}
