namespace OrleansGeo;

/// <summary>The values of a row by column, in the table's column order. A column that is missing here is null.</summary>
public sealed class Row(IReadOnlyList<KeyValuePair<string, Datum>> values)
{
    /// <summary>The columns that have a value.</summary>
    public IReadOnlyList<KeyValuePair<string, Datum>> Values { get; } = values;

    /// <summary>The value of a column; <see cref="Datum.Null"/> if it has none.</summary>
    public Datum this[string column]
    {
        get
        {
            foreach (var (name, value) in Values)
            {
                if (string.Equals(name, column, StringComparison.Ordinal))
                {
                    return value;
                }
            }

            return Datum.Null;
        }
    }
}

/// <summary>Names a table within a database.</summary>
[Encoded]
public readonly record struct TableRef(string Database, string Table);

/// <summary>A row with its key and version, as returned by reads and scans.</summary>
/// <param name="Key">Values of the primary key columns, in their order.</param>
/// <param name="Version">
/// The commit timestamp of the row, which is also its entity tag. Zero if the row was read from an index only, or is not committed.
/// </param>
/// <param name="Row">All columns, including key columns; or only those that a scan requested.</param>
[Encoded]
public sealed record VersionedRow(ImmutableArray<Datum> Key, HlcTimestamp Version, Row Row)
{
    /// <summary>The <c>xmin</c> that is stored with the row, or zero. Only SQL on the reading node uses it.</summary>
    [NotEncoded]
    internal uint Stamp { get; init; }
}

/// <summary>The kind of a write.</summary>
public enum WriteKind : byte
{
    /// <summary>Creates the row, or replaces all its columns.</summary>
    Put = 1,

    /// <summary>Creates the row. Fails if it exists.</summary>
    Insert = 2,

    /// <summary>Changes the given columns (JSON merge patch, RFC 7396). A null clears a column. Fails if the row does not exist.</summary>
    Merge = 3,

    /// <summary>Deletes the row. Fails if it does not exist.</summary>
    Delete = 4,

    /// <summary>
    /// Adds the given values to numeric columns. A null column counts as zero. Fails if the row does not exist or a result does not fit its
    /// type.
    /// </summary>
    Increment = 5,

    /// <summary>
    /// Sets the given columns of the row, and keeps its other columns. If the row does not exist, creates it with their defaults. A JSON
    /// value replaces the stored one. Transactions refuse this kind.
    /// </summary>
    Upsert = 6,
}

/// <summary>The precondition of a write. If it is false, the write fails with <see cref="GeoErrorKind.PreconditionFailed"/>.</summary>
/// <param name="IfMatch">The row exists and its version is one of these.</param>
/// <param name="IfExists">The row exists (<c>If-Match: *</c>).</param>
/// <param name="IfAbsent">The row does not exist (<c>If-None-Match: *</c>).</param>
/// <param name="IfNoneMatch">The row's version is none of these.</param>
[Encoded]
public sealed record Precondition(
    ImmutableArray<HlcTimestamp> IfMatch,
    bool IfExists,
    bool IfAbsent,
    ImmutableArray<HlcTimestamp> IfNoneMatch)
{
    /// <summary>No condition.</summary>
    public static Precondition None { get; } = new([], false, false, []);

    /// <summary>The row does not exist.</summary>
    public static Precondition Absent { get; } = None with { IfAbsent = true };

    /// <summary>The row exists.</summary>
    public static Precondition Exists { get; } = None with { IfExists = true };

    /// <summary>The row exists, and has this version.</summary>
    public static Precondition VersionIs(HlcTimestamp version) => None with { IfMatch = [version] };
}

/// <summary>One row to write.</summary>
/// <param name="Kind">The kind of the write.</param>
/// <param name="Key">The primary key values. In an insert, the default is used for a null value.</param>
/// <param name="Values">The other columns by name. A put gives missing columns their defaults; a merge or upsert keeps them.</param>
/// <param name="Precondition">The precondition.</param>
[Encoded]
public sealed record RowWrite(
    WriteKind Kind,
    ImmutableArray<Datum> Key,
    ImmutableArray<KeyValuePair<string, Datum>> Values,
    Precondition Precondition)
{
    /// <summary>The write as its client sent it, if a gateway has added generated values since. It identifies a repeated request.</summary>
    internal RowWrite? Sent { get; init; }

    /// <summary>The <see cref="Values"/> without the generated ones, which a gateway adds at the end.</summary>
    internal ImmutableArray<KeyValuePair<string, Datum>> GivenValues()
    {
        var count = Values.Length;
        while (Sent is not null && count > 0 && !Sent.Values.Any(sent => sent.Key == Values[count - 1].Key))
        {
            count--;
        }

        return count == Values.Length ? Values : Values[..count];
    }

    /// <summary>SQL has checked each value, or it comes from the stored row, which may keep what a new row must not have.</summary>
    internal bool HasCheckedValues { get; init; }
}

