using System.Diagnostics;
using System.Security.Cryptography;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The caller that waits for an answer.</summary>
/// <param name="From">The node that called.</param>
/// <param name="CallId">The number of the call on that node.</param>
/// <param name="Path">The hops of the request.</param>
/// <param name="Deadline">When the caller stops waiting, on this node's clock.</param>
/// <param name="Span">The trace span of the request; null if it is not traced.</param>
/// <param name="SchemaVersion">The schema version of the range's table that the caller uses; zero if it names none.</param>
/// <param name="Generation">The generation of the range that the caller knows; zero if it names none.</param>
internal readonly record struct Caller(
    NodeId From, long CallId, WanPath? Path, MonoTime Deadline, Activity? Span = null, int SchemaVersion = 0, long Generation = 0)
{
    /// <summary>The row locks that the caller has; null for none.</summary>
    public RangeOperation.Holding? Holding { get; init; }

    /// <summary>The transaction of these locks; zero for none.</summary>
    public TransactionId LockOwner => Holding?.Owner ?? default;

    /// <summary>The grant of the row locks that the caller has just got, for the answer to their read; else null.</summary>
    public LockGrant? Grant { get; init; }

    /// <summary>The turn that the caller has got in an oversized range; else null.</summary>
    public ReservedTurn? Turn { get; init; }

    /// <summary>The time until the deadline; zero after it.</summary>
    public long MicrosLeft(MonoTime now) => Deadline > now ? Deadline.MicrosSince(now) : 0;
}

/// <summary>A request that holds or waits for latches.</summary>
internal abstract class LatchedRequest(Caller caller)
{
    private Key? _identity;

    public Caller Caller { get; set; } = caller;

    /// <summary>
    /// Equal for all copies of one request, so that a later copy finds the one that waits in the lock queues. Null if the request may run
    /// twice.
    /// </summary>
    public Key? Identity => _identity ??= FormIdentity();

    public LatchRequest Latch { get; } = new();

    /// <summary>Its position in the lock queues of this replica. It stays the same however often the request waits.</summary>
    public LockQueuePosition Position { get; set; }

    /// <summary>The locked key that it waits for; null while it waits for none.</summary>
    public Key? BlockedOn { get; set; }

    /// <summary>
    /// True if the request has waited in the lock queues. It had written nothing when it entered them, and later copies join it instead of
    /// running. So it still has written nothing when its turn comes, and there is no need to search for its writes among all that others
    /// wrote to the key meanwhile.
    /// </summary>
    public bool HasWaited { get; set; }

    /// <summary>The term in which it was proposed.</summary>
    public Term Term { get; set; }

    /// <summary>Answers the caller of a later copy of the request instead, if that caller waits longer.</summary>
    public void AnswerCopy(LatchedRequest copy)
    {
        (Caller, var dropped) = copy.Caller.Deadline < Caller.Deadline ? (Caller, copy.Caller) : (copy.Caller, Caller);
        dropped.Turn?.Settle(null);
        TakeOver(copy);
    }

    /// <summary>Takes over information that only the later copy has.</summary>
    protected virtual void TakeOver(LatchedRequest copy)
    {
    }

    // Computed only if the request meets a locked key.
    protected virtual Key? FormIdentity() => null;
}

/// <summary>A request that changes keys, at one timestamp.</summary>
internal abstract class PendingChange : LatchedRequest
{
    protected PendingChange(Caller caller, ImmutableArray<KeyWrite> writes)
        : base(caller)
    {
        Writes = writes;
        foreach (var write in writes)
        {
            Latch.Add(write.Key, write.IsSharedLock ? LatchAccess.Read : LatchAccess.Write);
        }
    }

    public ImmutableArray<KeyWrite> Writes { get; }

    /// <summary>The checks that must hold when the writes are evaluated.</summary>
    public abstract ImmutableArray<KeyCheck> Checks { get; }

    /// <summary>True if its evaluation takes intents whose commits were announced as versions. Otherwise it must wait for them.</summary>
    public virtual bool SeesAnnounced => true;

    /// <summary>The keys that must all be free at the same time before the request can run.</summary>
    public LockNeed[] LockNeeds() =>
    [
        .. Writes.Select(static write => new LockNeed(write.Key, write.IsSharedLock)),
        .. Checks.Select(static check => new LockNeed(check.Key, IsShared: true)),
    ];

