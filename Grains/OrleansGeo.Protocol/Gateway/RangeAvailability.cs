using OrleansGeo.Consensus;
using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>
/// Explains why a range does not answer, as far as this node knows. A node counts as lost if it is not live now, and this node has run for
/// long enough to have heard it, since its start and since a pause of its process.
/// <para>
/// When a majority of the voters is lost, there are two possible causes, which look alike from here: the voters are down, or this node is
/// cut off. This node reports <c>quorum-unavailable</c> when it hears a majority of the cluster, or when enough of the lost voters are in
/// regions from which it hears another node. Otherwise it only knows that it reaches no such node, and reports <c>region-unavailable</c>.
/// </para>
/// </summary>
internal sealed class RangeAvailability(IGatewayHost host)
{
    private readonly long _started = host.Time.GetTimestamp();

    /// <summary>True when the node is not live, and would have been heard by now if it were.</summary>
    public bool IsLost(NodeId node) =>
        !host.MayBeLive(node)
        && (host.LastHeardMicros(node) is not null || host.Time.GetElapsedTime(_started) > 2 * host.SupportDuration);

    /// <summary>True when the node has been lost for so long that any node that can take over from it has done so.</summary>
    public bool IsLongLost(NodeId node) =>
        IsLost(node) && !(host.LastHeardMicros(node) is { } micros && micros < 3 * host.SupportDuration.TotalMicroseconds);

    /// <summary>True when more than half of all nodes are live, so that this node is not the one that is cut off.</summary>
    public bool HearsMajorityOfCluster() => host.System.Nodes.Keys.Count(host.MayBeLive) > host.System.Nodes.Count / 2;

    /// <summary>Returns the error that applies to the range now; null when the range may have a leaseholder that can be reached.</summary>
    public GeoError? KnownLoss(RangeDescriptor range) => LossOf(range.Configuration) switch
    {
        RangeLoss.None => null,
        RangeLoss.NoQuorum => NoQuorum(range),
        _ => Unreachable(range, "a majority of its voters"),
    };

    /// <summary>Does the same for the range with an id; null also if the catalog does not have it.</summary>
    public GeoError? KnownLoss(RangeId id) =>
        host.System.RangesByStart.Values.FirstOrDefault(range => range.Id == id) is { } known ? KnownLoss(known) : null;

    /// <summary>Returns the same as <see cref="KnownLoss(RangeDescriptor)"/>, but without a message.</summary>
    public RangeLoss LossOf(Configuration configuration)
    {
        var (lost, dead) = Count(configuration.Voters);
        var blocked = IsBlocked(configuration.Voters, lost);
        var isCertain = IsBlocked(configuration.Voters, dead);
        if (configuration.IsJoint)
        {
            var (lostOutgoing, deadOutgoing) = Count(configuration.OutgoingVoters);
            blocked |= IsBlocked(configuration.OutgoingVoters, lostOutgoing);
            isCertain |= IsBlocked(configuration.OutgoingVoters, deadOutgoing);
        }

        return !blocked ? RangeLoss.None : isCertain || HearsMajorityOfCluster() ? RangeLoss.NoQuorum : RangeLoss.Unreachable;
    }

    /// <summary>Returns the goal of a range, or the higher one that its table has been given and that it has not yet reached.</summary>
    public SurvivalGoal GoalOf(RangeDescriptor range) =>
        range.Goal != SurvivalGoal.Region && PlacementCheck.NeedsOf(host.System, range) is { Goal: SurvivalGoal.Region }
            ? SurvivalGoal.Region
            : range.Goal;

    /// <summary>Returns why the range does not meet its survival goal now; null when it does.</summary>
    public string? Shortfall(RangeDescriptor range) => Shortfall(range, GoalOf(range));

    /// <summary>Returns why the range does not meet a goal now; null when it does.</summary>
    public string? Shortfall(RangeDescriptor range, SurvivalGoal goal) => Shortfall(range, goal, voters => FitPlaces(range.Id, voters));

    /// <summary>Returns why the range does not meet the goal that it has reached before, counting every voter whose node is live.</summary>
    public string? ShortfallOfLiveNodes(RangeDescriptor range) => Shortfall(range, range.Goal, Places);

    /// <summary>Describes a range that has lost its quorum, for users.</summary>
    public LostRange Lost(RangeDescriptor range, string table) => new(
        table, range.Id.Value, [.. Names(range, lostOnly: false).Split(',')], [.. Names(range, lostOnly: true).Split(',')]);

    /// <summary>The error for a range that is known to have no quorum.</summary>
    public GeoError NoQuorum(RangeDescriptor range) => new(
        GeoErrorKind.QuorumUnavailable,
        "quorum-unavailable",
        $"{host.System.Describe(range)} has no quorum: {Names(range, lostOnly: true)} of its voters "
        + $"{Names(range, lostOnly: false)} do not answer",
        RetryAfterMs: 1000,
        Facts: Facts(range));

