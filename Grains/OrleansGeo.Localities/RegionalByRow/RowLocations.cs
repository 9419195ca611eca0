namespace OrleansGeo.Localities;

/// <summary>A row of a request, and the stored keys that it may have. It has one of them, or does not exist.</summary>
/// <param name="Table">Its table.</param>
/// <param name="Key">Its key, as the user sees it.</param>
/// <param name="Name">Its encoded key without a partition.</param>
internal sealed record RowLocations(TableDescriptor Table, ImmutableArray<Datum> Key, Key Name)
{
    public ImmutableArray<Datum> Key { get; init; } = RowLayout.Of(Table).AsStored(Key);

    /// <summary>Every stored key that it may have, one for each partition; a single one if its region follows from its key.</summary>
    public ImmutableArray<Key> Places { get; private init; } = PlacesOf(Table, Key, Name);

    /// <summary>Its region does not follow from its key.</summary>
    public bool HasSeveralPlaces => Places.Length > 1;

    private bool IsNarrowed { get; init; }

    /// <summary>Returns its stored key in a region; null when it cannot be there.</summary>
    public Key? In(string? region)
    {
        if (RowLayout.Of(Table).Regions is not { } regions)
        {
            return Name;
        }

        return region is not null && Table.PartitionIn(region) is { } partition
            && regions.In(partition, Name) is var key && Places.Contains(key)
            ? key
            : null;
    }

    /// <summary>Returns the same row for a caller that needs only its place in one region.</summary>
    public RowLocations OnlyIn(string region) => this with { Places = In(region) is { } place ? [place] : [], IsNarrowed = true };

    /// <summary>Undoes <see cref="OnlyIn"/>.</summary>
    public RowLocations Anywhere() => IsNarrowed ? new(Table, Key, Name) : this;

    /// <summary>Returns the row if it is among rows that were read; null when it is not.</summary>
    public FoundValue? FoundIn(IReadOnlyDictionary<Key, FoundValue> found)
    {
        foreach (var place in Places)
        {
            if (found.TryGetValue(place, out var row) && row.Value is not null)
            {
                return row;
            }
        }

        return null;
    }

    private static ImmutableArray<Key> PlacesOf(TableDescriptor table, ImmutableArray<Datum> key, Key name)
    {
        if (RowLayout.Of(table).Regions is not { } regions)
        {
            return [name];
        }

        return regions.FollowsFromKey
            ? regions.PartitionOf(key.AsSpan()).Partition is { } home ? [regions.In(home, name)] : []
            : regions.InAll(name);
    }
}
