using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

/// <summary>
/// Moves the ranges that this node leads to where they should be. <see cref="RangePlanner"/> derives the next step from the range's own
/// log, so the next leader can continue. This class decides when steps run, and for how many ranges at once.
/// <para>
/// A range is compared with its requirements when the range, its database or its table has changed, or when the cluster has: its nodes,
/// their status or their distances. Otherwise the range is settled, and checking it costs next to nothing. Ranges that would not survive
/// the failures that they should survive come first.
/// </para>
/// </summary>
internal sealed class RangeRebalancer(Node node)
{
    /// <summary>Test builds only: ranges move although their operation is paused.</summary>
    public const string BugNeverPauses = "operations.never-pauses";

    /// <summary>Test builds only: replicas stay on a node that lacks space.</summary>
    public const string BugKeepsFullNodes = "placing.keeps-full-nodes";

    private const int PlansPerPass = 400;
    private const long StepMicros = 50_000;

    // Counts of replicas only decide between equally good nodes, so they may be this old.
    private const long CountsMicros = 10_000_000;

    private readonly RegionDistances _distances = new(node);
    private readonly RangeAvailability _availability = new(node);
    private readonly DecommissionedNodeCleanup _nodeCleanup = new(node);
    private readonly ReplacedNodes _replacedNodes = new(node);
    private readonly LeaseRebalancer _leases = new(node);

    // Moves for balance, load or space that were started. No other node knows of them: a later leader would undo half a move.
    private readonly Dictionary<RangeId, ReplicaMove> _moves = [];
    private readonly SortedDictionary<RangeId, MonoTime> _inProgress = [];
    private readonly SortedDictionary<(int Urgency, long Turn), RangeId> _waiting = [];
    private readonly HashSet<RangeId> _isWaiting = [];
    private readonly HashSet<(string Database, string? Table)> _paused = [];
    private ImmutableArray<PlacementNode> _nodes = [];
    private SystemView _seen = SystemView.Empty;
    private object? _counted;
    private RangeReplica[] _checking = [];
    private int _checked;
    private long _distancesSeen;
    private long _clusterVersion;
    private long _turn;
    private MonoTime _countedAt = MonoTime.Never;
    private bool _isArmed;
    private bool _isUneven;

    /// <summary>The status of all nodes.</summary>
    public NodeStatusTracker NodeStatuses { get; } = new(node);

    /// <summary>Checks the state of the cluster. If it has changed, checks all ranges, a part of them in each pass.</summary>
    public void Run()
    {
        NodeStatuses.Run();
        _replacedNodes.Run();
        _nodeCleanup.Run();
        _leases.Run(_nodes);
        _distances.From(node.Self.Region);
        if (HasClusterChanged())
        {
            _checking = [.. node.Replicas.Values.Where(static replica => replica.Leads)];
            _checked = 0;
        }

        for (var plans = 0; plans < PlansPerPass && _checked < _checking.Length; _checked++)
        {
            plans += node.Supervisor.Ask(_checking[_checked], this, static (replica, rebalancer) => rebalancer.Check(replica)) ? 1 : 0;
        }
    }

    /// <summary>Compares a range with its requirements, and queues it if there is a step to take. True if that took some work.</summary>
    public bool Check(RangeReplica replica)
    {
        if (!Leads(replica) || _inProgress.ContainsKey(replica.Id) || (IsUnchanged(replica) && !StartsMove(replica)))
        {
            return false;
        }

        if (Plan(replica) is null)
        {
            _moves.Remove(replica.Id);
        }
        else if (_isWaiting.Add(replica.Id))
        {
            _waiting.Add((Urgency(replica), _turn++), replica.Id);
            Begin();
        }

        return true;
    }

    /// <summary>
    /// True if another node could lead a range as well as this one, so that the load of its halves can be divided. Its main user would keep
    /// both.
    /// </summary>
    public bool CanShareLoad(RangeReplica replica) => replica.Placement.Users?.Main != node.Id && !_leases.HeirsOf(replica).IsEmpty;

