using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>
/// Maps the rows of a table that is regional by row to partitions: finds the region that follows from the columns of a row, and converts
/// keys between partitions. A row has a different stored key in each partition. The name of a row is its key in the partition that has the
/// id of the table, even if the row is stored in another one. Pure.
/// </summary>
internal sealed class RowRegions
{
    private const string ClosedCode = "region-closed";
    private const string RegionFact = "region";

    private readonly TableDescriptor _table;
    private readonly int[] _keyPositions;
    private readonly ImmutableArray<StoredType> _types;
    private readonly int _inKey;
    private readonly (string Region, (int Position, ImmutableArray<Datum> Among)[] When)[] _cases;
    private readonly byte[] _names;
    private readonly byte[][] _prefixes;

    internal RowRegions(
        TableDescriptor table, TableLocality.RegionalByRow locality, int[] keyPositions, Func<string, int> positionOf,
        ImmutableArray<StoredType> types)
    {
        _types = types;
        (_table, _keyPositions, Position) = (table, keyPositions, positionOf(locality.Column));
        _inKey = Array.IndexOf(keyPositions, Position);
        _cases =
        [
            .. (locality.As?.Cases ?? []).Select(one =>
                (one.Region, one.When.Select(test => (positionOf(test.Column), test.Among)).ToArray())),
        ];
        FollowsFromKey = FollowsFrom(keyPositions);
        _names = TableKeys.Prefix(table.Id).Array;
        _prefixes = [.. table.Partitions.Select(partition => TableKeys.Prefix(partition.Id).Array)];
    }

    /// <summary>The region column's position in the table; -1 in a former layout whose region column was dropped since.</summary>
    public int Position { get; }

    /// <summary>The region column's name.</summary>
    public string Name => Position < 0 ? string.Empty : _table.Spec.Columns[Position].Name;

    /// <summary>True when the region column is part of the key.</summary>
    public bool IsInKey => _inKey >= 0;

    /// <summary>True when the region is computed from other columns.</summary>
    public bool IsComputed => _cases.Length > 0;

    /// <summary>True when the key determines the partition. Then no other partition can have the row.</summary>
    public bool FollowsFromKey { get; }

    /// <summary>Every partition of the table.</summary>
    public ImmutableArray<TablePartition> Partitions => _table.Partitions;

    /// <summary>True when a row's region may change with this column.</summary>
    public bool DependsOn(int position) => Array.Exists(_cases, one => Array.Exists(one.When, test => test.Position == position));

    /// <summary>True when the columns at these positions determine the partition of a row.</summary>
    public bool FollowsFrom(int[] positions) => Array.IndexOf(positions, Position) >= 0 || (IsComputed && Array.TrueForAll(
        _cases, one => Array.TrueForAll(one.When, test => Array.IndexOf(positions, test.Position) >= 0)));

    /// <summary>Computes the region from the columns of a row by position; null when it is not computed.</summary>
    public string? Compute(ReadOnlySpan<Datum> row)
    {
        foreach (var (region, when) in _cases)
        {
            var holds = true;
            foreach (var (position, among) in when)
            {
                holds &= among.Contains(_types[position].AsStored(row[position]));
            }

            if (holds)
            {
                return region;
            }
        }

        return null;
    }

    /// <summary>Computes the region from the key of a row and the columns of a write; null when these are not enough.</summary>
    public string? Compute(ImmutableArray<Datum> key, RowWrite write)
    {
        var row = new Datum[_table.Spec.Columns.Length];
        var given = new List<int>(_keyPositions);
        for (var i = 0; i < key.Length; i++)
        {
            row[_keyPositions[i]] = key[i];
        }

        foreach (var (name, value) in write.Values)
        {
            if (_table.IndexOf(name) is >= 0 and var position && position != Position)
            {
                row[position] = value;
                given.Add(position);
            }
        }

        return FollowsFrom([.. given]) ? Compute(row) : null;
    }

    /// <summary>False if the rule that computes the region sends no row with the given values to a region.</summary>
    /// <param name="region">The region.</param>
    /// <param name="known">The values of some columns, by position.</param>
    public bool MayCompute(string region, IReadOnlyDictionary<int, Datum> known)
    {
        foreach (var (result, when) in _cases)
        {
            var mayHold = when.All(test => !known.TryGetValue(test.Position, out var value)
                || test.Among.Contains(_types[test.Position].AsStored(value)));
            if (mayHold && (result == region || when.All(test => known.ContainsKey(test.Position))))
            {
                return result == region;
            }
        }

        return !IsComputed;
    }

