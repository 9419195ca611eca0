using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The form in which an index holds a text.</summary>
internal enum TextCase
{
    Kept,

    /// <summary>The result of <see cref="CaseFolding"/>. Equal values of the part have the same, and a few others too.</summary>
    Folded,

    /// <summary>The sort key of a nondeterministic collation, or the lower case of citext. Texts have the same if they are equal.</summary>
    Collated,
}

/// <summary>A part of a key or index: a column, or an expression.</summary>
/// <param name="Column">The position of the column in its table; -1 for an expression.</param>
internal readonly record struct SqlIndexColumn(int Column, TextCase Case = TextCase.Kept)
{
    /// <summary>The function for <see cref="TextCase.Folded"/>. No statement can name it.</summary>
    public static readonly ScalarFunction Folding = new(
        "casefold", [SqlType.Text], SqlType.Text, FunctionTraits.None, _ => call => SqlValue.Text(CaseFolding.Fold(call[0].AsText)));

    /// <summary>The expression, in which the id of each column is its position in the table; null for a column.</summary>
    public Expression? Computed { get; private init; }

    /// <summary>Whether the index has a value that is made from the text. It then serves only equality, and gives no order.</summary>
    public bool IsDerived => Case != TextCase.Kept;

    /// <summary>Whether the index has the values of a column as they are.</summary>
    public bool IsPlain => Computed is null && !IsDerived;

    /// <summary>Returns the part for an expression.</summary>
    public static SqlIndexColumn Of(Expression computed, TextCase textCase = TextCase.Kept) => new(-1, textCase) { Computed = computed };

    public SqlType TypeIn(SqlTable table) => Computed?.Type ?? table.Columns[Column].Type;

    public bool IsNullableIn(SqlTable table) => Computed is not null || table.Columns[Column].IsNullable;

    /// <summary>Returns its value. The id of each column is its position in the table.</summary>
    public Expression ValueIn(SqlTable table) => Computed ?? new ColumnRef(Column, table.Columns[Column].Type);

    /// <summary>Returns the expression by which the index tells its values apart.</summary>
    public Expression KeyOf(Expression value) => Case == TextCase.Folded ? new Call(Folding, [value], SqlType.Text) : value;

    /// <summary>Returns the same for a value that is sought in the index.</summary>
    public SqlValue KeyOf(SqlValue value) =>
        Case == TextCase.Folded && !value.IsNull ? SqlValue.Text(CaseFolding.Fold(value.AsText)) : value;
}