    /// <summary>The error when this node reaches no node that could serve the range.</summary>
    public GeoError Unreachable(RangeDescriptor range, string target) => new(
        GeoErrorKind.RegionUnavailable,
        "region-unavailable",
        $"node {host.Self.Name} in {host.Self.Region} cannot reach {target} of {host.System.Describe(range)}",
        RetryAfterMs: 1000,
        Facts: Facts(range));

    internal List<VoterPlace> Places(ImmutableArray<NodeId> voters)
    {
        var places = new List<VoterPlace>(voters.Length);
        foreach (var voter in voters)
        {
            var node = host.System.Nodes.GetValueOrDefault(voter);
            places.Add(new(voter, node?.Region ?? "?", node?.Zone ?? "?", host.IsLive(voter)));
        }

        return places;
    }

    /// <summary>Like <see cref="Places"/>, but only voters that could acknowledge a write now count as live.</summary>
    internal List<VoterPlace> FitPlaces(RangeId range, ImmutableArray<NodeId> voters) =>
        Places(voters).ConvertAll(place => place with { Live = host.IsFit(range, place.Node) });

    /// <summary>Identifies which voters of a range are not fit. Ranges with the same voters and the same result survive the same.</summary>
    internal long UnfitVoters(RangeDescriptor range)
    {
        long unfit = 0;
        foreach (var voter in range.Configuration.Voters)
        {
            unfit = (unfit << 1) | (host.IsFit(range.Id, voter) ? 0L : 1L);
        }

        foreach (var voter in range.Configuration.OutgoingVoters)
        {
            unfit = (unfit << 1) | (host.IsFit(range.Id, voter) ? 0L : 1L);
        }

        return unfit;
    }

    private static string? Shortfall(RangeDescriptor range, SurvivalGoal goal, Func<ImmutableArray<NodeId>, List<VoterPlace>> places)
    {
        var shortfall = GoalCheck.Evaluate(places(range.Configuration.Voters), goal);
        shortfall ??= range.Configuration.IsJoint ? GoalCheck.Evaluate(places(range.Configuration.OutgoingVoters), goal) : null;
        return shortfall ?? (range.IsWitnessLogTruncated && goal == SurvivalGoal.Region ? RangePlanner.WitnessLogTruncated : null);
    }

    private (int Lost, int Dead) Count(ImmutableArray<NodeId> voters)
    {
        var (lost, dead) = (0, 0);
        foreach (var voter in voters)
        {
            if (voter != host.Self.Id && IsLost(voter))
            {
                lost++;
                dead += HearsRegionOf(voter) ? 1 : 0;
            }
        }

        return (lost, dead);
    }

    private static bool IsBlocked(ImmutableArray<NodeId> voters, int gone) => voters.Length - gone < (voters.Length / 2) + 1;

    private bool HearsRegionOf(NodeId lost)
    {
        if (!host.System.Nodes.TryGetValue(lost, out var record))
        {
            return false;
        }

        foreach (var (id, node) in host.System.Nodes)
        {
            if (string.Equals(node.Region, record.Region, StringComparison.Ordinal) && host.MayBeLive(id))
            {
                return true;
            }
        }

        return false;
    }

    private ImmutableSortedDictionary<string, string> Facts(RangeDescriptor range)
    {
        var regions = range.Configuration.Voters.Where(IsLost).Select(voter => host.System.Nodes.GetValueOrDefault(voter)?.Region)
            .OfType<string>().Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        var left = range.Configuration.Members()
            .Where(member => !range.Configuration.IsWitness(member) && (member == host.Self.Id || !IsLost(member)));
        return host.System.FactsOf(range)
            .Add("replicasLeft", string.Join(",", left.Select(host.System.NameOf)))
            .Add("nodes", Names(range, lostOnly: true))
            .Add("regions", string.Join(",", regions))
            .Add("voters", Names(range, lostOnly: false));
    }

    private string Names(RangeDescriptor range, bool lostOnly)
    {
        var names = new List<string>();
        foreach (var voter in range.Configuration.Voters)
        {
            if (!lostOnly || (voter != host.Self.Id && IsLost(voter)))
            {
                names.Add(host.System.NameOf(voter));
            }
        }

        return names.Count == 0 ? "none" : string.Join(",", names);
    }
}

/// <summary>The known loss of voters of a range.</summary>
internal enum RangeLoss
{
    /// <summary>Enough voters are left, or no loss is known.</summary>
    None,

    /// <summary>The range has no quorum.</summary>
    NoQuorum,

    /// <summary>This node cannot reach a majority of the voters; other nodes may.</summary>
    Unreachable,
}
