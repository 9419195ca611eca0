namespace OrleansGeo.Localities;

/// <summary>A write to a table that is regional by row, with the region that follows from it. Pure.</summary>
/// <param name="Key">The row's key, with defaults filled in.</param>
/// <param name="Write">The write, on the row's key without a partition.</param>
/// <param name="Home">The partition to which the row belongs after the write; null when the write does not determine it.</param>
internal sealed record RegionalWrite(ImmutableArray<Datum> Key, KeyWrite Write, TablePartition? Home)
{
    /// <summary>No other partition can hold the row: its region follows from its key.</summary>
    public bool IsFixed { get; private init; }

    /// <summary>The row's key is generated from the request id.</summary>
    public bool HasGeneratedKey { get; private init; }

    /// <summary>
    /// The region is computed, and the write may change it without having all columns from which it is computed. So the region also depends
    /// on the stored row.
    /// </summary>
    public bool DependsOnRow { get; private init; }

    /// <summary>Maps a write. Returns null, or the error that prevents it.</summary>
    /// <param name="table">The table.</param>
    /// <param name="write">The write as the user sent it.</param>
    /// <param name="requestId">The request id, from which generated values are derived.</param>
    /// <param name="fallback">The partition of a new row whose key must contain a region and does not.</param>
    /// <param name="mapped">The mapped write.</param>
    public static GeoError? TryMap(
        TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, TablePartition fallback, out RegionalWrite mapped)
    {
        mapped = null!;
        var layout = RowLayout.Of(table);
        var regions = layout.Regions!;
        if (RowMapper.TryMap(table, Complete(table, write, fallback), requestId, out var key, out var keyWrite) is { } invalid)
        {
            return invalid;
        }

        if (FormerRegionRule.MayBreak(table, write))
        {
            return RuleInUse(table);
        }

        var isComputed = regions is { IsComputed: true, FollowsFromKey: false };
        var (home, error) = isComputed && write.Kind == WriteKind.Upsert
            ? ComputedHomeOf(layout, key, write, keyWrite)
            : HomeOf(layout, key, keyWrite, Given(regions, layout, write));
        if ((error ?? CheckGiven(regions, write, key, home) ?? CheckOpen(regions, write.Kind, home)) is { } refused)
        {
            return refused;
        }

        mapped = new(key, keyWrite, home)
        {
            IsFixed = regions.FollowsFromKey,
            HasGeneratedKey = layout.IsKeyGeneratedFor(write),
            DependsOnRow = isComputed && write.Kind switch
            {
                WriteKind.Merge or WriteKind.Increment => write.Values.Any(value => regions.DependsOn(layout.PositionOf(value.Key))),
                WriteKind.Upsert => home is null,
                _ => false,
            },
        };
        return null;
    }

    /// <summary>Does the same for a whole row that is mapped already. Without a region, a put leaves the row where it is.</summary>
    public static GeoError? TryPlace(RowLayout layout, ImmutableArray<Datum> key, KeyWrite write, Datum region, out RegionalWrite mapped)
    {
        var (home, error) = HomeOf(layout, key, write, region);
        mapped = new(key, write, home) { IsFixed = layout.Regions!.FollowsFromKey };
        return FormerRegionRule.IsInUse(layout.Table) ? RuleInUse(layout.Table) : error ?? CheckOpen(layout.Regions, write.Kind, home);
    }

    /// <summary>
    /// Returns the partition of a region. If it has none that accepts new rows, returns that of the primary region, or else any that does.
    /// </summary>
    public static TablePartition FallbackOf(TableDescriptor table, string? region) =>
        (region is null ? null : table.OpenIn(region)) ?? table.OpenIn(table.HomeRegion)
        ?? table.Partitions.First(partition => partition.TakesRows && table.OpenIn(partition.Region) == partition);

