using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Quorum recovery on this node: a range that lost its quorum permanently is replaced by a new range.
//
// Why the old range cannot continue beside the new one. The system range records the recovery, and the new range has an id of its own, so
// no message and no vote of one range ever counts in the other. A node that knows of the recovery ends its replica of the old range: the
// replica answers no request, and no other node can make it a member again. A node that does not know of it yet is cut off from the nodes
// that decided it, and from the new range. Together with other nodes that are cut off, it may still acknowledge writes. When it learns of
// the recovery, it sets these writes aside and reports them. Clients find the new range through the directory, where a range of a later era
// takes precedence over all others (SystemViewBuilder).
public sealed partial class Node
{
    /// <summary>Test builds only: a node that returns ignores that its ranges were replaced.</summary>
    public const string BugOldLivesOn = "renewing.old-lives-on";

    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(5);

    // By the lost range and the old replica. After a split that the directory never listed, a node has two replicas of one lost range.
    private readonly SortedDictionary<(RangeId Lost, RangeId Replica), UnrecoveredWrites> _unrecoveredWrites = [];
    private bool _isReporting;

    /// <summary>The parts of a span that a replica holds and no other replica on this node does.</summary>
    internal IEnumerable<KeySpan> SpansOnlyIn(RangeReplica replica, KeySpan span) => QuorumRecoveryRules.Gaps(
        span, _replicas.Values.Where(other => other != replica).Select(static other => other.Descriptor?.Span).OfType<KeySpan>());

    /// <summary>
    /// Removes retired replicas from the place of a snapshot, in the batch that installs it. A retired replica that also holds keys that
    /// may still be needed stays.
    /// </summary>
    internal void RemoveRetiredReplicas(RangeReplica arriving, RangeDescriptor descriptor)
    {
        foreach (var other in _replicas.Values.Where(other => other != arriving && other.IsRetired
            && other.Descriptor!.Span.Overlaps(descriptor.Span) && IsUnneeded(other, arriving.Id)).ToArray())
        {
            RemoveNow(other);
        }
    }

    private bool IsReplaced(RangeId range) => System.QuorumRecoveries.ContainsKey(range) && !PlantedBug.Is(BugOldLivesOn);

    // True if the keys of a retired replica are in ranges of a later era, on more than one node or about to arrive here, and if all writes
    // that only this replica has are reported.
    private bool IsUnneeded(RangeReplica replica, RangeId? arriving = null) => replica.IsRetired && AreWritesReported(replica)
        && QuorumRecoveryRules.IsUnneeded(replica.Descriptor!, System.RangesByStart.Values, range => range.Configuration.Voters.Length > 1
            || range.Id == arriving || _replicas.GetValueOrDefault(range.Id)?.Descriptor is not null);

    private bool MayOverwrite(RangeReplica old, RangeDescriptor arriving) =>
        old.IsRetired && AreWritesReported(old) && old.Descriptor!.Era < arriving.Era;

    private bool AreWritesReported(RangeReplica retired) =>
        !_unrecoveredWrites.Keys.Any(
            left => System.QuorumRecoveries.GetValueOrDefault(left.Lost)?.Span.Overlaps(retired.Descriptor!.Span) == true);

    private void RemoveIfUnneeded(RangeReplica replica)
    {
        if (IsUnneeded(replica) || IsUnneededAfterMerge(replica))
        {
            RemoveReplicaSoon(replica);
        }
    }

    // Called outside of turns, so storage shows everything that is applied.
    private void ApplyQuorumRecoveries()
    {
        if (_stopped || System.QuorumRecoveries.IsEmpty || PlantedBug.Is(BugOldLivesOn))
        {
            return;
        }

        var listed = System.RangesByStart.Values.Select(static range => range.Id).ToHashSet();
        foreach (var replica in _replicas.Values)
        {
            if (replica.Descriptor is null && IsReplaced(replica.Id))
            {
                RemoveReplicaSoon(replica);
            }
            else if (replica.IsRecoverable && !listed.Contains(replica.Id) && replica.Descriptor is { } old && IsSuperseded(old))
            {
                Enter(replica, 0, static (replica, _) => replica.MarkReplaced());
            }
        }

        var waits = false;

        // A failed replica may not have applied all of its log. It restarts from storage first.
        foreach (var replica in _replicas.Values.Where(static replica => replica.IsReplaced && !replica.HasFailed).ToArray())
        {
            if (!replica.HasAppliedLog)
            {
                waits = true;
                continue;
            }

            Enter(replica, this, static (replica, node) =>
            {
                if (!replica.IsRetired)
                {
                    node.Retire(replica);
                }

                node.CreateNewRanges(replica);
            });
            replica.IsRetired &= !replica.HasFailed;
        }

        CreateNewRanges(null);
        if (waits)
        {
            Timers.At(Clock.Mono().AddMicros(1), ApplyQuorumRecoveries);
        }
    }

    // This includes one half of a split that the directory never listed, if its keys were recovered with the rest.
    private bool IsSuperseded(RangeDescriptor range) => IsReplaced(range.Id)
        || (!PlantedBug.Is(BugOldLivesOn) && System.QuorumRecoveries.Values.Any(recovery =>
            recovery.Span.Overlaps(range.Span) && EraAt(recovery.Span.Start) > range.Era));

    // A recovered range begins at the key, unless it was merged since.
    private long? EraAt(Key key) =>
        (System.RangesByStart.GetValueOrDefault(key) ?? System.RangesByStart.Values.FirstOrDefault(range => range.Span.Contains(key)))?.Era;

