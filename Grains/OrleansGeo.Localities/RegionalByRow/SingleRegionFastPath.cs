namespace OrleansGeo.Localities;

/// <summary>The first step of a write of one row in a table that is regional by row: a try in one region. Pure.</summary>
/// <param name="Write">The mapped write.</param>
/// <param name="Place">The partition to try first.</param>
/// <param name="IsOnlyPlace">The row can be in no other partition, so an answer from there is final.</param>
/// <param name="IsTried">
/// The write should be tried there as one operation. Unless the row can be in no other partition, it then requires that the row exists.
/// </param>
internal readonly record struct SingleRegionFastPath(RegionalWrite Write, TablePartition Place, bool IsOnlyPlace, bool IsTried)
{
    /// <summary>Maps a write and chooses the partition to try first. Returns null, or the error that prevents it.</summary>
    /// <param name="table">The table.</param>
    /// <param name="write">The write as the user sent it.</param>
    /// <param name="requestId">The request id, from which generated values are derived.</param>
    /// <param name="region">The region of this node, and the home region that the client named; null without one.</param>
    /// <param name="isNamed">The request has an idempotency key. So it can be tried only where its record is stored.</param>
    /// <param name="first">The first step.</param>
    public static GeoError? TryPlan(
        TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, (string Node, string? Client) region, bool isNamed,
        out SingleRegionFastPath first)
    {
        first = default;

        // With an idempotency key, the default is the partition that the table began with. So every attempt looks for the record in the
        // same place, whatever was changed since.
        var primary = isNamed
            ? table.Partitions.First(partition => partition.Id == table.Id)
            : RegionalWrite.FallbackOf(table, null);
        var told = region.Client is { } client ? table.PartitionIn(client) : null;
        var near = table.PartitionIn(region.Node);
        var fallback = RegionalWrite.FallbackOf(table, told?.Region ?? (isNamed ? primary : near)?.Region);
        if (RegionalWrite.TryMap(table, write, requestId, fallback, out var mapped) is { } invalid)
        {
            return invalid;
        }

        var place = mapped.Home ?? (isNamed ? told : near) ?? primary;
        var isOnlyPlace = mapped.IsFixed
            || (mapped.HasGeneratedKey && RequestOrigin.AreGeneratedValuesNew(isNamed) && place.TakesRows && table.Becomes is null
                && (!isNamed || mapped.Home is not null || told is not null));

        // Try a single operation only where the record of the request is stored, and where the attempt costs less than it saves.
        var isLikely = mapped.Write.Kind != WriteKind.Insert && !mapped.DependsOnRow
            && (!isNamed || place == near || mapped.Home is not null);
        first = new(mapped, place, isOnlyPlace, (isOnlyPlace || isLikely) && !RowLayout.Of(table).DependsOnStoredRow(write));
        return null;
    }
}