    /// <summary>True if a node of this region has no replica of a range, and could get one.</summary>
    public bool HasSpareNodes(RangeReplica replica) =>
        _nodes.Any(one => one.TakesNew && one.Region == node.Self.Region && !replica.Descriptor!.Configuration.IsMember(one.Id));

    /// <summary>The next step of a range that is led here; null if there is none.</summary>
    private RangeStep? Plan(RangeReplica replica)
    {
        var (situation, needs) = (replica.Placement.Situation(), NeedsOf(replica.Descriptor!));
        var result = PlacementCheck.Place(situation, replica.Id == SystemKeys.RangeId, needs, _nodes, _distances.From,
            _moves.GetValueOrDefault(replica.Id));

        // A table that is being dropped has no requirements. If the requirements cannot be met, the range stays as it is.
        var placed = result as PlacementResult.Placed;
        var step = placed is null ? null : RangePlanner.Next(situation, placed);
        replica.Placement.LastCheck = new(
            _clusterVersion,
            replica.Descriptor!.Generation,
            needs,
            result is null || (step is null && placed is { Missing: null }),
            step is null,
            placed is null ? [] : situation.Replicas.Voters.RemoveAll(placed.Voters.Contains));
        return step;
    }

    // Changes a few ranges at once; the system range does not wait for others. A range that makes no progress makes room for others, and is
    // checked again in a later pass.
    private void Begin()
    {
        while (_waiting.Count > 0 && _waiting.First() is var (turn, range)
            && (_inProgress.Count < node.Options.RangeChangesMax || range == SystemKeys.RangeId))
        {
            _waiting.Remove(turn);
            _isWaiting.Remove(range);
            _inProgress[range] = node.Clock.Mono().AddMicros(node.Options.RangePatienceMicros);
            TakeStepsAfter(0);
        }
    }

    private void TakeStepsAfter(long micros)
    {
        if (!_isArmed)
        {
            _isArmed = true;
            node.Timers.At(node.Clock.Mono().AddMicros(micros), TakeSteps);
        }
    }

    private void TakeSteps()
    {
        _isArmed = false;
        var now = node.Clock.Mono();
        foreach (var (range, until) in _inProgress.ToArray())
        {
            if (!node.Replicas.TryGetValue(range, out var replica) || now > until
                || !node.Supervisor.Ask(replica, this, static (replica, rebalancer) => rebalancer.TakeStep(replica)))
            {
                _inProgress.Remove(range);
                _moves.Remove(range);
            }
        }

        Begin();
        if (_inProgress.Count > 0)
        {
            TakeStepsAfter(StepMicros);
        }
    }

    // False if the range needs no step of this node.
    private bool TakeStep(RangeReplica replica)
    {
        if (!Leads(replica) || Plan(replica) is not { } step)
        {
            return false;
        }

        if (replica.Placement.Take(step) && step is RangeStep.Change { Target: var target })
        {
            Count(target, replica.Descriptor!);
        }

        return true;
    }

    // Counts planned replicas at once: many ranges choose nodes before the directory shows the first change.
    private void Count(ReplicaSet target, RangeDescriptor range) =>
        _nodes = [.. _nodes.Select(one => target.Has(one.Id) && !range.Configuration.IsMember(one.Id)
            ? one with { Replicas = one.Replicas + 1 } : one)];

    private bool StartsMove(RangeReplica replica)
    {
        if (!(_isUneven || node.Space.IsAnyLow || _leases.Moves.Count > 0) || _moves.Count >= node.Options.RangeChangesMax
            || replica.Id == SystemKeys.RangeId || replica.Placement.LastCheck is not { Conforms: true })
        {
            return false;
        }

        var replicas = replica.Descriptor!.ToSituation(node.Id).Replicas;
        if ((MoveForSpace(replicas) ?? MoveForLoad(replica.Id, replicas) ?? MoveForBalance(replica.Id, replicas)) is not { } move)
        {
            return false;
        }

        _moves[replica.Id] = move;
        return true;
    }