/// <summary>The result of a write.</summary>
/// <param name="Created">True if the row did not exist before.</param>
/// <param name="Key">The row's key, with default values filled in.</param>
/// <param name="Version">The new version of the row; after a delete, the version of the deletion.</param>
/// <param name="Row">The row after the write; null after a delete.</param>
[Encoded]
public sealed record WriteResult(bool Created, ImmutableArray<Datum> Key, HlcTimestamp Version, Row? Row);

/// <summary>The consistency of a read.</summary>
[Encoded]
public abstract record ReadBound
{
    private ReadBound()
    {
    }

    /// <summary>The read sees every write that was acknowledged before it began.</summary>
    public static ReadBound Strong { get; } = new StrongRead();

    /// <summary>Reads the newest consistent state that local replicas have, or asks the leaseholder if that is older than this.</summary>
    public static ReadBound BoundedStaleness(TimeSpan max, bool localOnly = false) => new Bounded((long)max.TotalMilliseconds, localOnly);

    /// <summary>Reads the state of exactly this long ago.</summary>
    public static ReadBound ExactStaleness(TimeSpan staleness, bool localOnly = false) =>
        new Exact((long)staleness.TotalMilliseconds, localOnly);

    /// <summary>See <see cref="Strong"/>.</summary>
    [Encoded(1)]
    public sealed record StrongRead : ReadBound;

    /// <summary>Reads the newest consistent state that local replicas have, or asks the leaseholder if that is older than this.</summary>
    [Encoded(2)]
    public sealed record Bounded(long MaxStalenessMs, bool LocalOnly = false) : ReadBound;

    /// <summary>Reads the state of exactly this long ago.</summary>
    [Encoded(3)]
    public sealed record Exact(long StalenessMs, bool LocalOnly = false) : ReadBound;

    /// <summary>Reads the state at a timestamp.</summary>
    [Encoded(4)]
    public sealed record At(HlcTimestamp Timestamp, bool LocalOnly = false) : ReadBound;
}

/// <summary>The parameters of a scan.</summary>
/// <param name="Prefix">The first key values of all rows to return; empty for all rows.</param>
/// <param name="From">The first key to return, or its first values; null for the beginning.</param>
/// <param name="To">The key before which to stop, or its first values; null for the end.</param>
/// <param name="Where">The conditions that each row must satisfy.</param>
/// <param name="Descending">True to return the rows in descending key order.</param>
/// <param name="Limit">The maximum number of rows in the page, 1 to 10,000.</param>
/// <param name="PageToken">
/// The <c>next</c> of the previous page; null for the first page. It fixes the timestamp. All other parameters except the limit must be the
/// same as for that page.
/// </param>
[Encoded]
public sealed record ScanRequest(
    ImmutableArray<Datum> Prefix,
    ImmutableArray<Datum>? From,
    ImmutableArray<Datum>? To,
    ImmutableArray<ScanCondition> Where,
    bool Descending,
    int Limit,
    string? PageToken)
{
    /// <summary>Returns only rows of this region, for a table that is regional by row; null for all.</summary>
    public string? Region { get; init; }

    /// <summary>
    /// The secondary index to use; null for the key. Prefix, from and to are then values of the index columns. Rows are returned in their
    /// order, and rows with the same values in key order.
    /// </summary>
    public string? Index { get; init; }

    /// <summary>
    /// The columns to return; empty for all. If the index has them and the columns of the conditions, the rows themselves are not read, and
    /// have no version.
    /// </summary>
    public ImmutableArray<string> Columns { get; init; } = [];

    /// <summary>The scan begins after all keys with the values of <see cref="From"/>. Only within a node.</summary>
    [NotEncoded]
    internal bool ExcludesFrom { get; init; }

    /// <summary>The scan ends after all keys with the values of <see cref="To"/>. Only within a node.</summary>
    [NotEncoded]
    internal bool IncludesTo { get; init; }

    /// <summary>
    /// The caller knows the definition of the index. So it may be partial or have expressions, the values are those of its expressions, and
    /// <see cref="Descending"/> refers to the order of its entries. Only within a node.
    /// </summary>
    [NotEncoded]
    internal bool KnowsIndex { get; init; }
}

/// <summary>A page of a scan.</summary>
/// <param name="Rows">The rows, in key order.</param>
/// <param name="Next">The token of the next page; null on the last page. It is opaque, and is rejected if it was changed.</param>
[Encoded]
public sealed record ScanPage(ImmutableArray<VersionedRow> Rows, string? Next);