    /// <summary>
    /// Adds the region to an insert that leaves it out although it is part of the key. A null region in a write that may create its row
    /// counts as not given, and is removed.
    /// </summary>
    public static RowWrite Complete(TableDescriptor table, RowWrite write, TablePartition fallback)
    {
        var layout = RowLayout.Of(table);
        if (write.Kind is WriteKind.Put or WriteKind.Insert or WriteKind.Upsert && write.Values.Any(IsOpen))
        {
            write = write with { Values = write.Values.RemoveAll(value => IsOpen(value)) };
        }

        var place = layout.Regions is { IsInKey: true } regions ? Array.IndexOf(layout.KeyPositions, regions.Position) : -1;
        if (place < 0 || write.Kind != WriteKind.Insert || write.Key.Length != layout.KeyPositions.Length || !write.Key[place].IsNull)
        {
            return write;
        }

        var key = write.Key.Select((value, i) => value.IsNull ? layout.Column(layout.KeyPositions[i]).Default ?? value : value).ToArray();
        var region = layout.Regions!.IsComputed ? layout.Regions.OfKey(key)! : key[place].IsNull ? fallback.Region : key[place].AsString();
        return write with { Key = write.Key.SetItem(place, Datum.FromString(region)) };

        bool IsOpen(KeyValuePair<string, Datum> value) => value.Value.IsNull && value.Key == layout.Regions!.Name;
    }

    // The gateway repeats the request with each newer catalog, until its deadline.
    private static GeoError RuleInUse(TableDescriptor table) => GatewayServices.Outdated with
    {
        Detail = $"not every range of {table.Spec.Name} knows yet that its regions are no longer computed; nothing was done",
    };

    private static (TablePartition? Home, GeoError? Error) HomeOf(RowLayout layout, ImmutableArray<Datum> key, KeyWrite write, Datum given)
    {
        var regions = layout.Regions!;
        if (regions.FollowsFromKey)
        {
            return regions.PartitionOf(key.AsSpan());
        }

        var isWhole = write.Kind is WriteKind.Put or WriteKind.Insert;
        if (regions.IsComputed)
        {
            return isWhole ? regions.PartitionIn(regions.Compute(layout.Decode(key.AsSpan(), write.Value.Span))!) : (null, null);
        }

        var region = given.IsNull && write.Kind == WriteKind.Insert ? layout.Column(regions.Position).Default ?? given : given;
        return region.IsNull ? (null, null) : regions.PartitionIn(region.AsString());
    }

    // An upsert has a home only if it gives all columns from which the region is computed. Their defaults do not count for an existing row.
    private static (TablePartition? Home, GeoError? Error) ComputedHomeOf(
        RowLayout layout, ImmutableArray<Datum> key, RowWrite upsert, KeyWrite mapped)
    {
        var regions = layout.Regions!;
        int[] given = [.. layout.KeyPositions, .. upsert.GivenValues().Select(value => layout.PositionOf(value.Key))];
        if (!regions.FollowsFrom(Array.FindAll(given, position => position != regions.Position)))
        {
            return (null, null);
        }

        // The mapped values are rounded to their types. Any row can stand for the stored one, because no other column counts.
        var (row, _) = WriteRules.Result(mapped, RowCodec.Encode([]), int.MaxValue);
        return regions.PartitionIn(regions.Compute(layout.Decode(key.AsSpan(), row))!);
    }

    // A caller that writes back a row it has read also sends the computed region. Accept the region while it is correct.
    private static GeoError? CheckGiven(RowRegions regions, RowWrite write, ImmutableArray<Datum> key, TablePartition? home)
    {
        if (!regions.IsComputed || regions.IsInKey)
        {
            return null;
        }

        var given = write.Values.FirstOrDefault(value => value.Key == regions.Name).Value;
        var region = home?.Region ?? regions.Compute(key, write with { Values = write.GivenValues() });
        return given.IsNull || given.AsString() == region ? null : regions.NotComputed(region);
    }

    // Rows that are already in a partition that accepts no new rows can still be written.
    private static GeoError? CheckOpen(RowRegions regions, WriteKind kind, TablePartition? home) =>
        home is not { TakesRows: false } || kind is WriteKind.Delete or WriteKind.Increment
            || (kind == WriteKind.Merge && regions.FollowsFromKey) ? null : regions.Closed(home.Region);

    private static Datum Given(RowRegions regions, RowLayout layout, RowWrite write)
    {
        foreach (var (name, value) in write.Values)
        {
            if (layout.PositionOf(name) == regions.Position)
            {
                return value;
            }
        }

        return Datum.Null;
    }
}
