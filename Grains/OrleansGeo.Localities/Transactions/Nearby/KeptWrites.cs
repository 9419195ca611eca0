namespace OrleansGeo.Localities;

/// <summary>A key that an optimistic transaction of this node has committed a moment ago.</summary>
/// <param name="Key">The stored key.</param>
/// <param name="At">The timestamp of the commit, which is the version of the key.</param>
/// <param name="ReadAt">The timestamp at which that transaction has read.</param>
/// <param name="Value">The stored value; null for a deletion.</param>
internal sealed record KeptWrite(Key Key, HlcTimestamp At, HlcTimestamp ReadAt, byte[]? Value);

/// <summary>
/// The recent commits that one transaction sees on top of the stored rows. These are the commits that have read at or below its first
/// timestamp. Their reads stayed unchanged until they committed, so they would have done the same right after that timestamp. Pure.
/// </summary>
internal sealed class KeptWrites(ImmutableSortedSet<KeptWrite> all, HlcTimestamp firstReadAt)
{
    /// <summary>Test builds only: a transaction sees commits without the rows on which they depend.</summary>
    public const string BugShowsAll = "optimistic.shows-all-commits";

    /// <summary>Test builds only: reads of kept writes are not checked.</summary>
    public const string BugTrustsKept = "optimistic.trusts-kept-writes";

    public static ImmutableSortedSet<KeptWrite> Empty { get; } = ImmutableSortedSet<KeptWrite>.Empty
        .WithComparer(Comparer<KeptWrite>.Create(static (a, b) => (a.Key, a.At).CompareTo((b.Key, b.At))));

    public static KeptWrites None { get; } = new(Empty, HlcTimestamp.Zero);

    /// <summary>Counts the transactions of a node that have got kept writes, from 1.</summary>
    public long Number { get; init; }

    /// <summary>The timestamp of the newest commit that it has shown on top of stored rows; zero for none.</summary>
    public HlcTimestamp NewestShown { get; private set; }

    /// <summary>Returns the newest write of each key in a span, if it is above a timestamp, in ascending order.</summary>
    public List<KeptWrite> In(KeySpan span, HlcTimestamp above)
    {
        var newest = new List<KeptWrite>();
        for (var i = ~all.IndexOf(new(span.Start, HlcTimestamp.Zero, default, null)); i < all.Count && all[i].Key < span.End; i++)
        {
            var write = all[i];
            if (write.At <= above || (write.ReadAt > firstReadAt && !PlantedBug.Is(BugShowsAll)))
            {
                continue;
            }

            if (newest.Count > 0 && newest[^1].Key == write.Key)
            {
                newest.RemoveAt(newest.Count - 1);
            }

            newest.Add(write);
        }

        return newest;
    }

    /// <summary>Returns a key that was read at a timestamp as the transaction sees it.</summary>
    public FoundValue Overlay(FoundValue stored, HlcTimestamp at) => In(KeySpan.Of(stored.Key), at) is [var write] ? Show(write) : stored;

    /// <summary>Does the same for all rows of a span.</summary>
    public ImmutableArray<FoundValue> Overlay(ImmutableArray<FoundValue> stored, KeySpan covered, bool descending, HlcTimestamp at)
    {
        var kept = In(covered, at).ConvertAll(Show);
        if (kept.Count == 0)
        {
            return stored;
        }

        var rows = kept.UnionBy(stored, static row => row.Key).Where(static row => row.Value is not null);
        return [.. descending ? rows.OrderByDescending(static row => row.Key) : rows.OrderBy(static row => row.Key)];
    }

    /// <summary>Divides reads by the timestamps from which they must be unchanged. The first part has those of stored rows.</summary>
    public List<(ReadSet Reads, HlcTimestamp From)> Divide(ReadSet reads, HlcTimestamp from)
    {
        var kept = reads.Keys.SelectMany(key => In(KeySpan.Of(key), from)).ToList();
        ImmutableArray<Key> keys = [.. reads.Keys.Except(kept.Select(static write => write.Key))];
        var spans = new List<KeySpan>();
        foreach (var span in reads.Spans)
        {
            var start = span.Start;
            foreach (var write in In(span, from))
            {
                kept.Add(write);
                spans.Add(new(start, write.Key));
                start = write.Key.Successor;
            }

            spans.Add(new(start, span.End));
        }

        List<(ReadSet, HlcTimestamp)> parts = [(new(keys, [.. spans.Where(static span => !span.IsEmpty)], reads.By), from)];
        foreach (var commit in PlantedBug.Is(BugTrustsKept) ? [] : kept.GroupBy(static write => write.At, static write => write.Key))
        {
            parts.Add((new([.. commit.Distinct().Order()], [], reads.By), commit.Key));
        }

        return parts;
    }

    private FoundValue Show(KeptWrite write)
    {
        NewestShown = HlcTimestamp.Later(NewestShown, write.At);
        return new(write.Key, write.Value is null ? HlcTimestamp.Zero : write.At, write.Value);
    }
}
