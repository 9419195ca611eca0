namespace OrleansGeo.Ranges;

/// <summary>Intents from their arrival until they are decided.</summary>
internal sealed class PendingIntentWrite(Caller caller, RangeOperation.WriteIntents operation) : PendingChange(caller, operation.Writes)
{
    public RangeOperation.WriteIntents Operation { get; } = operation;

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

    /// <summary>The cleanup that its entry is to include; null for none.</summary>
    public RangeOperation.Finish? Cleanup { get; set; } = operation.Cleanup;

    /// <summary>The result of that cleanup, if the proposed entry includes it.</summary>
    public RangeOutcome.Finished? Cleaned { get; set; }

    public RangeOutcome.IntentsWritten Outcome(WanPath? path) =>
        new(Timestamp, Result.Written(), Result.Checked, Staged, path) { Cleaned = Cleaned };
}

/// <summary>An update of transaction records, or of intents, from its arrival until it is decided.</summary>
internal sealed class PendingDecision(Caller caller, RangeOperation operation) : PendingCommand(caller)
{
    public RangeOperation Operation { get; } = operation;
}
