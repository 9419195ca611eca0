namespace OrleansGeo.Localities;

/// <summary>
/// The time at which an open transaction first read each part of the keyspace. It bounds the uncertainty of later reads: a version above
/// that time was written after the transaction began, so the transaction may ignore it. Pure.
/// </summary>
internal sealed class FirstReads
{
    /// <summary>Test builds only: versions above the transaction's timestamp are ignored, even those that existed when it began.</summary>
    public const string BugTrustsClocks = "transactions.trusts-clocks";

    private readonly List<(KeySpan Span, HlcTimestamp UpTo)> _spans = [];
    private readonly Dictionary<Key, HlcTimestamp> _keys = [];

    // Null unless the rows that the transaction keeps may be outdated. It then has the keys that were read since.
    private HashSet<Key>? _readAgain;

    /// <summary>The partitions in which all newer versions are ignored, or null; see <see cref="SnapshotTimestamps"/>.</summary>
    public IReadOnlySet<long>? Pinned { get; set; }

    /// <summary>Other partitions, in which the versions above a later timestamp are ignored; or null.</summary>
    public SnapshotTimestamp? Bound { get; set; }

    /// <summary>The partitions in which it has read without being pinned, each possibly several times.</summary>
    public IEnumerable<long> Partitions =>
        _spans.Select(static one => one.Span.Start).Concat(_keys.Keys).Select(static key => TableKeys.TableOf(key.Span));

    /// <summary>The number of spans that a read is compared with, one after the other. Reads of single keys add none.</summary>
    public int SpansSearched => _spans.Count;

    /// <summary>The estimated memory of the spans and keys.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Returns the timestamp above which the transaction can ignore versions in a span. They were written after it first read there, so its
    /// own timestamp does not have to move up to them. The maximum timestamp if it has not read there yet.
    /// </summary>
    public HlcTimestamp IgnoredAbove(KeySpan span)
    {
        if (IsPinnedAt(span.Start) || PlantedBug.Is(BugTrustsClocks))
        {
            return HlcTimestamp.Zero;
        }

        if (Bound is { } bound && bound.Partitions.Contains(TableKeys.TableOf(span.Start.Span)))
        {
            return bound.At;
        }

        foreach (var (seen, upTo) in _spans)
        {
            if (seen.Contains(span))
            {
                return upTo;
            }
        }

        return HlcTimestamp.Max;
    }

    /// <summary>Returns the same for one key.</summary>
    public HlcTimestamp IgnoredAbove(Key key) =>
        _keys.TryGetValue(key, out var upTo) && !IsPinnedAt(key) && !PlantedBug.Is(BugTrustsClocks)
            ? upTo
            : IgnoredAbove(KeySpan.Of(key));

    /// <summary>True if a key is in one of the <see cref="Pinned"/> partitions.</summary>
    public bool IsPinnedAt(Key key) => Pinned?.Contains(TableKeys.TableOf(key.Span)) == true;

    /// <summary>
    /// Records that a part of a range was read. Everything that was acknowledged there before is at or below a timestamp.
    /// </summary>
    public void Add(KeySpan span, HlcTimestamp upTo)
    {
        if (!span.IsEmpty && IgnoredAbove(span) == HlcTimestamp.Max)
        {
            _spans.Add((span, upTo));
            Bytes += HeapSize.EntryOf(span);
        }
    }

    /// <summary>
    /// Records the same for one key. This is needed where intents leave no span that could be recorded; there may be many such keys.
    /// </summary>
    public void Add(Key key, HlcTimestamp upTo)
    {
        if (IgnoredAbove(key) == HlcTimestamp.Max && _keys.TryAdd(key, upTo))
        {
            Bytes += HeapSize.EntryBytes + HeapSize.Of(key);
        }
    }

    /// <summary>Lets the next read of every range see all that is committed there; see <see cref="IgnoredAbove(KeySpan)"/>.</summary>
    /// <param name="rereadsKeptRows">True if the rows that are kept may be outdated too. A changed one is then a conflict.</param>
    public void Forget(bool rereadsKeptRows = false)
    {
        _spans.Clear();
        _keys.Clear();
        (Bytes, _readAgain) = (0, rereadsKeptRows ? [] : null);
    }

    /// <summary>True if a kept row must be read again, because it is from before <see cref="Forget"/>.</summary>
    public bool MayBeOutdated(Key key) => _readAgain?.Contains(key) == false;

    /// <summary>Notes that a row is no longer outdated.</summary>
    public void NoteReadAgain(Key key) => _readAgain?.Add(key);

    /// <summary>Releases the memory, because the transaction has ended.</summary>
    public void Clear()
    {
        _spans.Clear();
        _spans.TrimExcess();
        _keys.Clear();
        _keys.TrimExcess();
        Bytes = 0;
    }
}
