using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Applies committed entries. Every replica applies the same entries in the same order and reads nothing, so all replicas of a range hold
/// the same data at the same index.
/// <para>
/// No request is applied twice. Say a request is in the log at i and again at j > i. The leader that proposed j had looked for the
/// request's record, while it held the latch on the request's first key, and had found none. If both entries have the same term, the latch
/// was held from before i was proposed until i was applied. If not, a leader evaluates requests only after it has applied the first entry
/// of its term, which lies between i and j. Either way i was applied by then, and its record would have been found.
/// </para>
/// </summary>
internal sealed class EntryApplier(Node node, RangeReplica replica)
{
    private readonly RowApplier _rows = new(node, replica);

    /// <summary>The entry that is being applied; null between entries. It shows at which one a replica has failed.</summary>
    public LogIndex? Applying { get; private set; }

    public void Apply(in LogEntry entry, WanPath? path, GroupCommitBatch turn)
    {
        Invariant.Holds(entry.Index == replica.Applied.Next);
        Applying = entry.Index;

        switch (entry.Kind)
        {
            case EntryKind.LeaderStart:
                replica.Locks.NoteLeader(entry);
                break;
            case EntryKind.Configuration:
                replica.Log.RequireStoredIndex();
                ApplyConfiguration(entry, turn);
                break;
            case EntryKind.Command:
                ApplyCommand(entry, turn);
                break;
            default:
                Invariant.Fail($"an entry of kind {entry.Kind}");
                break;
        }

        replica.Log.MarkApplied(entry);
        Applying = null;
        node.Counters.Applied++;
        var now = node.Clock.Mono();
        replica.Core.Applied(entry.Index, now);
        replica.Proposals.Decide(entry, path, now, turn);
        replica.AppliedWaiters.Wake();
    }

    private void ApplyConfiguration(in LogEntry entry, GroupCommitBatch turn)
    {
        var reader = new CodecReader(entry.Payload.Span);
        var configuration = Configuration.Read(ref reader);
        Invariant.Holds(replica.Descriptor is not null);
        var descriptor = replica.Descriptor with { Configuration = configuration, Generation = replica.Descriptor.Generation + 1 };
        replica.Content.SetDescriptor(descriptor, turn);
        // A replica that was offline while it was removed, and is a member again, also applies the entry that removed it. It must then
        // stay.
        if (!configuration.IsJoint && !configuration.IsMember(node.Id) && !replica.Core.Configuration!.IsMember(node.Id))
        {
            node.Removal.RemoveSoon(replica);
        }
    }

    private void ApplyCommand(in LogEntry entry, GroupCommitBatch turn)
    {
        var payload = entry.Payload.Span;
        var kind = RangeCommand.KindOf(payload);
        if (kind is not (CommandKind.Write or CommandKind.Transact))
        {
            replica.Log.RequireStoredIndex();
        }

        switch (kind)
        {
            case CommandKind.Write or CommandKind.Transact or CommandKind.Collect or CommandKind.Advance or CommandKind.Switch
                when replica.Core.IsLogOnly:
                // The entry stays in the log. A witness stores nothing else.
                break;
            case CommandKind.Write:
                _rows.ApplyWrite(payload, turn);
                break;
            case CommandKind.Split:
                var (left, right) = RangeCommand.ReadSplit(payload);
                replica.Splits.Apply(entry, left, right, turn);
                break;
            case CommandKind.Collect:
                _rows.ApplyCollect(RangeCommand.ReadCollect(payload), turn);
                break;
            case CommandKind.Advance:
                replica.Garbage.ApplyThreshold(RangeCommand.ReadAdvance(payload), turn);
                break;
            case CommandKind.Transact:
                _rows.Apply(turn.Command.Decode(payload), turn);
                turn.Command.Clear();
                break;
            case CommandKind.Declare:
                var (goal, preferences, isGlobal) = RangeCommand.ReadDeclare(payload);
                var declared = replica.Descriptor! with { Goal = goal, LeasePreferences = preferences, IsGlobal = isGlobal };
                replica.Content.SetDescriptor(declared with { Generation = declared.Generation + 1 }, turn);
                break;
            case CommandKind.Fence when RangeCommand.IsLocksDropped(payload):
                replica.Locks.NoteLeader(entry);
                turn.ServeAfterTurn(replica);
                break;
            case CommandKind.Fence:
                ApplyFence(RangeCommand.ReadFence(payload), turn);
                break;
            case CommandKind.SetWitnessLogTruncated:
                var changed = replica.Descriptor! with { IsWitnessLogTruncated = RangeCommand.ReadWitnessLogTruncated(payload) };
                replica.Content.SetDescriptor(changed with { Generation = changed.Generation + 1 }, turn);
                break;
            case CommandKind.SetMergeState:
                var (generation, state) = RangeCommand.ReadMergeState(payload);
                replica.MergeOffers.Apply(generation, state, turn);
                break;
            case CommandKind.Merge:
                replica.Merges.Apply(RangeCommand.ReadMerge(payload), turn);
                break;
            case CommandKind.Switch:
                replica.Switch.Applier.Apply(RangeCommand.ReadSwitch(payload), turn);
                break;
            case CommandKind.Erase:
                new RangeErasure(node, replica).Apply(RangeCommand.ReadErase(payload), turn);
                break;
            default:
                throw new CodecException($"a range command of kind {payload[1]}");
        }
    }

    // The higher generation cancels every split that was proposed before: such a split would bring the old fence back.
    private void ApplyFence(int schemaVersion, GroupCommitBatch turn)
    {
        var descriptor = replica.Descriptor!;
        replica.Data.Intents.NoteFence();
        if (schemaVersion > descriptor.MinSchemaVersion)
        {
            replica.Content.SetDescriptor(
                descriptor with { MinSchemaVersion = schemaVersion, Generation = descriptor.Generation + 1 }, turn);
        }
    }
}
