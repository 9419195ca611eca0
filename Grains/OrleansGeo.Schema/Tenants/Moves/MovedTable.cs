namespace OrleansGeo.Schema.Tenants;

/// <summary>Computes what <see cref="WritePlanner"/> writes when a row of a table follows its parent to another region. Pure.</summary>
internal sealed class MovedTable(SystemView view, ForeignKey following, string from, string to)
{
    private readonly RowLayout _layout = RowLayout.Of(following.Child);

    public TableDescriptor Table => following.Child;

    public ForeignKey Following => following;

    /// <summary>The partition that its rows leave.</summary>
    public long Source { get; } = following.Child.PartitionIn(from)!.Id;

    public long Target { get; } = following.Child.OpenIn(to)!.Id;

    /// <summary>The foreign keys that name its rows by a unique value.</summary>
    public ForeignKey[] KeysByValue { get; } = [.. ForeignKey.To(view, following.Child).Where(static key => key.Parent.Index is not null)];

    /// <summary>Returns the grant that must end when a row leaves; null if the table has no <see cref="KeyBlock"/>s.</summary>
    public Key? GrantOf(Datum[] row) =>
        KeyBlock.AreUsedBy(_layout) ? KeyBlock.Of(row[_layout.KeyPositions[0]].AsInt64()).GrantIn(Source) : null;

    /// <summary>Returns the writes of the row and its index entries, in both partitions.</summary>
    /// <exception cref="MoveStoppedException">The row is not allowed in the new region.</exception>
    public List<KeyWrite> WritesOf(FoundValue stored, Datum[] row)
    {
        var key = RowMapper.KeyOf(stored.Key);
        if (new FollowerMove(key, to, Cause: 0).TryMap(Table, out var step) is not null
            || WriteRules.Result(step.Write, stored.Value, RowLimit.BytesMax) is not (var after, null)
            || _layout.Constraints.TestResult(key, step.Write, ref after) is not null)
        {
            throw Refusal();
        }

        var (place, moved) = (step.RegionPlace(after!)!.Value, FollowerMove.KeepStamp(after, stored.Value!, stored.Version));
        List<KeyWrite> writes = [KeyWrite.Nothing(stored.Key), Put(place, moved)];
        var values = _layout.Indexes.IsEmpty ? row : _layout.Decode(key.AsSpan(), place, moved);
        foreach (var index in _layout.Indexes)
        {
            if (index.TryNewEntry(values, Target, out var entry) is not null || entry?.CheckSize(0, index) is not null)
            {
                throw Refusal();
            }

            writes.AddRange(index.EntryOf(row, Source) is { } former ? [KeyWrite.Nothing(former.Key)] : []);
            writes.AddRange(entry is { } added ? [Put(added.Key, added.Value)] : []);
        }

        return writes;
    }

    private static KeyWrite Put(Key key, byte[] value) => new(WriteKind.Put, key, value, Precondition.None);

    private MoveStoppedException Refusal() => new(null) { Obstacle = $"a row of {Table.Spec.Name} is not allowed in {to}" };
}
