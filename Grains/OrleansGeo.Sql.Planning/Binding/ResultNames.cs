using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Names a result column that has no alias, as PostgreSQL does.</summary>
internal static class ResultNames
{
    public const string Unnamed = "?column?";

    /// <summary>Returns the name of an expression. Its columns and subqueries must be bound.</summary>
    public static string Of(ExpressionSyntax syntax, BindingContext statement) => OwnName(syntax, statement) ?? FallbackName(syntax);

    // A name that lasts through casts, and through the ELSE of CASE.
    private static string? OwnName(ExpressionSyntax? syntax, BindingContext statement) => syntax switch
    {
        ColumnSyntax or SubquerySyntax { Form: SubqueryForm.Scalar } => statement.ResolvedNames.GetValueOrDefault(syntax.Offset),
        SubquerySyntax { Form: SubqueryForm.Exists } => "exists",
        SubquerySyntax or ArraySyntax => "array",
        CallSyntax call => call.RoutineName.Name,
        RowSyntax => "row",
        StarSyntax star => star.Qualifier[^1].Text,
        FieldSyntax field => field.Name?.Text,
        KeywordCallSyntax call => call.Keyword,
        CastSyntax cast => OwnName(cast.Operand, statement),
        CollateSyntax collate => OwnName(collate.Operand, statement),
        SubscriptSyntax subscript => OwnName(subscript.Operand, statement),
        SliceSyntax slice => OwnName(slice.Operand, statement),
        CaseSyntax choice => OwnName(choice.Else, statement),
        _ => null,
    };

    private static string FallbackName(ExpressionSyntax syntax) => syntax switch
    {
        CastSyntax cast => cast.Type.LocalName,
        CaseSyntax => "case",
        CollateSyntax collate => FallbackName(collate.Operand),
        SubscriptSyntax subscript => FallbackName(subscript.Operand),
        SliceSyntax slice => FallbackName(slice.Operand),
        _ => Unnamed,
    };
}