    private ReplicaMove? MoveForSpace(ReplicaSet replicas) => PlantedBug.Is(BugKeepsFullNodes) ? null : _nodes
        .Where(one => replicas.Has(one.Id) && node.IsLive(one.Id) && node.Liveness.IsLowOnSpace(one.Id))
        .Select(one => ReplicaBalance.MoveFrom(one, replicas, _nodes)).FirstOrDefault(static move => move is not null);

    // The members may have changed since the move was chosen.
    private ReplicaMove? MoveForLoad(RangeId range, ReplicaSet replicas) =>
        _leases.Moves.Remove(range, out var move) && replicas.Has(move.From) && !replicas.Has(move.To) ? move : null;

    // A busy replica would leave an overloaded node again.
    private ReplicaMove? MoveForBalance(RangeId range, ReplicaSet replicas) =>
        ReplicaBalance.MoveOf(range, replicas, _nodes) is { } move && !node.Space.WasLow(move.To) && !_leases.IsNearOverload(move.To)
            ? move
            : null;

    private static bool Leads(RangeReplica replica) =>
        replica is { Stopped: false, Descriptor: not null, MergeState.IsFrozen: false } && replica.MayServe();

    private bool IsUnchanged(RangeReplica replica) => replica is { Placement.LastCheck: { IsSettled: true } last, Descriptor: { } range }
        && last.IsCurrent(_clusterVersion, range.Generation, NeedsOf(range));

    // While an operation is paused its ranges have no requirements, unless a range would not survive the failures that it should survive.
    private RangeNeeds? NeedsOf(RangeDescriptor range) => IsPaused(range) ? null : PlacementCheck.NeedsOf(node.System, range);

    private bool IsPaused(RangeDescriptor range) =>
        _paused.Count > 0 && !range.Configuration.IsJoint && node.System.TableOf(range.PartitionId)?.Info is { } table
        && (_paused.Contains((table.Database, null)) || _paused.Contains((table.Database, table.Spec.Name)))
        && _availability.ShortfallOfLiveNodes(range) is null && !PlantedBug.Is(BugNeverPauses);

    private int Urgency(RangeReplica replica) =>
        replica.Id == SystemKeys.RangeId ? 0
        : _availability.Shortfall(replica.Descriptor!, replica.Descriptor!.Goal) is not null ? 1
        : _moves.ContainsKey(replica.Id) ? 3
        : 2;

    private bool HasClusterChanged()
    {
        var (before, view) = (_seen, node.System);
        _seen = view;
        var now = node.Clock.Mono();
        var hasChanged = _distancesSeen != _distances.Version || !ReferenceEquals(before.Nodes, view.Nodes)
            || !ReferenceEquals(before.NodeLifecycles, view.NodeLifecycles) || _nodes.Any(one => one.Status != NodeStatuses.Of(one.Id));
        if (hasChanged || (!ReferenceEquals(_counted, view.RangesByStart) && now.MicrosSince(_countedAt) > CountsMicros))
        {
            _nodes = PlacementNodes.Of(view, NodeStatuses.Of);
            (_counted, _countedAt) = (view.RangesByStart, now);
            _isUneven = ReplicaBalance.IsUneven(_nodes);
        }

        if (!ReferenceEquals(before.Operations, view.Operations))
        {
            _paused.Clear();
            _paused.UnionWith(view.Operations.Values.Where(static one => one is { State: OperationState.Paused, MovesData: true })
                .Select(static operation => (operation.Database, operation.Table)));
        }

        _distancesSeen = _distances.Version;
        _clusterVersion += hasChanged ? 1 : 0;
        return hasChanged || !ReferenceEquals(before.Tables, view.Tables) || !ReferenceEquals(before.Databases, view.Databases)
            || !ReferenceEquals(before.Operations, view.Operations);
    }
}
