using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Gives one form to the spellings of an expression, so that one of a query can be compared with one of an index. The results are only
/// compared, and never evaluated.
/// </summary>
internal static class NormalForms
{
    /// <summary>Returns the form of an expression whose constants are not folded yet.</summary>
    public static Expression OfDefinition(Expression value) => Of(new ConstantFolding(TimeSettings.Default).Fold(value));

    /// <summary>Returns the form of an expression of an optimised plan.</summary>
    public static Expression Of(Expression value) => value.Rewrite(static node => node switch
    {
        Subquery => node,
        Cast { Type: { Kind: TypeKind.Text } type, Operand.Type.Kind: TypeKind.Text or TypeKind.VarChar } cast
            when type.Collation == cast.Operand.Type.Collation => Of(cast.Operand),
        Cast { Type.HasModifiers: false } cast => cast with { Operand = Of(cast.Operand), Truncates = false },
        Constant { Type.IsInteger: true } number => new Constant(number.Value, SqlType.BigInt),
        Constant { Type.Kind: TypeKind.VarChar } text => new Constant(text.Value, SqlType.Text.WithCollation(text.Type.Collation)),
        _ => null,
    });
}
