using OrleansGeo.Consensus;
using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// The log of a replica in the core and in storage, and how far it is applied.
/// <para>
/// An entry is stored completely or not at all. So after a crash the stored applied index may be too low, if the entries after it can be
/// applied again, in order, with the same result. That holds for writes: each puts the same versions and the same record again. It also
/// holds for the commands of transactions: intents and records are put and removed by name, and an intent is resolved only if it is there.
/// If the entries that are applied again wrote the intent, they first write it again, unless its receipt is there. If it was written before
/// them, it is gone, its version is in storage, and no other intent was on its key meanwhile. So a run of such entries may be ahead of the
/// stored index. Every other entry stores the applied index in its own batch, and nothing before it is ever applied again. This matters
/// most for the removal of versions and request records, which must not come back.
/// </para>
/// </summary>
internal sealed class DurableLog
{
    // How many writes of a range, and how many bytes, a node may have to apply again after a restart. They need space on its disk.
    private const int WritesAheadMax = 128;
    private const long BytesAheadMax = 256 << 10;

    private readonly IReplicaHost _host;
    private readonly byte[] _appliedKey;
    private LogIndex _storedApplied;
    private long _bytesAhead;
    private bool _storesApplied;

    public DurableLog(IReplicaHost host, StoredReplica stored, NodeId self, StoreLiveness liveness, Prng prng)
    {
        _host = host;
        Id = stored.Range;
        State = stored.State ?? new(null, default, default, null);
        Applied = _storedApplied = stored.Applied;
        _appliedKey = LocalKeys.Replica(Id, LocalKeys.AppliedKind);
        var settings = new ReplicaSettings(Id, self)
        {
            SupportMicros = host.Options.SupportMicros,
            StalledLeaderMicros = host.Options.StalledLeaderMicros,
        };
        var restored = new RestoredReplica(
            stored.HardState, State.Truncated, State.TruncatedTerm, State.Base, stored.Log, LogIndex.Max(Applied, State.Truncated))
        {
            IsLogOnly = State.IsLogOnly,
            HasNeverHadLog = stored.HasNeverHadLog,
            Unloaded = stored.Unloaded,
            ReadStored = index => ReplicaStore.ReadEntry(host.Storage, Id, index),
        };
        Core = new(settings, restored, liveness, prng, host.Clock.Mono());
        LastStored = Core.LastIndex;
    }

    public RangeId Id { get; }

    public Replica Core { get; }

    public ReplicaState State { get; private set; }

    public LogIndex Applied { get; private set; }

    /// <summary>The last entry that was written to storage.</summary>
    public LogIndex LastStored { get; private set; }

    /// <summary>Makes the next compaction remove the older half of the log, however short it is.</summary>
    public bool MustHalve { get; set; }

    /// <summary>The log must lose its entries up to this one, even if a follower then needs a snapshot.</summary>
    public LogIndex MustDiscard { get; set; }

    /// <summary>The range as of the last applied entry; null while the replica waits for its first snapshot.</summary>
    public RangeDescriptor? Descriptor => State.Descriptor;

    /// <summary>The stored state of the replica, as it knows it. If its work fails, the node restores the earlier value.</summary>
    public (ReplicaState State, LogIndex Applied) Stored
    {
        get => (State, Applied);
        set => (State, Applied) = value;
    }

    // Followers need a commit only when they may serve it, and closed timestamps tell them then. They follow the system range at once, and
    // a global range, too: reads at its regional read replicas wait for commits.
    public bool MayLag => Id != SystemKeys.RangeId && !Descriptor!.IsGlobal;

    /// <summary>True if this replica's log holds an entry of a leader, and everything before it.</summary>
    public bool HasAppended(LogIndex index, Term term) => index <= Applied || (index <= LastStored && Core.TermAt(index) == term);

    /// <summary>The highest generation that the range can reach by the entries that this replica has not applied yet.</summary>
    public long LastGeneration() => Core.EntriesBehind(Applied).Aggregate(Descriptor!.Generation, HighestGenerationAfter);

    /// <summary>Proposes a command. The next closed timestamp of the range then requires its entry.</summary>
    public ProposeOutcome Propose(byte[] command, out LogIndex index, bool mayLag = false)
    {
        var outcome = Core.Propose(command, _host.Clock.Mono(), out index, mayLag);
        if (outcome == ProposeOutcome.Accepted)
        {
            _host.NoteProposed();
        }

        return outcome;
    }

    /// <summary>As <see cref="Propose"/>; false if the command was refused.</summary>
    public bool TryPropose(byte[] command, out LogIndex index, bool mayLag = false) =>
        Propose(command, out index, mayLag) == ProposeOutcome.Accepted;

