using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Quorum recovery on this node: a range that lost its quorum permanently is replaced by a new range.
/// <para>
/// Why the old range cannot continue beside the new one. The system range records the recovery, and the new range has an id of its own, so
/// no message and no vote of one range ever counts in the other. A node that knows of the recovery ends its replica of the old range: the
/// replica answers no request, and no other node can make it a member again. A node that does not know of it yet is cut off from the nodes
/// that decided it, and from the new range. Together with other nodes that are cut off, it may still acknowledge writes. When it learns of
/// the recovery, it sets these writes aside and reports them. Clients find the new range through the directory, where a range of a later
/// era takes precedence over all others (<see cref="SystemViewBuilder"/>).
/// </para>
/// </summary>
internal sealed class QuorumRecoveries(Node node)
{
    /// <summary>Test builds only: a node that returns ignores that its ranges were replaced.</summary>
    public const string BugOldLivesOn = "renewing.old-lives-on";

    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(5);

    // By the lost range and the old replica. After a split that the directory never listed, a node has two replicas of one lost range.
    private readonly SortedDictionary<(RangeId Lost, RangeId Replica), UnrecoveredWrites> _unrecoveredWrites = [];
    private bool _isReporting;

    public bool IsReplaced(RangeId range) => node.System.QuorumRecoveries.ContainsKey(range) && !PlantedBug.Is(BugOldLivesOn);

    // This includes one half of a split that the directory never listed, if its keys were recovered with the rest.
    public bool IsSuperseded(RangeDescriptor range) => IsReplaced(range.Id)
        || (!PlantedBug.Is(BugOldLivesOn) && node.System.QuorumRecoveries.Values.Any(recovery =>
            recovery.Span.Overlaps(range.Span) && EraAt(recovery.Span.Start) > range.Era));

    // True if the keys of a retired replica are in ranges of a later era, on more than one node or about to arrive here, and if all writes
    // that only this replica has are reported.
    public bool IsUnneeded(RangeReplica replica, RangeId? arriving = null) => replica.Recovery.IsRetired && AreWritesReported(replica)
        && QuorumRecoveryRules.IsUnneeded(
        replica.Descriptor!, node.System.RangesByStart.Values, range => range.Configuration.Voters.Length > 1
            || range.Id == arriving || node.Replicas.GetValueOrDefault(range.Id)?.Descriptor is not null);

    public bool MayOverwrite(RangeReplica old, RangeDescriptor arriving) =>
        old.Recovery.IsRetired && AreWritesReported(old) && old.Descriptor!.Era < arriving.Era;

    public IEnumerable<SurvivingReplica> SurvivorsOf(ImmutableArray<KeySpan> spans) => node.Replicas.Values
        .Where(replica => replica.Descriptor is { } held && replica.Recovery.IsRecoverable
            && spans.Any(span => span.Overlaps(held.Span) && !IsHeldInLaterEra(held, span)))
        .Select(replica => node.Supervisor.Ask(replica, 0, static (replica, _) => replica.Recovery.AsSurvivor()))
        .OfType<SurvivingReplica>();

    /// <summary>
    /// Removes retired replicas from the place of a snapshot, in the batch that installs it. A retired replica that also holds keys that
    /// may still be needed stays.
    /// </summary>
    public void RemoveRetiredReplicas(RangeReplica arriving, RangeDescriptor descriptor)
    {
        foreach (var other in node.Replicas.Values.Where(other => other != arriving && other.Recovery.IsRetired
            && other.Descriptor!.Span.Overlaps(descriptor.Span) && IsUnneeded(other, arriving.Id)).ToArray())
        {
            node.Removal.RemoveNow(other);
        }
    }

    // Called outside of turns, so storage shows everything that is applied.
    public void Apply()
    {
        if (node.IsStopped || node.System.QuorumRecoveries.IsEmpty || PlantedBug.Is(BugOldLivesOn))
        {
            return;
        }

        var listed = node.System.RangesByStart.Values.Select(static range => range.Id).ToHashSet();
        foreach (var replica in node.Replicas.Values)
        {
            if (replica.Descriptor is null && IsReplaced(replica.Id))
            {
                node.Removal.RemoveSoon(replica);
            }
            else if (replica.Recovery.IsRecoverable && !listed.Contains(replica.Id) && replica.Descriptor is { } old && IsSuperseded(old))
            {
                node.Enter(replica, 0, static (replica, _) => replica.Recovery.MarkReplaced());
            }
        }

        var waits = false;

        // A failed replica may not have applied all of its log. It restarts from storage first.
        foreach (var replica in node.Replicas.Values.Where(static replica => replica.Recovery.IsReplaced && !replica.HasFailed).ToArray())
        {
            if (!replica.Recovery.HasAppliedLog)
            {
                waits = true;
                continue;
            }

            node.Enter(replica, this, static (replica, self) =>
            {
                if (!replica.Recovery.IsRetired)
                {
                    self.Retire(replica);
                }

                self.CreateNewRanges(replica);
            });
            replica.Recovery.IsRetired &= !replica.HasFailed;
        }

        CreateNewRanges(null);
        if (waits)
        {
            node.Timers.At(node.Clock.Mono().AddMicros(1), Apply);
        }
    }

