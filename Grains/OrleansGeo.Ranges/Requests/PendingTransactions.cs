using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>A change that a coordinator has sent. It can carry the cleanup after earlier transactions.</summary>
internal abstract class PendingTransactionWrite(Caller caller, ImmutableArray<KeyWrite> writes, RangeOperation.Finish? cleanup)
    : PendingChange(caller, writes)
{
    /// <summary>The transaction that waits if the change must wait.</summary>
    public abstract TransactionTag Transaction { get; }

    /// <summary>The cleanup that its entry is to include; null for none.</summary>
    public RangeOperation.Finish? Cleanup { get; set; } = cleanup;

    /// <summary>The result of that cleanup, if the proposed entry includes it.</summary>
    public RangeOutcome.Finished? Cleaned { get; set; }
}

/// <summary>Intents from their arrival until they are decided.</summary>
internal sealed class PendingIntentWrite(Caller caller, RangeOperation.WriteIntents operation)
    : PendingTransactionWrite(caller, operation.Writes, operation.Cleanup)
{
    public RangeOperation.WriteIntents Operation { get; } = operation;

    public override TransactionTag Transaction => Operation.Transaction;

    public override ImmutableArray<KeyCheck> Checks => Operation.Checks;

    protected override Key? FormIdentity()
    {
        var writer = new CodecWriter(64);
        Operation.Transaction.Id.Write(writer);
        writer.WriteKey(Operation.Writes[0].Key);

        // A late copy of a whole write has the same first key as its first part. The count keeps the two apart.
        writer.WriteInt32(Operation.Writes.Length);
        return new(writer.ToArray());
    }

    /// <summary>True if an earlier attempt of the transaction was refused here shortly before.</summary>
    public bool IsRetry { get; set; }

    public bool Staged { get; set; }

    public bool LocksSwitch { get; } = operation.Writes.Any(static write => write.IsSwitchLock);

    public RangeOutcome.IntentsWritten Outcome(WanPath? path) =>
        new(Timestamp, Result.Written(), Result.Checked, Staged, path) { Cleaned = Cleaned };
}

/// <summary>Pipelined commits from their arrival until they are decided. Its timestamp is that of the first.</summary>
internal sealed class PendingPipeline(Caller caller, RangeOperation.CommitPipeline operation)
    : PendingTransactionWrite(caller, [operation.WriteOf(operation.Commits[0])], operation.Cleanup)
{
    public RangeOperation.CommitPipeline Operation => operation;

    public override TransactionTag Transaction => operation.Commits[0].Transaction;

    public override ImmutableArray<KeyCheck> Checks => [];

    /// <summary>The timestamps of the commits that are proposed.</summary>
    public ImmutableArray<HlcTimestamp> CommittedAt { get; set; } = [];

    public RangeOutcome.PipelineCommitted Outcome(WanPath? path) => new(CommittedAt, path) { Cleaned = Cleaned };

    protected override Key? FormIdentity()
    {
        var writer = new CodecWriter(64);
        Transaction.Id.Write(writer);
        operation.Commits[^1].Transaction.Id.Write(writer);
        return new(writer.ToArray());
    }
}

/// <summary>An update of transaction records, or of intents, from its arrival until it is decided.</summary>
internal sealed class PendingDecision(Caller caller, RangeOperation operation) : PendingCommand(caller)
{
    public RangeOperation Operation { get; } = operation;
}
