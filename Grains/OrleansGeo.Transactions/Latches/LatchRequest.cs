namespace OrleansGeo.Transactions;

/// <summary>The access that a latch gives to keys.</summary>
internal enum LatchAccess
{
    /// <summary>Read access, shared with other reads.</summary>
    Read,

    /// <summary>Write access. It excludes all others, except reads at timestamps below that of the write.</summary>
    Write,
}

/// <summary>The result of a request for latches.</summary>
internal enum LatchOutcome
{
    /// <summary>The latches are held from now on.</summary>
    Granted,

    /// <summary>The request waits. A release, a cancellation or a timestamp will grant it.</summary>
    Queued,

    /// <summary>The request was refused and removed, because too many requests wait already.</summary>
    Overloaded,
}

/// <summary>The state of a request for latches.</summary>
internal enum LatchState
{
    /// <summary>Not in a table; the request may be filled and acquired.</summary>
    Idle,

    /// <summary>Queued after an earlier request.</summary>
    Waiting,

    /// <summary>The latches are held until released.</summary>
    Held,
}

/// <summary>
/// The keys and spans that one evaluation must latch, all or none. The same object represents the latches once they are granted. It belongs
/// to one <see cref="LatchTable"/> at a time. A request without keys only protects the range against splits: it excludes only
/// <see cref="AddWholeRange"/>.
/// </summary>
internal sealed class LatchRequest
{
    private readonly List<LatchSpot> _points = [];
    private List<LatchSpan>? _spans;

    /// <summary>An object with which the caller finds its work again when the request is granted.</summary>
    public object? Tag { get; set; }

    /// <summary>The state of the request.</summary>
    public LatchState State { get; internal set; }

    /// <summary>
    /// Set it before acquiring if all reads of this request are at or below this timestamp. They then do not wait for a write with a known
    /// higher timestamp. Null if the reads need the newest version.
    /// </summary>
    public HlcTimestamp? ReadAtOrBelow { get; set; }

    /// <summary>
    /// The timestamp of this request's writes, once known. Set it before acquiring, or later with <see cref="LatchTable.Assign"/>.
    /// </summary>
    public HlcTimestamp? WriteTimestamp { get; set; }

    /// <summary>True if the request is for the whole range.</summary>
    public bool IsWholeRange { get; private set; }

    internal ReadOnlySpan<LatchSpot> Points => System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_points);

    internal ReadOnlySpan<LatchSpan> Spans => System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_spans);

    internal bool HasSpans => _spans is not null || IsWholeRange;

    internal long Sequence { get; set; }

    // The number of earlier points and requests for which this request waits.
    internal int Waits { get; set; }

    // Requests that wait for this one because of a span of either request. Blockers are those for which this one waits. Most
    // requests have neither.
    internal List<LatchRequest>? Dependents { get; set; }

    internal List<LatchRequest>? Blockers { get; set; }

    internal LatchRequest? Previous { get; set; }

    internal LatchRequest? Next { get; set; }

    /// <summary>Adds one key.</summary>
    public LatchRequest Add(Key key, LatchAccess access)
    {
        Invariant.Holds(State == LatchState.Idle);
        _points.Add(new(this, key) { Access = access });
        return this;
    }

    /// <summary>Adds every key of a span. An empty span adds nothing.</summary>
    public LatchRequest Add(KeySpan span, LatchAccess access)
    {
        Invariant.Holds(State == LatchState.Idle);
        if (span.End.Length == span.Start.Length + 1 && span.End.Span[^1] == 0 && span.End.Span.StartsWith(span.Start.Span))
        {
            return Add(span.Start, access);
        }

        if (!span.IsEmpty)
        {
            (_spans ??= []).Add(new(span, access));
        }

        return this;
    }

    /// <summary>Requests the whole range, as a split does: it excludes all other requests, whatever their keys.</summary>
    public LatchRequest AddWholeRange()
    {
        Invariant.Holds(State == LatchState.Idle);
        IsWholeRange = true;
        return this;
    }

    // Conflicts between two points are not checked here: the queue of each key decides them.
    internal bool ConflictsThroughSpans(LatchRequest other)
    {
        if (IsWholeRange || other.IsWholeRange)
        {
            return true;
        }

        foreach (var mine in Spans)
        {
            foreach (var theirs in other.Spans)
            {
                if (mine.Span.Overlaps(theirs.Span) && Excludes(mine.Access, other, theirs.Access))
                {
                    return true;
                }
            }
        }

        return SpansConflictWithPointsOf(other) || other.SpansConflictWithPointsOf(this);
    }

    private bool SpansConflictWithPointsOf(LatchRequest other)
    {
        foreach (var span in Spans)
        {
            foreach (var point in other.Points)
            {
                if (span.Span.Contains(point.Key) && Excludes(span.Access, other, point.Access))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private bool Excludes(LatchAccess access, LatchRequest other, LatchAccess otherAccess) => (access, otherAccess) switch
    {
        (LatchAccess.Read, LatchAccess.Read) => false,
        (LatchAccess.Write, LatchAccess.Write) => true,
        (LatchAccess.Read, _) => !ReadsBelow(other.WriteTimestamp),
        _ => !other.ReadsBelow(WriteTimestamp),
    };

    private bool ReadsBelow(HlcTimestamp? write) => ReadAtOrBelow is { } read && write is { } known && read < known;
}

/// <summary>A span of a request.</summary>
internal readonly record struct LatchSpan(KeySpan Span, LatchAccess Access);
