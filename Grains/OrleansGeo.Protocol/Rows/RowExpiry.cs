namespace OrleansGeo.Protocol;

/// <summary>
/// Computes when a stored row expires, also for code that has no schema. A row exists for reads and writes below that timestamp, and for
/// no others. Pure.
/// </summary>
/// <param name="ColumnId">The timestamp column; zero if the age counts from the version of the row.</param>
/// <param name="KeyPosition">The position of the column in the key; -1 if it is not a key column.</param>
/// <param name="AfterMs">The time from the column or the version until the row expires.</param>
/// <param name="Missing">The value of the column in a row that does not store it.</param>
[Encoded]
internal sealed record RowExpiry(int ColumnId, int KeyPosition, long AfterMs, Datum Missing)
{
    /// <summary>The timestamp column; it is always null if the age counts from the version.</summary>
    internal ColumnSource Source => new(ColumnId, KeyPosition, Missing);

    /// <summary>Returns the first timestamp at which a row is expired; the highest timestamp if it never is.</summary>
    /// <param name="key">The stored key of the row.</param>
    /// <param name="value">The stored row.</param>
    /// <param name="version">Its version.</param>
    public HlcTimestamp ExpiresAt(Key key, ReadOnlySpan<byte> value, HlcTimestamp version) => ExpiresAt(
        ColumnId == 0 ? Datum.Null
        : KeyPosition >= 0 ? KeyValueIn(key)
        : RowCodec.DecodeColumns(value, [ColumnId], [Missing])[0],
        version);

    /// <summary>Does the same for a row with a value in the timestamp column.</summary>
    public HlcTimestamp ExpiresAt(Datum time, HlcTimestamp version)
    {
        if (ColumnId == 0)
        {
            return version.AddMillis(AfterMs);
        }

        if (time.IsNull)
        {
            return HlcTimestamp.Max;
        }

        // Rounded up, so that no row expires early.
        var (seconds, nanos) = time.AsTimestamp();
        return HlcTimestamp.FromMillis((seconds * 1000) + ((nanos + 999_999) / 1_000_000) + AfterMs);
    }

    /// <summary>Does the same for a row that was read; the highest timestamp if there is no row.</summary>
    public HlcTimestamp ExpiresAt(FoundValue row) => row.Value is null ? HlcTimestamp.Max : ExpiresAt(row.Key, row.Value, row.Version);

    /// <summary>True if a row is stored, and is expired at a timestamp.</summary>
    public bool IsExpired(FoundValue row, HlcTimestamp at) => row.Value is not null && ExpiresAt(row) <= at;

    /// <summary>Returns a stored row as a read at a timestamp sees it.</summary>
    public FoundValue Visible(FoundValue row, HlcTimestamp at) => IsExpired(row, at) ? new(row.Key, HlcTimestamp.Zero, null) : row;

    private Datum KeyValueIn(Key key)
    {
        var isDecoded = TableKeys.TryDecodeRow(key.Span, out _, out _, out var values);
        Invariant.Holds(isDecoded);
        return values[KeyPosition];
    }
}
