namespace OrleansGeo.Api.Views;

/// <summary>A condition that every row must meet, as an expression of SQL on its columns. A row for which it is null passes.</summary>
internal sealed record CheckBody(string Name, string Expression)
{
    /// <summary>Creates the view.</summary>
    public static CheckBody Of(CheckSpec check) => new(check.Name, check.Expression);
}

/// <summary>
/// A counter that numbers the rows that are written without a value in an int64 column. <c>kind</c> says how SQL shows the column:
/// by-default, always or serial. <c>cache</c> is the number of values that a node takes at once.
/// </summary>
internal sealed record SequenceBody(string? Kind = "by-default", long? Start = 1, long? Increment = 1, int? Cache = null)
{
    internal static readonly (string Word, SequenceKind Value)[] Kinds =
        [("by-default", SequenceKind.ByDefault), ("always", SequenceKind.Always), ("serial", SequenceKind.Serial)];

    /// <summary>Creates the view; null for a column without a sequence.</summary>
    public static SequenceBody? Of(ColumnSequence? sequence) => sequence is null ? null
        : new(Array.Find(Kinds, kind => kind.Value == sequence.Kind).Word, sequence.Start, sequence.Increment, sequence.Cache);
}
