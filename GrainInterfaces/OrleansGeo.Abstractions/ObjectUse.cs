namespace OrleansGeo;

/// <summary>The parts of a record that can need another record. CASCADE drops that part.</summary>
internal enum UserKind : byte
{
    /// <summary>A whole view or type.</summary>
    Record = 1,
    Column,
    Routine,
    Trigger,

    /// <summary>The indexes of a table. They have no id here.</summary>
    Index,

    /// <summary>A check, by its number in the table. Such a use is derived from its tree, and never stored.</summary>
    Check,

    /// <summary>The default of a column, by the id of that column. Such a use is derived too.</summary>
    Default,
}

/// <summary>A record, or a part of it, needs another record of its database. See docs/adr/0077.</summary>
/// <param name="Record">The identity of the other record.</param>
/// <param name="Part">The id of its column or routine, <see cref="PrimaryKey"/>, or <see cref="Whole"/>.</param>
/// <param name="User">The kind of the part that needs it.</param>
/// <param name="UserId">The id of that part; zero for a whole record.</param>
[Encoded]
internal sealed record ObjectUse(long Record, int Part = ObjectUse.Whole, UserKind User = UserKind.Record, int UserId = 0)
{
    public const int Whole = 0;
    public const int PrimaryKey = int.MaxValue;

    /// <summary>True if it needs the sequence of that column, and not the column itself.</summary>
    [StoredSince(4)]
    internal bool IsOfSerial { get; init; }

    /// <summary>The name of an index of that table which a view needs, or null. A rewrite gives an index another id.</summary>
    [StoredSince(4)]
    internal string? Index { get; init; }
}
