using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>
/// A read that a replica has admitted and recorded, and that needs more work than the node's thread may spend on it. The rest needs only a
/// cursor that shows storage as it was then.
/// </summary>
/// <param name="range">The range of the replica.</param>
internal abstract class LongRead(RangeId range)
{
    public RangeId Range => range;

    /// <summary>Contains all keys that are left to read.</summary>
    public abstract KeySpan Span { get; }

    public abstract bool IsDone { get; }

    /// <summary>The scan, if it is one. A scan can be answered before it is done, because its caller asks for the rest.</summary>
    public virtual RowScan? Scan => null;

    /// <summary>The keys that it has read, and the work that batches of columns would have spared it; null if it can use none.</summary>
    public virtual (KeySpan Span, long Work)? Missed => Scan?.Missed;

    /// <summary>The memory of the rows that it has collected.</summary>
    public virtual long Bytes => 0;

    /// <summary>True if the read must not push other data out of a cache.</summary>
    public virtual bool IsBulk => false;

    /// <summary>True if <see cref="Answer"/> is too much work for the node's thread.</summary>
    public virtual bool HasLargeAnswer => false;

    /// <summary>Does the next piece, on any thread.</summary>
    public abstract void Continue(MvccReader reader, IOrderedCursor cursor, int workMax);

    public abstract RangeOutcome Answer();

    /// <summary>Returns what stands for the answer until the read has been continued.</summary>
    public RangeOutcome Later() => new RangeOutcome.Expired(false) { Rest = this };
}

internal closed partial record RangeOutcome
{
    /// <summary>If set, this is not the answer yet: the node continues the read before it replies. It is never encoded.</summary>
    internal LongRead? Rest { get; init; }
}
