namespace OrleansGeo.Schema;

/// <summary>
/// Finds what prevents a table from leaving regional by row, before its first row is moved. Rows that are written after the check can still
/// prevent it; then <c>PartitionJob</c> fails the operation.
/// </summary>
internal sealed class GatheringChecks(GatewayServices core)
{
    private const string Field = "locality";

    /// <summary>Returns null if nothing is known to prevent the change.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="before">The table before the change.</param>
    /// <param name="leaving">The table with its future locality.</param>
    /// <param name="database">Its database.</param>
    public async Task<GeoError?> CheckAsync(RequestState scope, TableDescriptor before, TableDescriptor leaving, DatabaseSpec database)
    {
        var error = CheckRecords(leaving, database);
        scope.AddTable(before);
        foreach (var partition in before.Partitions)
        {
            if (error is null && CheckRowsOf(leaving, partition, database) is { } bound)
            {
                var (rows, _, unread) = await ReadFirstAsync(scope, TableKeys.Span(partition.Id, TableKeys.PrimaryIndex), 1);
                error = unread ?? (rows.IsEmpty ? null : bound);
            }
        }

        foreach (var index in RowLayout.Of(before).Indexes)
        {
            error ??= await CheckUniqueAsync(scope, before, index);
        }

        return error;
    }

    /// <summary>Returns null unless the change is impossible whatever rows the table has. Pure.</summary>
    public static GeoError? CheckRecords(TableDescriptor leaving, DatabaseSpec database)
    {
        // The ranges of the main partition follow the table, with the old versions in them.
        var main = leaving.Partitions.First(partition => partition.Id == leaving.Id);
        var home = PartitionMerge.PlaceOf(main, database);
        return PartitionMerge.SuperRegionLeft(leaving, main, database) is { } group
            ? PlacementRules.Refusal(
                "rows-leave-super-region",
                $"{leaving.Spec.Name} began in {home}, and its rows there must not leave the super region {group.Name}: choose a home in "
                + "that super region, or export the rows and import them into another table", Field)
            : null;
    }

    /// <summary>Returns the error for the case that a partition has rows; null if they may move. Pure.</summary>
    public static GeoError? CheckRowsOf(TableDescriptor leaving, TablePartition partition, DatabaseSpec database) =>
        PartitionMerge.SuperRegionLeft(leaving, partition, database) is not { } group ? null : PlacementRules.Refusal(
            "rows-leave-super-region",
            $"rows of {leaving.Spec.Name} are in {partition.Region}, and must not leave the super region {group.Name}: choose a home in "
            + "that super region, or first give the rows another region, or delete them", Field);

    /// <summary>
    /// Reads the first rows or entries of a span strongly. There are none only if the span is empty at the timestamp. With a timeout, each
    /// page renews the deadline of the request, so any number of empty ranges can be passed.
    /// </summary>
    public async Task<(ImmutableArray<FoundValue> Rows, HlcTimestamp ReadAt, GeoError? Error)> ReadFirstAsync(
        RequestState scope, KeySpan span, int rowsMax, TimeSpan? pageTimeout = null)
    {
        var readAt = HlcTimestamp.Zero;
        for (KeySpan? rest = span; rest is { IsEmpty: false } todo;)
        {
            var end = await core.AskAsync(scope, todo.Start, new RangeOperation.Scan(todo, null, false, rowsMax, GeoLimits.PageBytesMax));
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                return ([], readAt, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }

            if (pageTimeout is { } renewed)
            {
                scope.Deadline.SetRemaining(renewed);
            }

            (rest, readAt) = (scanned.Resume, HlcTimestamp.Later(readAt, scanned.ReadAt));
            if (!scanned.Rows.IsEmpty)
            {
                return (scanned.Rows, readAt, null);
            }
        }

        return ([], readAt, null);
    }

    // Compares the first page of each partition. Entries of expired rows violate nothing, and only their rows show that they are expired.
    private async Task<GeoError?> CheckUniqueAsync(RequestState scope, TableDescriptor table, RowIndex index)
    {
        var layout = RowLayout.Of(table);
        var region = layout.Regions!.Position;
        if (!index.Spec.Unique || !index.Spec.ColumnNames().Contains(layout.Regions.Name) || layout.Expiry is not null)
        {
            return null;
        }

        var position = index.Spec.ColumnNames().IndexOf(layout.Column(region).Name);
        var owners = new Dictionary<Key, ImmutableArray<Datum>>();
        foreach (var partition in table.Partitions)
        {
            var (entries, _, unread) = await ReadFirstAsync(scope, TableKeys.Span(partition.Id, index.State.Id), GeoLimits.PageRowsMax);
            if (unread is not null)
            {
                return unread;
            }

            foreach (var entry in entries)
            {
                var (values, row) = (RowMapper.KeyOf(entry.Key).RemoveAt(position), index.KeyOf(entry.Key, entry.Value));
                var merged = TableKeys.Row(table.Id, index.State.Id, values.AsSpan());
                if (!owners.TryAdd(merged, row) && !owners[merged].SequenceEqual(row))
                {
                    return PlacementRules.Refusal("region-in-unique-index", DescribeDuplicate(table, index.Spec.Name), Field);
                }
            }
        }

        return null;
    }

    /// <summary>Says that a unique index prevents the change.</summary>
    public static string DescribeDuplicate(TableDescriptor table, string index) =>
        $"the rows of {table.Spec.Name} cannot be moved to one region, because the unique index {index} contains the region, and rows of "
        + "different regions have the same values in its other columns: drop the index, or change these rows";
}
