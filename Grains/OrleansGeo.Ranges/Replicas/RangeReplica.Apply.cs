using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Applying committed entries. Every replica applies the same entries in the same order and reads nothing, so all replicas of a range hold
// the same data at the same index.
//
// No request is applied twice. Say a request is in the log at i and again at j > i. The leader that proposed j had looked for the request's
// record, while it held the latch on the request's first key, and had found none. If both entries have the same term, the latch was held
// from before i was proposed until i was applied. If not, a leader evaluates requests only after it has applied the first entry of its
// term, which lies between i and j. Either way i was applied by then, and its record would have been found.
//
// An entry is stored completely or not at all. So after a crash the stored applied index may be too low, if the entries after it can be
// applied again, in order, with the same result. That holds for writes: each puts the same versions and the same record again. It also
// holds for the commands of transactions: intents and records are put and removed by name, and an intent is resolved only if it is there.
// If the entries that are applied again wrote the intent, they first write it again. If it was written before them, it is gone, its version
// is in storage, and no other intent was on its key meanwhile. So a run of such entries may be ahead of the stored index. Every other entry
// stores the applied index in its own batch, and nothing before it is ever applied again. This matters most for the removal of versions and
// request records, which must not come back.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a new leader accepts intents below timestamps that its predecessor let others read.</summary>
    public const string BugForgetsServed = "transactions.new-leader-forgets-reads";

    // How many writes of a range a node may have to apply again after a restart.
    private const int WritesAheadMax = 128;

    private LogIndex _lastStored;
    private LogIndex _storedApplied;
    private bool _storesApplied;

    /// <summary>The entry that is being applied; null between entries. It shows at which one a replica has failed.</summary>
    public LogIndex? Applying { get; private set; }

    private void Apply(in LogEntry entry, WanPath? path, GroupCommitBatch turn)
    {
        Invariant.Holds(entry.Index == _applied.Next);
        Applying = entry.Index;

        switch (entry.Kind)
        {
            case EntryKind.LeaderStart:
                break;
            case EntryKind.Configuration:
                _storesApplied = true;
                ApplyConfiguration(entry, turn);
                break;
            case EntryKind.Command:
                ApplyCommand(entry, turn);
                break;
            default:
                Invariant.Fail($"an entry of kind {entry.Kind}");
                break;
        }

        (_applied, Applying) = (entry.Index, null);
        _node.Counters.Applied++;
        var now = _node.Clock.Mono();
        _core.Applied(entry.Index, now);
        Decide(entry, path, now, turn);
        WakeAppliedWaiters();
    }

    // A new leader must not write below any timestamp that its predecessors let others read. Their bounds came with the votes. Request a
    // bound above them now, so that the answers arrive together with those to the leader's first entry.
    private void StartAbovePredecessors()
    {
        if (Descriptor!.Generation == 1 && _core.LastIndex == InitialIndex.Next)
        {
            // The range is as it was created with its table; otherwise the log would contain the first entry of an earlier leader. So
            // nothing was served, and the clock need not be raised.
            return;
        }

        if (!PlantedBug.Is(BugForgetsServed))
        {
            _reads.RaiseLowWater(_core.VotedBound);
        }

        _node.Clock.Raise(_core.VotedBound);
        _node.AwaitBound(this, _core.VotedBound.Next);
    }

    private void ApplyConfiguration(in LogEntry entry, GroupCommitBatch turn)
    {
        var reader = new CodecReader(entry.Payload.Span);
        var configuration = Configuration.Read(ref reader);
        Invariant.Holds(_state.Descriptor is not null);
        var descriptor = _state.Descriptor with { Configuration = configuration, Generation = _state.Descriptor.Generation + 1 };
        SetDescriptor(descriptor, turn);
        // A replica that was offline while it was removed, and is a member again, also applies the entry that removed it. It must then
        // stay.
        if (!configuration.IsJoint && !configuration.IsMember(_node.Id) && !_core.Configuration!.IsMember(_node.Id))
        {
            _node.RemoveReplicaSoon(this);
        }
    }

    private void ApplyCommand(in LogEntry entry, GroupCommitBatch turn)
    {
        var payload = entry.Payload.Span;
        var kind = RangeCommand.KindOf(payload);
        _storesApplied |= kind is not (CommandKind.Write or CommandKind.Transact);
        switch (kind)
        {
            case CommandKind.Write or CommandKind.Transact or CommandKind.Collect or CommandKind.Advance when _core.IsLogOnly:
                // The entry stays in the log. A witness stores nothing else.
                break;
            case CommandKind.Write:
                ApplyWrite(RangeCommand.ReadWrite(payload), turn);
                break;
            case CommandKind.Split:
                var (left, right) = RangeCommand.ReadSplit(payload);
                ApplySplit(entry, left, right, turn);
                break;
            case CommandKind.Collect:
                foreach (var key in RangeCommand.ReadCollect(payload))
                {
                    turn.Batch.Delete(key);
                }

                break;
            case CommandKind.Advance:
                ApplyThreshold(RangeCommand.ReadAdvance(payload), turn);
                break;
            case CommandKind.Transact:
                ApplyTransact(turn.Command.Decode(payload), turn);
                turn.Command.Clear();
                break;
            case CommandKind.Declare:
                var (goal, preferences, isGlobal) = RangeCommand.ReadDeclare(payload);
                var declared = _state.Descriptor! with { Goal = goal, LeasePreferences = preferences, IsGlobal = isGlobal };
                SetDescriptor(declared with { Generation = declared.Generation + 1 }, turn);
                break;
            case CommandKind.Fence:
                ApplyFence(RangeCommand.ReadFence(payload), turn);
                break;
            case CommandKind.SetWitnessLogTruncated:
                var changed = _state.Descriptor! with { IsWitnessLogTruncated = RangeCommand.ReadWitnessLogTruncated(payload) };
                SetDescriptor(changed with { Generation = changed.Generation + 1 }, turn);
                break;
            case CommandKind.SetMergeState:
                var (generation, state) = RangeCommand.ReadMergeState(payload);
                ApplyMergeState(generation, state, turn);
                break;
            case CommandKind.Merge:
                ApplyMerge(RangeCommand.ReadMerge(payload), turn);
                break;
            default:
                throw new CodecException($"a range command of kind {payload[1]}");
        }
    }

    // The system view is built from single changes, and none of them may come twice. So the system range always stores its index.
    private void StoreApplied(GroupCommitBatch turn)
    {
        if (_storesApplied || Id == SystemKeys.RangeId || _applied.Value - _storedApplied.Value >= WritesAheadMax)
        {
            ReplicaStore.PutApplied(turn.Batch, _appliedKey, _applied, turn.Buffer);
            _storedApplied = _applied;
            _storesApplied = false;
        }
    }

    private void ApplyWrite(in WriteCommand write, GroupCommitBatch turn)
    {
        _node.Clock.Raise(write.Timestamp);
        EncodeRecord(write.Request, turn);
        if (_node.Options.VerifiesRecords)
        {
            VerifyRecord(turn.Key.Written, turn.Buffer.Written);
        }

        turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
        _requests.Note(write.Request.KeepUntil);
        if (write.Operations.Length > 0)
        {
            NoteVersion(write.Timestamp);
        }

        foreach (var (key, value) in write.Operations)
        {
            CheckAnswered(key, write.Timestamp);
            _recent?.Add(key, write.Timestamp);
            MvccKey.Encode(turn.Key, key, write.Timestamp);
            if (value is null)
            {
                turn.Batch.Put(turn.Key.Written, MvccValue.EncodedTombstone);
            }
            else
            {
                MvccValue.Encode(turn.Buffer, value);
                turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
            }

            _bytesWritten += key.Length + (value?.Length ?? 0) + 24;
        }

        if (Id == SystemKeys.RangeId)
        {
            turn.SystemChanges(write.Timestamp, write.Operations);
        }
    }

    private static void EncodeRecord(in RequestStamp request, GroupCommitBatch turn)
    {
        RequestRecordKey.Encode(turn.Key, request.Anchor, request.Id.AsSpan());
        new RequestRecord(request.KeepUntil, [.. request.BodyHash], request.Outcome).Encode(turn.Buffer);
    }

    // A record that exists already is this entry's own, from before a crash, or that of an aborted attempt.
    private void VerifyRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        if (_node.Storage.TryGet(key, out var stored) && !record.SequenceEqual(stored)
            && RecordedOutcome.Read(RequestRecord.Decode(stored).Outcome) is not RecordedOutcome.Claimed)
        {
            Invariant.Fail($"{Id} applies a request twice");
        }
    }

    private void SetDescriptor(RangeDescriptor descriptor, GroupCommitBatch turn)
    {
        if (Descriptor!.IsGlobal != descriptor.IsGlobal)
        {
            BecomeGlobal(descriptor.IsGlobal, turn);
        }

        _state = _state with { Descriptor = descriptor };
        ReplicaStore.PutState(turn.Batch, Id, _state, turn.Buffer);
        _node.DescriptorChanged(this);
        _node.GlobalReadLeases.Track(this);
        RefreshCampaignDelay();
    }

    // A member that was offline for longer than the log is kept needs a snapshot. Each replica truncates its own log, up to its applied
    // index. Keeping a log that is longer than the largest range would cost more than another snapshot.
    private void CompactLog(GroupCommitBatch turn)
    {
        var (keepBytes, neededFrom) = (_node.Options.LogKeepBytes, _core.IsLogOnly ? _receiver.NeededFrom : null);
        var snapshotBytesMax = Math.Max(4 * keepBytes, _node.Options.SplitBytes);
        var upTo = LogIndex.Min(_applied, _core.CompactableIndex(keepBytes, snapshotBytesMax, neededFrom, _node.Clock.Mono()));
        if (upTo <= _state.Truncated)
        {
            return;
        }

        ReplicaStore.DeleteEntries(turn.Batch, Id, _core.FirstIndex, upTo);
        _storesApplied = true;
        _state = _state with { Truncated = upTo, TruncatedTerm = _core.TermAt(upTo), Base = _core.ConfigurationAt(upTo) };
        ReplicaStore.PutState(turn.Batch, Id, _state, turn.Buffer);
        _core.Compact(upTo);
    }

    private static void DeleteData(WriteBatch batch, KeySpan span)
    {
        foreach (var stretch in ReplicatedSpaces.Of(span))
        {
            batch.DeleteRange(stretch.Start, stretch.End);
        }
    }
}