    /// <summary>Returns the region that a key determines; null when it determines none.</summary>
    public string? OfKey(ReadOnlySpan<Datum> key)
    {
        if (!IsComputed || !FollowsFromKey)
        {
            return IsInKey && !key[_inKey].IsNull ? key[_inKey].AsString() : null;
        }

        var row = new Datum[_table.Spec.Columns.Length];
        for (var i = 0; i < key.Length; i++)
        {
            row[_keyPositions[i]] = key[i];
        }

        return Compute(row);
    }

    /// <summary>
    /// Returns the partition that a key determines, or why there is none; neither when the key does not determine a region.
    /// </summary>
    public (TablePartition? Partition, GeoError? Error) PartitionOf(ReadOnlySpan<Datum> key)
    {
        if (!FollowsFromKey)
        {
            return (null, null);
        }

        var region = OfKey(key);
        if (IsInKey && IsComputed && !string.Equals(key[_inKey].AsString(), region, StringComparison.Ordinal))
        {
            return (null, NotComputed(region));
        }

        return PartitionIn(region!);
    }

    /// <summary>Returns the partition of a region, or an error when the table has none there.</summary>
    public (TablePartition? Partition, GeoError? Error) PartitionIn(string region) =>
        _table.PartitionIn(region) is { } partition ? (partition, null)
        : _table.GatherRegion is not null ? (null, Closed(region))
        : (null, NotAmong(Partitions.Select(static one => one.Region).Where(static one => one.Length > 0).Distinct(), region));

    /// <summary>The error for a write that would bring a row to a region that accepts none.</summary>
    public GeoError Closed(string region) => new(
        GeoErrorKind.Conflict,
        ClosedCode,
        $"{region} accepts no new rows now: the region is being added, or was dropped, or the table is changing its locality",
        Name,
        RetryAfterMs: 1000,
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add(RegionFact, region));

    /// <summary>Replaces <see cref="Closed"/> by a final error if the database has dropped the region. Other errors stay.</summary>
    public GeoError AsFinalIfDropped(GeoError error, ImmutableArray<string> databaseRegions) =>
        error is { Code: ClosedCode, Facts: { } facts } && !databaseRegions.Contains(facts[RegionFact])
            ? NotAmong(databaseRegions, facts[RegionFact])
            : error;

    /// <summary>The error for a write that contains another region than the computed one.</summary>
    public GeoError NotComputed(string? region) => new(
        GeoErrorKind.Unprocessable,
        "region-computed",
        region is null
            ? $"the column {Name} is computed: leave it out, or also give the columns that it is computed from"
            : $"the column {Name} is computed, and is {region} for this row: leave it out",
        Name);

    /// <summary>Returns the stored key of a row in a partition, given its name.</summary>
    public Key In(TablePartition partition, Key name) => Moved(name, _names, _prefixes[Partitions.IndexOf(partition)]);

    /// <summary>Returns the stored keys of a row in all partitions, in their order, given its name.</summary>
    public ImmutableArray<Key> InAll(Key name) => [.. _prefixes.Select(prefix => Moved(name, _names, prefix))];

    /// <summary>Returns the partition of a stored key.</summary>
    public TablePartition PartitionOf(Key stored)
    {
        var id = TableKeys.TableOf(stored.Span);
        foreach (var partition in Partitions)
        {
            if (partition.Id == id)
            {
                return partition;
            }
        }

        Invariant.Fail($"{_table.Spec.Name} has no partition {id}");
        return null!;
    }

    /// <summary>Returns the name of the row with a stored key.</summary>
    public Key NameOf(Key stored) => Moved(stored, TableKeys.Prefix(TableKeys.TableOf(stored.Span)).Array, _names);

    /// <summary>Converts a span of names, which may end at the end of all names, to stored keys of a partition.</summary>
    public KeySpan In(TablePartition partition, KeySpan names)
    {
        var prefix = _prefixes[Partitions.IndexOf(partition)];
        return new(Bound(names.Start, _names, prefix), Bound(names.End, _names, prefix));
    }

    /// <summary>Converts the bound of a read in a partition to a name.</summary>
    public Key NameOfBound(TablePartition partition, Key bound) => Bound(bound, _prefixes[Partitions.IndexOf(partition)], _names);

    private static Key Bound(Key bound, byte[] from, byte[] to) =>
        bound.Span.StartsWith(from) ? Moved(bound, from, to) : new Key(to).PrefixEnd;

    private static Key Moved(Key key, byte[] from, byte[] to)
    {
        if (ReferenceEquals(from, to))
        {
            return key;
        }

        Invariant.Holds(key.Span.StartsWith(from));
        return new([.. to, .. key.Span[from.Length..]]);
    }

    private GeoError NotAmong(IEnumerable<string> regions, string region) => new(
        GeoErrorKind.Unprocessable,
        "region-not-in-database",
        $"{DatumText.Quote(region)} is not a region of the database: {string.Join(", ", regions)}",
        Name);
}
