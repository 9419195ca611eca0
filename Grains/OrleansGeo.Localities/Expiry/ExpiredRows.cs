namespace OrleansGeo.Localities;

/// <summary>
/// Decides which of the rows that a request has read are expired. Ranges return rows as they are stored, and the gateway compares them with
/// the timestamp of the read. A row that a strong read has found expired is never seen again, for these reasons:
/// <list type="bullet">
/// <item>The read has raised the clock of the leaseholder, so later strong reads and all later writes of the row are above it.</item>
/// <item>A transaction reads at the time of its gateway, which may be earlier. So it moves up to the time at which a row expires, if the
/// clock of the leaseholder has reached that time (<see cref="FindMissedExpiry"/>).</item>
/// <item>No write that depends on a row commits at or after the time at which the row expires.</item>
/// <item>The replicas of a global table read at times of their own clocks. So a strong read removes the row before it answers.</item>
/// </list>
/// </summary>
internal static class ExpiredRows
{
    /// <summary>Test builds only: a transaction reads below the time at which the leaseholder has already found a row expired.</summary>
    public const string BugReadsBehind = "expiry.reads-behind";

    /// <summary>Test builds only: a strong read of a global table reports a row as missing that other regions may still return.</summary>
    public const string BugLeavesGlobal = "expiry.leaves-global";

    /// <summary>Returns a stored row as a read at a timestamp sees it.</summary>
    /// <param name="strong">The request, if the read is strong; else null.</param>
    /// <param name="table">The table of the row.</param>
    /// <param name="row">The stored row.</param>
    /// <param name="at">The timestamp of the read.</param>
    public static FoundValue Visible(RequestState? strong, TableDescriptor table, FoundValue row, HlcTimestamp at)
    {
        if (table.Spec.Expiry is null || !RowLayout.Of(table).Expiry!.IsExpired(row, at))
        {
            return row;
        }

        // A removal commits by itself, so it must not use the indexes of a draft.
        if (strong is not null && table.Spec.Locality is TableLocality.Global && strong.Schema.Draft?.Has(table.Id) != true
            && !PlantedBug.Is(BugLeavesGlobal))
        {
            (strong.Whole.RowsToRemove ??= []).Add((table, row.Key));
        }

        return new(row.Key, HlcTimestamp.Zero, null);
    }

    /// <summary>Returns when something that a request has read expires; the highest timestamp if it never does, or is no row.</summary>
    public static HlcTimestamp ExpiresAt(RequestSchemaVersions tables, FoundValue found) =>
        found.Value is not null && tables.ExpiringTableOf(found.Key) is { } table && IsRow(found.Key)
            ? RowLayout.Of(table).Expiry!.ExpiresAt(found)
            : HlcTimestamp.Max;

    /// <summary>
    /// Returns the timestamp at which a transaction has to read again, because a row that it found has already expired for other readers;
    /// zero if there is no such row.
    /// </summary>
    /// <param name="scope">The request.</param>
    /// <param name="read">The answer of a range.</param>
    /// <param name="upTo">The timestamp above which the transaction can ignore changes in that range.</param>
    public static HlcTimestamp FindMissedExpiry(RequestState scope, RangeOutcome.TransactionalRows read, HlcTimestamp upTo)
    {
        var missed = HlcTimestamp.Zero;
        if (scope.Schema.Tables is not { HasExpiry: true } tables || read.Clock == HlcTimestamp.Max || PlantedBug.Is(BugReadsBehind))
        {
            return missed;
        }

        foreach (var row in read.Rows)
        {
            var expiresAt = ExpiresAt(tables, row);
            if (expiresAt > read.ReadAt && expiresAt <= read.Clock && expiresAt <= upTo)
            {
                missed = HlcTimestamp.Later(missed, expiresAt);
            }
        }

        return missed;
    }

    /// <summary>Returns the rows that own index entries among the things that a request has read, in tables whose rows expire.</summary>
    public static IEnumerable<(TableDescriptor Table, Key Row)> OwnersOf(RequestSchemaVersions tables, IEnumerable<FoundValue> found)
    {
        foreach (var entry in found)
        {
            if (entry.Value is not null && tables.ExpiringTableOf(entry.Key) is { } table
                && TableKeys.TryDecodeRow(entry.Key.Span, out _, out var id, out _)
                && RowLayout.Of(table).Indexes.FirstOrDefault(one => one.State.Id == id) is { } index)
            {
                yield return (table, index.RowOf(entry.Key, entry.Value));
            }
        }
    }

    private static bool IsRow(Key key) =>
        key.Span.StartsWith(TableKeys.IndexPrefix(TableKeys.TableOf(key.Span), TableKeys.PrimaryIndex).Span);
}
