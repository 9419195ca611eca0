using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The end of a replica whose range lost its quorum permanently and was replaced by quorum recovery. The replica applies the rest of its
/// log and serves nothing any more. It is kept until others have its data: the new range begins with that data, or begins with it again if
/// the new range is lost, too.
/// </summary>
internal sealed class ReplicaRecovery(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a recovery includes an entry at which its replica always fails.</summary>
    public const string BugRetriesFailingEntry = "renewing.retries-failing-entry";

    private LogIndex? _end;

    /// <summary>True once it is known that quorum recovery has replaced the range.</summary>
    public bool IsReplaced => _end is not null;

    /// <summary>True if a new range can begin with the data of this replica.</summary>
    public bool IsRecoverable => IsReplaced || !replica.WasStopped;

    /// <summary>True once the rest of the log is applied, too.</summary>
    public bool HasAppliedLog => _end <= replica.Applied;

    /// <summary>
    /// True once the replica has stopped permanently, and the writes that only it has are set aside. It is then kept only for its data.
    /// </summary>
    public bool IsRetired { get; set; }

    private bool EndsAtFailingEntry =>
        replica.Applied < replica.Core.LastIndex && node.Supervisor.FailingEntry(replica.Id) == replica.Applied.Next;

    /// <summary>Ends the replica. Callers that wait for a write learn that its outcome is unknown.</summary>
    public void MarkReplaced()
    {
        if (IsReplaced || replica.Descriptor is null)
        {
            return;
        }

        replica.LoseLeadership();
        replica.Snapshots.Discard();
        _end = EndOfLog();
        replica.Core.End(_end.Value, node.Clock.Mono());
        replica.Log.RequireStoredIndex();
        node.Turns.MarkDirty(replica);
    }

    /// <summary>
    /// Stops the replica permanently and stores its applied index. No entry may be applied again: its keys may belong to another range by
    /// then.
    /// </summary>
    public void Retire(GroupCommitBatch turn)
    {
        replica.Stop();
        replica.Log.PutApplied(turn.Batch, turn.Buffer);
        if (EndsAtFailingEntry)
        {
            // After a restart the node would not know any more that the log ends here.
            ReplicaStore.DeleteEntries(turn.Batch, replica.Id, replica.Applied.Next, replica.Core.LastIndex);
        }
    }

    /// <summary>Describes what a new range could begin with if this range is lost.</summary>
    public SurvivingReplica AsSurvivor()
    {
        var end = EndOfLog();
        var leads = !replica.Stopped && !replica.MergeState.IsFrozen
            && (replica.Core.IsLeader ? replica.MayServe() : replica.Core.Leader.IsSome && node.IsLive(replica.Core.Leader));
        return new(
            replica.Descriptor!, replica.Core.TermAt(end), end, replica.Timestamps.Resolved().Resolved, replica.Data.EarliestPending,
            leads ? replica.Core.Leader : NodeId.None, replica.Core.IsLogOnly);
    }

    /// <summary>
    /// Writes into a batch what this replica has of the recovered keys and the new range has not. If the log does not reach back to the
    /// index from which the new range continued, that is everything after the timestamp up to which the new range is complete. A witness
    /// takes it from its log.
    /// </summary>
    public UnrecoveredWrites SaveUnrecoveredWrites(QuorumRecoveryRecord record, GroupCommitBatch turn)
    {
        var isSame = record.From == replica.Id;
        var isCovered = isSame && replica.Applied <= record.Through && replica.Core.TermAt(replica.Applied) <= record.Term;
        if (isCovered && !EndsAtFailingEntry)
        {
            return new(0, HlcTimestamp.Zero, HlcTimestamp.Zero, true);
        }

        var isExact = isSame && replica.Core.FirstIndex <= record.Through.Next && replica.Core.TermAt(record.Through) == record.Term
            && replica.Applied == replica.Core.LastIndex;
        var prefix = LocalKeys.LeftBehind(record.Lost);
        var (count, first, last) = (0L, HlcTimestamp.Max, HlcTimestamp.Zero);
        var span = replica.Descriptor!.Span.Intersect(record.Span);
        var found = isCovered ? []
            : replica.Core.IsLogOnly ? LoggedOnly(isExact ? record.Through : null, record.CompleteUpTo, span)
            : isExact ? LoggedAfter(record.Through, span) : StoredAfter(record.CompleteUpTo, span);
        if (EndsAtFailingEntry)
        {
            // The entries that it could not apply may have been acknowledged, and may be nowhere else.
            found.AddRange(LoggedOnly(replica.Applied, default, span));
        }

        foreach (var (key, at, value) in found)
        {
            MvccKey.Encode(turn.Key, key, at);
            if (value is not null)
            {
                turn.Batch.Put([.. prefix, .. turn.Key.Written], value);
            }

            isExact &= value is not null;
            (count, first, last) = (count + 1, HlcTimestamp.Earlier(first, at), HlcTimestamp.Later(last, at));
        }

        return new(count, count == 0 ? HlcTimestamp.Zero : first, last, isExact);
    }

    // End before a split or merge: it would change the keys of the lost range. A replica that has applied it is ahead of this one. Also
    // end before an entry at which this replica always fails.
    private LogIndex EndOfLog()
    {
        var failing = PlantedBug.Is(BugRetriesFailingEntry) ? null : node.Supervisor.FailingEntry(replica.Id);
        foreach (var entry in replica.Core.EntriesBehind(replica.Applied))
        {
            if (entry.Index == failing
                || (entry.Kind == EntryKind.Command && RangeCommand.KindOf(entry.Payload.Span) is CommandKind.Split or CommandKind.Merge))
            {
                return entry.Index.Previous;
            }
        }

        return replica.Core.LastIndex;
    }

    // The versions of entries that are not applied here. Other replicas have the entries that a witness truncated, and report them.
    private List<(Key Key, HlcTimestamp At, byte[]? Value)> LoggedOnly(LogIndex? through, HlcTimestamp time, KeySpan span)
    {
        var begin = replica.Core.FirstIndex.Previous;
        var logged = new LoggedVersions(through ?? begin);
        foreach (var entry in replica.Core.EntriesBehind(begin))
        {
            logged.Add(entry);
        }

        return [.. logged.All().Where(one => span.Contains(one.Key) && (through is not null || one.At > time))];
    }

    private List<(Key Key, HlcTimestamp At, byte[]? Value)> LoggedAfter(LogIndex through, KeySpan span)
    {
        var written = new SortedSet<(Key Key, HlcTimestamp At)>();
        var command = new TransactCommand();
        foreach (var entry in replica.Core.EntriesBehind(through))
        {
            var kind = entry.Kind == EntryKind.Command ? RangeCommand.KindOf(entry.Payload.Span) : default;
            if (kind == CommandKind.Write)
            {
                var write = RangeCommand.ReadWrite(entry.Payload.Span);
                written.UnionWith(write.Operations.Select(operation => (operation.Key, write.Timestamp)));
            }
            else if (kind == CommandKind.Switch)
            {
                var step = RangeCommand.ReadSwitch(entry.Payload.Span);
                written.UnionWith(step.Unfolded.Select(write => (write.Key, step.UnfoldedAt)));
            }
            else if (kind == CommandKind.Transact)
            {
                command.Decode(entry.Payload.Span);
                written.UnionWith(command.Intents.Select(static intent => (intent.Key, intent.Timestamp)));
                written.UnionWith(command.AllResolutions.Where(static one => one.Commit is not null)
                    .Select(static one => (one.Key, one.Commit!.Value)));
            }
        }

        var found = new List<(Key, HlcTimestamp, byte[]?)>();
        foreach (var (key, at) in written.Where(one => span.Contains(one.Key)))
        {
            MvccKey.Encode(node.Rows.Scratch, key, at);
            if (node.Storage.TryGet(node.Rows.Scratch.Written, out var value))
            {
                found.Add((key, at, value));
            }
            else if (replica.Data.Intents.TryGet(key, out var intent) && intent.Timestamp == at && !intent.IsSharedLock)
            {
                found.Add((key, at, LoggedVersions.ValueOf(intent)));
            }
        }

        return found;
    }

    private List<(Key Key, HlcTimestamp At, byte[]? Value)> StoredAfter(HlcTimestamp time, KeySpan span)
    {
        var found = new List<(Key, HlcTimestamp, byte[]?)>();
        var bounds = MvccKey.SpanBounds(span);
        using var cursor = node.Storage.OpenCursor(bounds.Start, bounds.End);
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            if (MvccKey.TimestampOf(cursor.Key) is var at && at > time)
            {
                found.Add((MvccKey.Decode(cursor.Key).Key, at, cursor.Value.ToArray()));
            }
        }

        found.AddRange(replica.Data.Intents.In(span).Where(intent => intent.Timestamp > time && !intent.IsSharedLock)
            .Select(intent => (intent.Key, intent.Timestamp, (byte[]?)LoggedVersions.ValueOf(intent))));
        return found;
    }
}