    // A node reports its writes if it voted for the range and had its rows, or if it has writes that the new range lacks. It sets them
    // aside before it reports them. This may happen again after a restart, until the new range has arrived here and owns the keys.
    private void Retire(RangeReplica ended)
    {
        ended.Retire(_turn);
        var hadRows = ended.Descriptor!.Configuration.IsVoter(Id) && !ended.Core.IsLogOnly;
        foreach (var recovery in System.QuorumRecoveries.Values.Where(recovery => recovery.Span.Overlaps(ended.Descriptor!.Span)
            && !_removed.ContainsKey(recovery.New) && _replicas.GetValueOrDefault(recovery.New)?.Descriptor is null))
        {
            var left = ended.SaveUnrecoveredWrites(recovery, _turn);
            if ((left.Writes > 0 || hadRows) && !System.LeftBehind.ContainsKey((recovery.Lost, Id)))
            {
                _unrecoveredWrites[(recovery.Lost, ended.Id)] = left;
            }
        }

        ended.IsRetired = true;
        _turn.NeedsSync();
        ScheduleTurn();
    }

    // Creates the first replica of a new range: alone, with a new log, and with the data of the old replica, or with no data if there was
    // none. It leads once that is durable, above every timestamp that was served before.
    private void CreateNewRanges(RangeReplica? ended)
    {
        foreach (var recovery in System.QuorumRecoveries.Values)
        {
            // A replica that has less than it reported begins nothing. The range is then recovered again: see QuorumRecoveryJob.
            if (recovery.Source == Id && recovery.From == ended?.Id && !(ended?.Applied < recovery.Through) && !HasReplica(recovery.New)
                && System.RangesByStart.TryGetValue(recovery.Span.Start, out var descriptor) && descriptor.Id == recovery.New)
            {
                var state = new ReplicaState(descriptor, RangeReplica.InitialIndex, NodeStore.FirstTerm, descriptor.Configuration);
                var created = CreateReplica(recovery.New, state, NodeStore.FirstTerm, Id);
                created?.ProtectReads(HlcTimestamp.Later(Clock.Peek(), recovery.At));
                if (ended is not null)
                {
                    created?.ContinueFrom(ended, _turn);
                }

                ScheduleTurn();
            }
        }
    }

    private IEnumerable<SurvivingReplica> SurvivorsOf(ImmutableArray<KeySpan> spans) => _replicas.Values
        .Where(replica => replica.Descriptor is { } held && replica.IsRecoverable
            && spans.Any(span => span.Overlaps(held.Span) && !IsHeldInLaterEra(held, span)))
        .Select(replica => Ask(replica, 0, static (replica, _) => replica.AsSurvivor())).OfType<SurvivingReplica>();

    // True if another replica on this node holds these keys in a later era.
    private bool IsHeldInLaterEra(RangeDescriptor held, KeySpan span) =>
        _replicas.Values.Any(other => other.Descriptor is { } later && later.Era > held.Era && later.Span.Overlaps(span));

    private void ReportUnrecoveredWrites()
    {
        if (_isReporting || _unrecoveredWrites.Count == 0)
        {
            return;
        }

        var lost = _unrecoveredWrites.First().Key.Lost;
        var replicas = _unrecoveredWrites.Where(left => left.Key.Lost == lost).ToList();
        if (System.LeftBehind.ContainsKey((lost, Id)) || !System.QuorumRecoveries.TryGetValue(lost, out _))
        {
            replicas.ForEach(left => _unrecoveredWrites.Remove(left.Key));
        }
        else if (LeaderHint(SystemKeys.RangeId) is { IsSome: true } leader)
        {
            _isReporting = true;
            _ = ReportAsync(leader, lost, replicas.Select(static left => left.Value).Aggregate(static (all, left) => all.With(left)));
        }
    }

    private async Task ReportAsync(NodeId leader, RangeId lost, UnrecoveredWrites left)
    {
        var write = new KeyWrite(
            WriteKind.Put, SystemKeys.LeftBehind(lost, Id), left.Encode(), Precondition.None with { IfAbsent = true });
        await CallAsync(leader, SystemKeys.RangeId, SystemWrite(write), s_reportTimeout, CancellationToken.None);
        _isReporting = false;
    }

    private RangeOutcome.Scanned ReadLeftBehind(RangeOperation.ReadLeftBehind asked)
    {
        var prefix = LocalKeys.LeftBehind(asked.Lost);
        MvccKey.Encode(Scratch, asked.After, asked.AfterVersion);
        byte[] after = [.. prefix, .. Scratch.Written];
        var rows = ImmutableArray.CreateBuilder<FoundValue>();
        var bytes = 0;
        using var cursor = Storage.OpenCursor(prefix, new Key(prefix).PrefixEnd.Span);
        for (cursor.SeekAtOrAfter(after); cursor.IsValid && rows.Count < asked.RowsMax && bytes < GeoLimits.PageBytesMax; cursor.MoveNext())
        {
            bytes += cursor.Key.Length + cursor.Value.Length;
            if (!cursor.Key.SequenceEqual(after))
            {
                var (key, at) = MvccKey.Decode(cursor.Key[prefix.Length..]);
                var value = MvccValue.Decode(at, cursor.Value);
                rows.Add(new(key, at, value.IsTombstone ? null : value.Bytes));
            }
        }

        return new(rows.ToImmutable(), null, Clock.Peek(), false, NodeId.None);
    }
}
