using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Applies the commands that write versions, intents, transaction records and request records.</summary>
internal sealed class RowApplier(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: an intent leaves no record of the request that it carries.</summary>
    public const string BugDropsCarried = "transactions.drops-carried";

    /// <summary>Test builds only: an intent that is resolved before its record is committed leaves no receipt.</summary>
    public const string BugLeavesNoReceipt = "transactions.leaves-no-receipt";

    /// <summary>Test builds only: an entry that is applied again writes its intents beside their receipts.</summary>
    public const string BugReplaysBesideReceipt = "transactions.replays-beside-receipt";

    /// <summary>Test builds only: a removal that follows a split in the log also deletes records of the right half.</summary>
    public const string BugRemovesBeyondSpan = "transactions.removes-beyond-span";

    /// <summary>Tells the parts of a replica of a version that a transaction has committed.</summary>
    public static void NoteCommitted(RangeReplica replica, Key key, int valueBytes, HlcTimestamp at)
    {
        replica.GlobalReads.CheckAnswered(key, at);
        replica.Garbage.NoteVersion(at);
        replica.Changes.NoteCommitted(key, at);
        replica.Data.BytesWritten += key.Length + valueBytes + 40;
        replica.Data.Changes++;
    }

    public void ApplyWrite(ReadOnlySpan<byte> command, GroupCommitBatch turn)
    {
        var reader = new CodecReader(command);
        var (at, request, operations) = RangeCommand.ReadWriteHead(ref reader);
        node.Clock.Raise(at);
        EncodeRecord(request, turn);
        if (node.Options.VerifiesRecords)
        {
            VerifyRecord(turn.Key.Written, turn.Buffer.Written);
        }

        turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        replica.Garbage.NoteRequestRecord(request.KeepUntil);
        if (operations > 0)
        {
            replica.Garbage.NoteVersion(at);
        }

        var isRun = RecordedOutcome.IsRun(request.Outcome);
        for (var i = 0; i < operations; i++)
        {
            var hasValue = RangeCommand.ReadOperation(ref reader, out var key, out var value);
            replica.GlobalReads.CheckAnswered(key, at);
            replica.Changes.NoteWritten(key, at);
            MvccKey.Encode(turn.Key, key, at);
            if (hasValue)
            {
                MvccValue.Encode(turn.Buffer, value);
            }

            var stored = hasValue ? turn.Buffer.Written : MvccValue.EncodedTombstone;
            if (isRun)
            {
                turn.Batch.PutInBulk(turn.Key.Written, stored, LoadOf(key.Span));
            }
            else
            {
                turn.Batch.Put(turn.Key.Written, stored);
            }

            replica.Data.BytesWritten += key.Length + value.Length + 24;
            replica.Data.Changes++;
        }

        reader.ExpectEnd("a write command");
        if (replica.Id == SystemKeys.RangeId)
        {
            turn.SystemChanges(at, RangeCommand.ReadWrite(command).Operations);
        }
    }

    public void Apply(TransactCommand command, GroupCommitBatch turn)
    {
        var now = node.Clock.Mono();
        foreach (var early in command.EarlyResolutions)
        {
            if (replica.Data.Intents.Find(early.Key, early.Id) is { IsSharedLock: false } intent)
            {
                ApplyResolution(early, turn);
                if (!PlantedBug.Is(BugLeavesNoReceipt))
                {
                    PutIntent(intent.ToReceipt(), now, turn);
                }
            }
        }

        foreach (var intent in command.Intents)
        {
            node.Clock.Raise(intent.Timestamp);

            // After a restart an entry may be applied again, when storage already has the version of its intent.
            if (replica.Data.Intents.Find(intent.Key, intent.By.Id) is not { IsReceipt: true } || PlantedBug.Is(BugReplaysBesideReceipt))
            {
                PutIntent(intent, now, turn);
            }
        }

        foreach (var resolution in command.Resolutions)
        {
            ApplyResolution(resolution, turn);
        }

        foreach (var (anchor, id, record) in command.Records)
        {
            if (record is null && !MayRemove(replica.Descriptor!.Span.Contains(anchor)))
            {
                continue;
            }

            TransactionRecordKey.Encode(turn.Key, anchor, id);
            if (record is null)
            {
                replica.Data.Records.Remove(id);
                turn.Batch.Delete(turn.Key.Written);
                continue;
            }

            replica.Data.Records.Put(record);
            turn.Buffer.Clear();
            record.Write(turn.Buffer);
            turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        }

        foreach (var request in command.Requests)
        {
            PutRecord(request, turn);
        }
    }

    /// <summary>Removes the storage keys that the leader has found to be garbage.</summary>
    public void ApplyCollect(byte[][] keys, GroupCommitBatch turn)
    {
        var spaces = ReplicatedSpaces.Of(replica.Descriptor!.Span);
        foreach (var key in keys.Where(key => MayRemove(Array.Exists(spaces, space => space.Contains(key)))))
        {
            turn.Batch.Delete(key);
        }
    }

    // Removals take no latch, so one may follow a split in the log. The right half has its own log, and removes its records itself.
    private static bool MayRemove(bool isInSpan) => isInSpan || PlantedBug.Is(BugRemovesBeyondSpan);

    // Each index of each range gets files of its own, which do not overlap those of others. Equal numbers cost only speed.
    private long LoadOf(ReadOnlySpan<byte> key)
    {
        var load = replica.Id.Value;
        foreach (var part in key[..TableKeys.IndexPrefixLength(key)])
        {
            load = unchecked((load * 1_000_003) + part);
        }

        return load;
    }

    private void PutIntent(Intent intent, MonoTime now, GroupCommitBatch turn)
    {
        replica.Data.Intents.Put(intent, now, isNew: true);
        IntentKey.Encode(turn.Key, intent);
        turn.Buffer.Clear();
        intent.Write(turn.Buffer);
        turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        if (intent.IsSwitchLock)
        {
            replica.Switch.Applier.NoteLock(commit: null, turn);
        }
    }

    public void PutRecord(in RequestStamp request, GroupCommitBatch turn)
    {
        replica.Garbage.NoteRequestRecord(request.KeepUntil);
        EncodeRecord(request, turn);
        turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
    }

    private void ApplyResolution(Resolution resolution, GroupCommitBatch turn)
    {
        Invariant.Holds(resolution.Commit is null || resolution.Commit > replica.Data.Intents.CommitsAbove(resolution.Id));
        if (!replica.Data.Intents.TryRemove(resolution.Key, resolution.Id, out var intent))
        {
            return;
        }

        IntentKey.Encode(turn.Key, intent);
        turn.Batch.Delete(turn.Key.Written);
        if (resolution.Commit is { } at && !intent.IsSharedLock)
        {
            Invariant.Holds(at >= intent.Timestamp);
            NoteCommitted(replica, resolution.Key, intent.Value?.Length ?? 0, at);
            node.Clock.Raise(at);
            MvccKey.Encode(turn.Key, resolution.Key, at);
            MvccValue.Encode(turn.Buffer, resolution.Id, intent.Value);
            turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
            if (intent.Request.IsSome && !PlantedBug.Is(BugDropsCarried))
            {
                PutRecord(RecordedRequests.StampOf(intent.Key, intent.Request, at, new RecordedOutcome.Made(at, [])), turn);
            }
        }

        if (intent.IsSwitchLock)
        {
            replica.Switch.Applier.NoteLock(resolution.Commit, turn);
        }

        if (resolution.Commit is null)
        {
            replica.Requests.NoteAborted(resolution.Id);
        }

        replica.Sequencer.NoteResolved(intent, resolution.Commit);
        turn.ServeAfterTurn(replica);
    }

    private static void EncodeRecord(in RequestStamp request, GroupCommitBatch turn)
    {
        RequestRecordKey.Encode(turn.Key, request.Anchor, request.Id.AsSpan());
        new RequestRecord(request.KeepUntil, [.. request.BodyHash], request.Outcome).Encode(turn.Buffer);
    }

    // A record that exists already is this entry's own, from before a crash, or that of an aborted attempt.
    private void VerifyRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        if (node.Storage.TryGet(key, out var stored) && !record.SequenceEqual(stored)
            && RecordedOutcome.Read(RequestRecord.Decode(stored).Outcome) is not RecordedOutcome.Claimed)
        {
            Invariant.Fail($"{replica.Id} applies a request twice");
        }
    }
}