    /// <summary>Writes the hard state and the entries that the core has changed.</summary>
    public void Persist(ReplicaEffects effects, GroupCommitBatch turn)
    {
        if (effects.HardState is { } hardState)
        {
            ReplicaStore.PutHardState(turn.Batch, Id, hardState, turn.Buffer);
        }

        if (effects.TruncateFrom is { } from)
        {
            ReplicaStore.DeleteEntries(turn.Batch, Id, from, LogIndex.Max(LastStored, from));
        }

        foreach (var entry in effects.Append)
        {
            ReplicaStore.PutEntry(turn.Batch, Id, entry, turn.Buffer);
            LastStored = entry.Index;
        }
    }

    public void PutState(ReplicaState state, GroupCommitBatch turn)
    {
        State = state;
        ReplicaStore.PutState(turn.Batch, Id, state, turn.Buffer);
    }

    public void MarkApplied(in LogEntry entry)
    {
        Applied = entry.Index;
        _bytesAhead += entry.Payload.Length;
    }

    /// <summary>Makes the next call of <see cref="StoreApplied"/> store the index, so that no entry up to it is applied again.</summary>
    public void RequireStoredIndex() => _storesApplied = true;

    // The system view is built from single changes, and none of them may come twice. So the system range always stores its index.
    public void StoreApplied(GroupCommitBatch turn)
    {
        if (_storesApplied || Id == SystemKeys.RangeId || Applied.Value - _storedApplied.Value >= WritesAheadMax
            || _bytesAhead >= BytesAheadMax)
        {
            PutApplied(turn.Batch, turn.Buffer);
            _storesApplied = false;
        }
    }

    public void PutApplied(WriteBatch batch, CodecWriter buffer)
    {
        ReplicaStore.PutApplied(batch, _appliedKey, Applied, buffer);
        (_storedApplied, _bytesAhead) = (Applied, 0);
    }

    // A member that was offline for longer than the log is kept needs a snapshot. Each replica truncates its own log, up to its applied
    // index. Keeping a log that is longer than the largest range would cost more than another snapshot.
    public void Compact(LogIndex? neededFrom, GroupCommitBatch turn)
    {
        Core.MayHaveOlderLeader = _host.Version < ClusterVersion.Fourth;
        var keepBytes = _host.Options.LogKeepBytes;
        var snapshotBytesMax = Math.Max(4 * keepBytes, _host.Options.SplitBytes);
        var upTo = LogIndex.Min(Applied, Core.CompactableIndex(keepBytes, snapshotBytesMax, neededFrom, _host.Clock.Mono(), MustHalve));
        if (MustDiscard > upTo)
        {
            upTo = LogIndex.Max(upTo, LogIndex.Min(MustDiscard, Core.CompactableIndex(0, 0, null, _host.Clock.Mono(), halves: true)));
        }

        if (upTo > State.Truncated)
        {
            Truncate(upTo, turn);
        }

        Core.UnloadLog(MustHalve ? 0 : 4 * keepBytes);
        MustHalve = false;
    }

    /// <summary>Replaces the log up to a snapshot whose data is in the batch of this turn.</summary>
    public void StartAfter(SnapshotPoint last, RangeDescriptor descriptor, bool isLogOnly, GroupCommitBatch turn)
    {
        var keepsLog = Core.KeepsLogBehind(last);
        ReplicaStore.DeleteEntries(turn.Batch, Id, Core.FirstIndex, keepsLog ? last.Index : LogIndex.Max(LastStored, Core.LastIndex));
        Applied = last.Index;
        LastStored = keepsLog ? LastStored : last.Index;
        PutState(new(descriptor, last.Index, last.Term, descriptor.Configuration) { IsLogOnly = isLogOnly }, turn);
        turn.Batch.Delete(LocalKeys.Replica(Id, LocalKeys.SweptKind));
        RequireStoredIndex();
        StoreApplied(turn);
        turn.Batch.Delete(LocalKeys.Replica(Id, LocalKeys.RemovedKind));
        turn.NeedsSync();
        Core.SnapshotInstalled(last, _host.Clock.Mono());
    }

    private void Truncate(LogIndex upTo, GroupCommitBatch turn)
    {
        ReplicaStore.DeleteEntries(turn.Batch, Id, Core.FirstIndex, upTo);
        RequireStoredIndex();
        PutState(State with { Truncated = upTo, TruncatedTerm = Core.TermAt(upTo), Base = Core.ConfigurationAt(upTo) }, turn);
        Core.Compact(upTo);
    }

    private static long HighestGenerationAfter(long generation, LogEntry entry) => entry.Kind switch
    {
        EntryKind.LeaderStart => generation,
        EntryKind.Command => RangeCommand.KindOf(entry.Payload.Span) switch
        {
            CommandKind.Write or CommandKind.Transact or CommandKind.Collect or CommandKind.Advance or CommandKind.Switch => generation,
            CommandKind.Merge => Math.Max(generation, RangeCommand.ReadMerge(entry.Payload.Span).Range.Generation) + 1,
            _ => generation + 1,
        },
        _ => generation + 1,
    };
}
