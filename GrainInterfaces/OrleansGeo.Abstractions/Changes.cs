namespace OrleansGeo;

/// <summary>The kind of change of a row.</summary>
public enum ChangeKind : byte
{
    /// <summary>The row existed when the feed began. Only feeds that begin with <see cref="ChangeStart.Rows"/> have these.</summary>
    Initial = 1,

    /// <summary>The row was created.</summary>
    Insert = 2,

    /// <summary>The row was written again, or moved to another region.</summary>
    Update = 3,

    /// <summary>The row was deleted.</summary>
    Delete = 4,

    /// <summary>The row was removed after it had expired.</summary>
    Expire = 5,

    /// <summary>The table was dropped. The change has no key and no row. Only for <see cref="ChangeRequest.WithDrops"/>.</summary>
    Drop = 6,
}

/// <summary>Where a change feed begins. Closed.</summary>
[Encoded]
public abstract record ChangeStart
{
    private ChangeStart()
    {
    }

    /// <summary>
    /// The feed has no write that was acknowledged before the request, and every write that begins after the first answer.
    /// </summary>
    public static ChangeStart Now { get; } = new Latest(WithRows: false);

    /// <summary>Like <see cref="Now"/>, but the feed first returns all rows as of that moment.</summary>
    public static ChangeStart Rows { get; } = new Latest(WithRows: true);

    /// <summary>See <see cref="Now"/> and <see cref="Rows"/>.</summary>
    [Encoded(1)]
    public sealed record Latest(bool WithRows) : ChangeStart;

    /// <summary>The feed has the changes whose versions are above a timestamp.</summary>
    [Encoded(2)]
    public sealed record Since(HlcTimestamp Timestamp) : ChangeStart;

    /// <summary>The feed continues after the change or page that had this cursor. Every node accepts the cursors of all nodes.</summary>
    [Encoded(3)]
    public sealed record After(string Cursor) : ChangeStart;
}

/// <summary>A request for the next page of a change feed.</summary>
/// <param name="Database">The database.</param>
/// <param name="Table">The table; null for all tables of the database, including those that are created later.</param>
/// <param name="Start">Where the page begins.</param>
/// <param name="WithBefore">Whether changes also have the row as it was before.</param>
[Encoded]
public sealed record ChangeRequest(string Database, string? Table, ChangeStart Start, bool WithBefore = false)
{
    /// <summary>Whether the last changes of a dropped table are followed by one of the kind <see cref="ChangeKind.Drop"/>.</summary>
    [EncodedAs("TrailingFlag")]
    public bool WithDrops { get; init; }
}

/// <summary>A committed change of a row.</summary>
/// <param name="Table">The name of the table.</param>
/// <param name="Kind">What happened.</param>
/// <param name="Key">The row's key.</param>
/// <param name="Version">The commit timestamp. All changes of a transaction have the same one.</param>
/// <param name="Row">The row after the change, with all columns, also those that are null. Null if the row was removed.</param>
/// <param name="Before">The row before the change, if there was one and the request asked for it.</param>
/// <param name="Cursor">The position after this change.</param>
[Encoded]
public sealed record CommittedChange(
    string Table, ChangeKind Kind, ImmutableArray<Datum> Key, HlcTimestamp Version, Row? Row, Row? Before, string Cursor);

/// <summary>A page of a change feed. The changes of one key are in the order of their versions, within a page and across pages.</summary>
/// <param name="Changes">The changes; possibly none.</param>
/// <param name="Resolved">No change with a version at or below this follows the page. Zero until all initial rows were returned.</param>
/// <param name="Cursor">The position after the page.</param>
[Encoded]
public sealed record ChangePage(ImmutableArray<CommittedChange> Changes, HlcTimestamp Resolved, string Cursor);
