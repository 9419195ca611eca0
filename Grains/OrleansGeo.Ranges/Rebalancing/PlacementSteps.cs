using OrleansGeo.Consensus;
using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

/// <summary>
/// The members and the leader of the range: lease transfers, and the steps with which a leader brings its range to its required placement.
/// RangePlanner decides which step is next, and RangeRebalancer decides when it runs.
/// </summary>
internal sealed class PlacementSteps(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a leader lowers the goal of its range by a copy of the system data that may be outdated.</summary>
    public const string BugLowersByOldView = "placing.lowers-by-old-view";

    private const long FreshMicros = 500_000;

    // Ahead of the applied index while a declaration is in flight.
    private LogIndex _declared;
    private MonoTime _viewFreshUntil = MonoTime.Never;
    private bool _isRefreshing;

    /// <summary>The result when this leader last compared its range with the required placement; null before the first time.</summary>
    public PlacementCheckResult? LastCheck { get; set; }

    /// <summary>The sums of the load when it was last weighed; null before the first time.</summary>
    public LoadSums? WeighedAt { get; set; }

    /// <summary>The nodes whose transactions have called this leader; null before the first call.</summary>
    public RangeUsers? Users { get; private set; }

    // Voters that are to be removed do not get the lease.
    private ImmutableArray<NodeId> Unwanted => LastCheck?.Unwanted ?? [];

    /// <summary>True when a voter that stays could lead the range as soon as it has caught up.</summary>
    public bool CanBeHandedOver() =>
        replica.Descriptor is { } range && range.Configuration.Voters.Any(voter => voter != node.Id && CouldLead(range, voter));

    /// <summary>
    /// Hands the lease to a better region than this node's, for example after that region has returned. It goes to the live voter in the
    /// best region that has the whole log. A node that drains or leaves hands it to the best voter there is.
    /// </summary>
    public void HandOver()
    {
        var descriptor = replica.Descriptor!;
        if (descriptor.Configuration.IsJoint || replica.Core.IsTransferring)
        {
            return;
        }

        var best = NodeId.None;
        var isLeaving = node.StatusOf(node.Id) != NodeStatus.Live;
        var bestRank = (isLeaving ? int.MaxValue : LeaseRanking.RegionRank(node, descriptor, node.Id), long.MinValue);
        foreach (var peer in replica.Core.Progress(node.Clock.Mono()))
        {
            var rank = (LeaseRanking.RegionRank(node, descriptor, peer.Peer), node.Liveness.RttMicros(peer.Peer));
            if (rank.CompareTo(bestRank) < 0 && CouldLead(descriptor, peer.Peer) && peer.Fortified
                && peer.Match >= replica.Core.CommitIndex)
            {
                (best, bestRank) = (peer.Peer, rank);
            }
        }

        if (best.IsSome)
        {
            replica.Core.TransferLeadership(best, node.Clock.Mono());
            node.Turns.MarkDirty(replica);
        }
    }

    /// <summary>The state of the range as its leader knows it.</summary>
    public RangeSituation Situation()
    {
        var (descriptor, now) = (replica.Descriptor!, node.Clock.Mono());
        var situation = descriptor.ToSituation(replica.Core.Leader);
        ImmutableArray<NodeId> ready = [.. descriptor.Configuration.Members().Where(member => replica.Core.IsReadyToVote(member, now))];
        return situation with { Ready = ready, Heirs = ready.RemoveAll(member => !CouldLead(descriptor, member)) };
    }

    /// <summary>Starts a step. False if it is refused now; it is then planned again.</summary>
    public bool Take(RangeStep step)
    {
        var now = node.Clock.Mono();
        if (step is RangeStep.Declare { Goal: var goal } && goal < replica.Descriptor!.Goal && !MayLowerGoal(now))
        {
            return false;
        }

        var outcome = step switch
        {
            RangeStep.Change { Target: var target } => replica.Core.ProposeConfiguration(
                new(target.Voters, [], target.NonVoters, target.Witnesses), now),
            RangeStep.Declare declare when replica.Applied >= _declared => replica.Core.Propose(
                RangeCommand.Declare(declare), now, out _declared),
            RangeStep.HandOver { Heirs: var heirs } => replica.Core.TransferLeadership(
                heirs.MinBy(heir => (LeaseRanking.RegionRank(node, replica.Descriptor!, heir), node.Liveness.RttMicros(heir), heir)), now),
            _ => ProposeOutcome.Busy,
        };
        node.Turns.MarkDirty(replica);
        return outcome == ProposeOutcome.Accepted;
    }

    public void CountUser(Caller caller, RangeOperation operation)
    {
        var user = operation switch
        {
            RangeOperation.LockRows rows => rows.Owner.Node,
            RangeOperation.WriteIntents intents when caller.Holding is not null => intents.Transaction.Coordinator,
            RangeOperation.CommitPipeline pipeline => pipeline.Commits[0].Transaction.Coordinator,
            _ => NodeId.None,
        };
        if (user.IsSome)
        {
            (Users ??= new()).Count(user);
        }
    }

    public void HandleTransfer(Caller caller, RangeOperation.TransferLeader transfer)
    {
        if (replica.Requests.MustGoElsewhere(caller, transfer))
        {
            return;
        }

        var configuration = replica.Descriptor!.Configuration;
        if (transfer.To == node.Id)
        {
            node.Reply(caller, replica.Describe());
        }
        else if (!configuration.Voters.Contains(transfer.To) || configuration.IsWitness(transfer.To))
        {
            node.Reply(caller, new RangeOutcome.Unsuitable($"{transfer.To} is not a voter of the range that can lead"));
        }
        else if (LacksSpace(transfer.To) && !LacksSpace(node.Id))
        {
            // It may be ignoring log entries, and it would hand the lease on at once.
            node.Reply(caller, new RangeOutcome.Unsuitable($"{node.System.NameOf(transfer.To)} is low on disk space; choose another node"));
        }
        else if (replica.Core.TransferLeadership(transfer.To, node.Clock.Mono()) is not ProposeOutcome.Accepted and var refusal)
        {
            node.Reply(caller, RangeOutcome.Unsuitable.CreateTemporary(refusal == ProposeOutcome.NotCaughtUp
                ? $"{node.System.NameOf(transfer.To)} does not answer or has not caught up with the range"
                : "the leader of the range is changing"));
        }
        else
        {
            node.Turns.MarkDirty(replica);
            node.Reply(caller, replica.Describe());
        }
    }

    public void HandleReconfigure(Caller caller, RangeOperation.Reconfigure change)
    {
        if (replica.Requests.MustGoElsewhere(caller, change))
        {
            return;
        }

        if (change.Generation != replica.Descriptor!.Generation)
        {
            node.Reply(caller, new RangeOutcome.Moved([replica.Descriptor]));
            return;
        }

        // A split holds the latches of the range until it is applied. If this change is applied first, the split has no effect: see
        // RangeSplits.Apply.
        var outcome = replica.Core.ProposeConfiguration(change.Target, node.Clock.Mono());
        node.Turns.MarkDirty(replica);
        node.Reply(
            caller, outcome == ProposeOutcome.Accepted
                ? replica.Describe()
                : new RangeOutcome.Unsuitable($"members cannot change now: {outcome}"));
    }

    // This node may have missed that an operator has raised the goal. The leader of the system range misses nothing.
    private bool MayLowerGoal(MonoTime now)
    {
        if (replica.Id == SystemKeys.RangeId || now < _viewFreshUntil || PlantedBug.Is(BugLowersByOldView))
        {
            return true;
        }

        if (!_isRefreshing && node.Gateway is { } gateway)
        {
            _isRefreshing = true;
            _ = RefreshViewAsync(gateway);
        }

        return false;
    }

    private async Task RefreshViewAsync(INodeGateway gateway)
    {
        if (await gateway.RefreshSystemAsync())
        {
            _viewFreshUntil = node.Clock.Mono().AddMicros(FreshMicros);
        }

        _isRefreshing = false;
    }

    // The system range has a reserve of space.
    private bool LacksSpace(NodeId voter) => replica.Id != SystemKeys.RangeId && node.IsLive(voter) && node.Liveness.IsLowOnSpace(voter);

    private bool CouldLead(RangeDescriptor descriptor, NodeId voter) =>
        descriptor.Configuration.Voters.Contains(voter) && !descriptor.Configuration.IsWitness(voter)
        && node.StatusOf(voter) == NodeStatus.Live && !Unwanted.Contains(voter);
}
