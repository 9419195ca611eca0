using OrleansGeo.Consensus;
using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

// The members and the leader of the range: lease transfers, and the steps with which a leader brings its range to its required placement.
// RangePlanner decides which step is next, and RangeRebalancer decides when it runs.
internal sealed partial class RangeReplica
{
    // Ahead of the applied index while a declaration is in flight.
    private LogIndex _declared;

    /// <summary>The result when this leader last compared its range with the required placement; null before the first time.</summary>
    public PlacementCheckResult? LastPlacementCheck { get; set; }

    /// <summary>The applied index and the number of requests when the load was last measured; null before the first time.</summary>
    public (LogIndex Applied, long Requests)? WeighedAt { get; set; }

    /// <summary>The requests that this replica received as a leader.</summary>
    public long Requests => _load.Requests;

    // Voters that are to be removed do not get the lease.
    private ImmutableArray<NodeId> Unwanted => LastPlacementCheck?.Unwanted ?? [];

    /// <summary>True when a voter that stays could lead the range as soon as it has caught up.</summary>
    public bool CanBeHandedOver()
    {
        foreach (var voter in Descriptor?.Configuration.Voters ?? [])
        {
            if (voter != _node.Id && CouldLead(Descriptor!, voter))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Hands the lease to a better region than this node's, for example after that region has returned. It goes to the live voter in the
    /// best region that has the whole log. A node that drains or leaves hands it to the best voter there is.
    /// </summary>
    public void HandOver()
    {
        var descriptor = Descriptor!;
        if (descriptor.Configuration.IsJoint || _core.IsTransferring)
        {
            return;
        }

        var best = NodeId.None;
        var isLeaving = _node.StatusOf(_node.Id) != NodeStatus.Live;
        var bestRank = (isLeaving ? int.MaxValue : LeaseRanking.RegionRank(_node, descriptor, _node.Id), long.MinValue);
        foreach (var peer in _core.Progress(_node.Clock.Mono()))
        {
            var rank = (LeaseRanking.RegionRank(_node, descriptor, peer.Peer), _node.Liveness.RttMicros(peer.Peer));
            if (rank.CompareTo(bestRank) < 0 && CouldLead(descriptor, peer.Peer) && peer.Fortified && peer.Match >= _core.CommitIndex)
            {
                (best, bestRank) = (peer.Peer, rank);
            }
        }

        if (best.IsSome)
        {
            _core.TransferLeadership(best, _node.Clock.Mono());
            _node.MarkDirty(this);
        }
    }

    private bool CouldLead(RangeDescriptor descriptor, NodeId voter) =>
        descriptor.Configuration.Voters.Contains(voter) && !descriptor.Configuration.IsWitness(voter)
        && _node.StatusOf(voter) == NodeStatus.Live && !Unwanted.Contains(voter);

    private void HandleTransfer(Caller caller, RangeOperation.TransferLeader transfer)
    {
        if (MustGoElsewhere(caller, transfer))
        {
            return;
        }

        var configuration = Descriptor!.Configuration;
        if (transfer.To == _node.Id)
        {
            _node.Reply(caller, Describe());
        }
        else if (!configuration.Voters.Contains(transfer.To) || configuration.IsWitness(transfer.To))
        {
            _node.Reply(caller, new RangeOutcome.Unsuitable($"{transfer.To} is not a voter of the range that can lead"));
        }
        else if (_core.TransferLeadership(transfer.To, _node.Clock.Mono()) == ProposeOutcome.Accepted)
        {
            _node.MarkDirty(this);
            _node.Reply(caller, Describe());
        }
        else
        {
            _node.Reply(caller, RangeOutcome.Unsuitable.CreateTemporary("the leader or the members of the range are changing"));
        }
    }

    /// <summary>The state of the range as its leader knows it.</summary>
    public RangeSituation Situation()
    {
        var (descriptor, now) = (Descriptor!, _node.Clock.Mono());
        var situation = descriptor.ToSituation(_core.Leader);
        ImmutableArray<NodeId> ready = [.. descriptor.Configuration.Members().Where(member => _core.IsReadyToVote(member, now))];
        return situation with { Ready = ready, Heirs = ready.RemoveAll(member => !CouldLead(descriptor, member)) };
    }

    /// <summary>Starts a step. False if it is refused now; it is then planned again.</summary>
    public bool Take(RangeStep step)
    {
        var now = _node.Clock.Mono();
        var outcome = step switch
        {
            RangeStep.Change { Target: var target } => _core.ProposeConfiguration(
                new(target.Voters, [], target.NonVoters, target.Witnesses), now),
            RangeStep.Declare declare when _applied >= _declared => _core.Propose(
                RangeCommand.Declare(declare), now, out _declared),
            RangeStep.HandOver { Heirs: var heirs } => _core.TransferLeadership(
                heirs.MinBy(heir => (LeaseRanking.RegionRank(_node, Descriptor!, heir), _node.Liveness.RttMicros(heir), heir)), now),
            _ => ProposeOutcome.Busy,
        };
        _node.MarkDirty(this);
        return outcome == ProposeOutcome.Accepted;
    }

    private void HandleReconfigure(Caller caller, RangeOperation.Reconfigure change)
    {
        if (MustGoElsewhere(caller, change))
        {
            return;
        }

        if (change.Generation != Descriptor!.Generation)
        {
            _node.Reply(caller, new RangeOutcome.Moved([Descriptor]));
            return;
        }

        // A split holds the latches of the range until it is applied. If this change is applied first, the split has no effect: see
        // ApplySplit.
        var outcome = _core.ProposeConfiguration(change.Target, _node.Clock.Mono());
        _node.MarkDirty(this);
        _node.Reply(
            caller, outcome == ProposeOutcome.Accepted ? Describe() : new RangeOutcome.Unsuitable($"members cannot change now: {outcome}"));
    }
}
