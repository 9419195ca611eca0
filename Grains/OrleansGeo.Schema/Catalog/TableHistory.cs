namespace OrleansGeo.Schema;

/// <summary>
/// Keeps earlier versions of a table in its record. The outcome of a request with an idempotency key is recorded in a place that depends on
/// the request and on the partitions of the table. After the partitions change, an outcome may be recorded in another place than a repeated
/// request would use. So that place is searched too, for as long as outcomes are kept (see <see cref="IdempotencyLookup"/>). Pure.
/// </summary>
internal static class TableHistory
{
    private const int ColumnVersionsMax = 8;

    // One hour longer than any outcome is kept: the period may begin and end by the clocks of two nodes, which may be minutes apart.
    private static readonly long s_lookupMs = (long)(IdempotencyTable.Kept + TimeSpan.FromHours(1)).TotalMilliseconds;

    /// <summary>
    /// Returns the record after a change. If outcomes may be recorded in other places from now on, the record keeps the earlier version,
    /// and the ranges of the table must reject requests that use it.
    /// </summary>
    public static TableDescriptor Keep(
        TableDescriptor before, TableDescriptor after) => !MayMoveOutcomes(before, after) ? after : KeepColumns(
        before,
        after with
        {
            // Of several versions that accept the same requests and record them in the same places, the last one is enough.
            Earlier = [.. after.Earlier.Where(one => MayMoveOutcomes(one.Table, before) || !HaveSameColumns(one.Table, before))],
            MinSchemaVersion = after.SchemaVersion,
        });

    /// <summary>
    /// Returns the record after a change of a column that makes some requests invalid. It keeps the earlier version, so that such a request
    /// still gets its outcome if it is repeated. Of many such versions, the oldest and the latest are kept.
    /// </summary>
    public static TableDescriptor KeepColumns(TableDescriptor before, TableDescriptor after)
    {
        var alike = after.Earlier.Where(one => !MayMoveOutcomes(one.Table, before)).ToList();
        var kept = alike.Count < ColumnVersionsMax ? after.Earlier : after.Earlier.Remove(alike[1]);
        return after with { Earlier = kept.Add(new(Reopened(before) with { Earlier = [] }, HlcTimestamp.Zero)) };
    }

    /// <summary>
    /// Returns the next record of a table whose ranges reject all older versions; null when nothing changes. No request uses the earlier
    /// versions any more, so their time out of use begins now. A version is removed once that time exceeds the lifetime of outcomes.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="now">The current time, by the clock of the caller.</param>
    public static TableDescriptor? Settled(TableDescriptor table, HlcTimestamp now)
    {
        if (table.Earlier.IsEmpty)
        {
            return null;
        }

        ImmutableArray<EarlierDescriptor> kept =
        [
            .. TableSuccession.StillSearched(table.Earlier, table.Id, now)
                .Where(one => one.LeftAt == HlcTimestamp.Zero || now <= one.LeftAt.AddMillis(s_lookupMs))
                .Select(one => one.LeftAt == HlcTimestamp.Zero ? one with { LeftAt = now } : one),
        ];
        return kept.SequenceEqual(table.Earlier) ? null : table with { Earlier = kept, SchemaVersion = table.SchemaVersion + 1 };
    }

    /// <summary>Returns the end of the time of a dropped table. A predecessor stays while retries look for their outcomes in it.</summary>
    public static HlcTimestamp KeptUntil(SystemView view, TableRecord dropped, long retentionMs) => DroppedTables.KeptUntil(
        dropped, TableSuccession.IsSearched(view, dropped.Info) ? Math.Max(retentionMs, s_lookupMs) : retentionMs);

    // Marks closed partitions as open, so that requests from before they were closed are valid for this version. If the region is in the
    // key, the version from before is kept too.
    private static TableDescriptor Reopened(TableDescriptor table) =>
        table.Spec.Locality is not TableLocality.RegionalByRow byRow || table.IsKey(byRow.Column)
        || table.Partitions.All(static one => one.TakesRows)
            ? table
            : table with
            {
                Partitions = [.. table.Partitions.Select(
                    one => table.PartitionIn(one.Region) == one ? one with { TakesRows = true } : one)],
            };

    private static bool HaveSameColumns(TableDescriptor a, TableDescriptor b) =>
        a.Spec.Columns.SequenceEqual(b.Spec.Columns) && a.ColumnHistories.SequenceEqual(b.ColumnHistories)
        && a.Spec.Checks.SequenceEqual(b.Spec.Checks) && a.PendingChecks.SequenceEqual(b.PendingChecks) && a.PendingType == b.PendingType;

    private static bool MayMoveOutcomes(TableDescriptor a, TableDescriptor b)
    {
        if (a.Id != b.Id)
        {
            return true;
        }

        if ((a.Spec.Locality, b.Spec.Locality) is not (TableLocality.RegionalByRow one, TableLocality.RegionalByRow other))
        {
            return a.Spec.Locality is TableLocality.RegionalByRow || b.Spec.Locality is TableLocality.RegionalByRow;
        }

        // Which partitions accept rows, and which region is the primary one, matters only if the region is part of the key.
        return one.As is null != other.As is null
            || !a.Partitions.Select(NameOf).SequenceEqual(b.Partitions.Select(NameOf))
            || a.Partitions.Any(partition => a.PartitionIn(partition.Region)?.Id != b.PartitionIn(partition.Region)?.Id)
            || (a.IsKey(one.Column) && (a.HomeRegion != b.HomeRegion || !a.Partitions.SequenceEqual(b.Partitions)));

        static (long Id, string Region) NameOf(TablePartition partition) => (partition.Id, partition.Region);
    }
}
