using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The form in which an index holds a text.</summary>
internal enum TextCase
{
    Kept,

    /// <summary>The result of <c>lower</c>.</summary>
    Lower,

    /// <summary>The result of <see cref="CaseFolding"/>. Texts with the same lower case have the same, and a few others too.</summary>
    Folded,

    /// <summary>The sort key of the column's collation, which is not deterministic. Texts have the same if they are equal.</summary>
    Collated,
}

/// <summary>A column of a key or index.</summary>
/// <param name="Column">The position of the column in its table.</param>
internal readonly record struct SqlIndexColumn(int Column, TextCase Case = TextCase.Kept)
{
    /// <summary>The function for <see cref="TextCase.Folded"/>. No statement can name it.</summary>
    public static readonly ScalarFunction Folding = new(
        "casefold", [SqlType.Text], SqlType.Text, FunctionTraits.None, _ => call => SqlValue.Text(CaseFolding.Fold(call[0].AsText)));

    /// <summary>Whether the index has a value that is made from the text. It then serves only equality, and gives no order.</summary>
    public bool IsDerived => Case != TextCase.Kept;

    /// <summary>Returns the expression by which the index tells values of the column apart.</summary>
    public Expression KeyOf(Expression value, Resolver resolver) => Case switch
    {
        TextCase.Lower => resolver.Function("lower", value),
        TextCase.Folded => new Call(Folding, [resolver.Cast(value, SqlType.Text, CastContext.Implicit)], SqlType.Text),
        _ => value,
    };

    /// <summary>Returns the same for a value that is sought in the index.</summary>
    public SqlValue KeyOf(SqlValue value) => Case switch
    {
        TextCase.Lower when !value.IsNull => SqlValue.Text(LowerCase.Of(value.AsText)),
        TextCase.Folded when !value.IsNull => SqlValue.Text(CaseFolding.Fold(value.AsText)),
        _ => value,
    };
}