    public HlcTimestamp Timestamp { get; set; }

    public Evaluation Result { get; set; } = Evaluation.Nothing;
}

/// <summary>A write from its arrival until it is decided.</summary>
internal sealed class PendingWrite(Caller caller, RangeOperation.Write write) : PendingChange(caller, write.Writes)
{
    private const int SmallBytesMax = 64 << 10;

    public RangeOperation.Write Write { get; private set; } = write;

    public override ImmutableArray<KeyCheck> Checks => Write.Checks;

    // A run reads only storage. A large entry must not follow that of the resolutions, because only the first can be refused for its size.
    public override bool SeesAnnounced => PlantedBug.Is(RangeData.BugAllPassAnnounced)
        || (Write.Run is null && Writes.Sum(static write => (long)write.Bytes) <= SmallBytesMax);

    // Hash the whole request: other callers may use the same request id for something else, and a caller that knows the table better may
    // send the same request in another form.
    protected override Key? FormIdentity()
    {
        var writer = new CodecWriter();
        ProtocolCodec.Write(writer, Write with { MayRepeat = true });
        return new(SHA256.HashData(writer.Written));
    }

    protected override void TakeOver(LatchedRequest copy) =>
        Write = Write with { MayRepeat = Write.MayRepeat || ((PendingWrite)copy).Write.MayRepeat };

    public MonoTime ProposedAt { get; set; }

    /// <summary>The trace span from the proposal to the decision; null if the request is not traced.</summary>
    public Activity? Replication { get; set; }

    /// <summary>The refusal that is being recorded as the outcome of the write; null if the write was not refused.</summary>
    public RangeOutcome.Refused? Refusal { get; set; }

    /// <summary>The decision about a run; null for other writes.</summary>
    public RunResult? RunResult { get; set; }

    /// <summary>The number of writes at the start that the proposed command may change.</summary>
    public int Proposed => Refusal is not null || RunResult is { IsDeclined: true } ? 0 : RunResult?.Rows ?? Writes.Length;
}

/// <summary>A read that waits for writes on its keys.</summary>
internal sealed class PendingRead(Caller caller, RangeOperation operation) : LatchedRequest(caller)
{
    public RangeOperation Operation { get; } = operation;

    /// <summary>The state of the read when it first met an intent; null if it has met none.</summary>
    public ReadStart? Start { get; set; }
}

/// <summary>The state of a read when it first met an intent.</summary>
/// <param name="At">The clock of the leaseholder at that time. Every intent that was there lies at or below it.</param>
/// <param name="Spans">The keys that it reads.</param>
/// <param name="Settled">The part of the range in which everything that was acknowledged by then lies at or below
/// <paramref name="At"/>.</param>
internal sealed record ReadStart(HlcTimestamp At, ImmutableArray<KeySpan> Spans, KeySpan Settled)
{
    /// <summary>
    /// Everything that was acknowledged before the read began lies at or below this timestamp. It is the start of the read, or a later
    /// commit of an intent that was there then.
    /// </summary>
    public HlcTimestamp Latest { get; set; } = At;

    /// <summary>The generation of the range at that time.</summary>
    public long Generation { get; init; }

    public bool Reads(Key key) => Spans.Any(span => span.Contains(key));
}

/// <summary>A request that proposes a command and writes no rows.</summary>
internal abstract class PendingCommand(Caller caller) : LatchedRequest(caller)
{
    /// <summary>Creates the answer after the proposed command was applied.</summary>
    public Func<WanPath?, RangeOutcome>? Outcome { get; set; }
}

/// <summary>A merge that waits until it has latched the whole range. No call waits for its answer.</summary>
internal sealed class PendingMerge(Caller caller, RangeOutcome.Frozen right) : PendingCommand(caller)
{
    public RangeOutcome.Frozen Right { get; } = right;
}

/// <summary>A split that waits until it has latched the whole range.</summary>
internal sealed class PendingSplit(Caller caller, RangeOperation.Split split) : PendingCommand(caller)
{
    public RangeOperation.Split Split { get; } = split;
}