    public void ReportUnrecoveredWrites()
    {
        if (_isReporting || _unrecoveredWrites.Count == 0)
        {
            return;
        }

        var lost = _unrecoveredWrites.First().Key.Lost;
        var replicas = _unrecoveredWrites.Where(left => left.Key.Lost == lost).ToList();
        if (node.System.LeftBehind.ContainsKey((lost, node.Id)) || !node.System.QuorumRecoveries.TryGetValue(lost, out _))
        {
            replicas.ForEach(left => _unrecoveredWrites.Remove(left.Key));
        }
        else if (node.LeaderHint(SystemKeys.RangeId) is { IsSome: true } leader)
        {
            _isReporting = true;
            _ = ReportAsync(leader, lost, replicas.Select(static left => left.Value).Aggregate(static (all, left) => all.With(left)));
        }
    }

    public RangeOutcome.Scanned ReadLeftBehind(RangeOperation.ReadLeftBehind asked)
    {
        var prefix = LocalKeys.LeftBehind(asked.Lost);
        MvccKey.Encode(node.Rows.Scratch, asked.After, asked.AfterVersion);
        byte[] after = [.. prefix, .. node.Rows.Scratch.Written];
        var rows = ImmutableArray.CreateBuilder<FoundValue>();
        var bytes = 0;
        using var cursor = node.Storage.OpenCursor(prefix, new Key(prefix).PrefixEnd.Span);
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

        return new(rows.ToImmutable(), null, node.Clock.Peek(), false, NodeId.None);
    }

    private bool AreWritesReported(RangeReplica retired) =>
        !_unrecoveredWrites.Keys.Any(
            left => node.System.QuorumRecoveries.GetValueOrDefault(left.Lost)?.Span.Overlaps(retired.Descriptor!.Span) == true);

    // A recovered range begins at the key, unless it was merged since.
    private long? EraAt(Key key) =>
        (node.System.RangesByStart.GetValueOrDefault(key)
            ?? node.System.RangesByStart.Values.FirstOrDefault(range => range.Span.Contains(key)))?.Era;

    // A node reports its writes if it voted for the range and had its rows, or if it has writes that the new range lacks. It sets them
    // aside before it reports them. This may happen again after a restart, until the new range has arrived here and owns the keys.
    private void Retire(RangeReplica ended)
    {
        ended.Recovery.Retire(node.Turn);
        var hadRows = ended.Descriptor!.Configuration.IsVoter(node.Id) && !ended.Core.IsLogOnly;
        foreach (var recovery in node.System.QuorumRecoveries.Values.Where(recovery => recovery.Span.Overlaps(ended.Descriptor!.Span)
            && !node.Removal.IsRemoved(recovery.New) && node.Replicas.GetValueOrDefault(recovery.New)?.Descriptor is null))
        {
            var left = ended.Recovery.SaveUnrecoveredWrites(recovery, node.Turn);
            if ((left.Writes > 0 || hadRows) && !node.System.LeftBehind.ContainsKey((recovery.Lost, node.Id)))
            {
                _unrecoveredWrites[(recovery.Lost, ended.Id)] = left;
            }
        }

        ended.Recovery.IsRetired = true;
        node.Turn.NeedsSync();
        node.ScheduleTurn();
    }

    // Creates the first replica of a new range: alone, with a new log, and with the data of the old replica, or with no data if there was
    // none. It leads once that is durable, above every timestamp that was served before.
    private void CreateNewRanges(RangeReplica? ended)
    {
        foreach (var recovery in node.System.QuorumRecoveries.Values)
        {
            // A replica that has less than it reported begins nothing. The range is then recovered again: see QuorumRecoveryJob.
            if (recovery.Source == node.Id && recovery.From == ended?.Id && !(ended?.Applied < recovery.Through)
                && !node.Removal.HasOrHad(recovery.New)
                && node.System.RangesByStart.TryGetValue(recovery.Span.Start, out var descriptor) && descriptor.Id == recovery.New)
            {
                var state = new ReplicaState(descriptor, RangeReplica.InitialIndex, NodeStore.FirstTerm, descriptor.Configuration);
                var created = node.Creation.Create(recovery.New, state, NodeStore.FirstTerm, node.Id);
                created?.Data.Reads.RaiseLowWater(HlcTimestamp.Later(node.Clock.Peek(), recovery.At));
                if (ended is not null)
                {
                    created?.Content.Inherit(ended, node.Turn);
                }

                node.ScheduleTurn();
            }
        }
    }

    // True if another replica on this node holds these keys in a later era.
    private bool IsHeldInLaterEra(RangeDescriptor held, KeySpan span) =>
        node.Replicas.Values.Any(other => other.Descriptor is { } later && later.Era > held.Era && later.Span.Overlaps(span));

    private async Task ReportAsync(NodeId leader, RangeId lost, UnrecoveredWrites left)
    {
        var write = new KeyWrite(
            WriteKind.Put, SystemKeys.LeftBehind(lost, node.Id), left.Encode(), Precondition.None with { IfAbsent = true });
        await node.CallAsync(leader, SystemKeys.RangeId, node.SystemRange.CreateWrite(write), s_reportTimeout, CancellationToken.None);
        _isReporting = false;
    }
}
