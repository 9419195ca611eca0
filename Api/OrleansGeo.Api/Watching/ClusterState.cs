namespace OrleansGeo.Api.Watching;

/// <summary>The cluster at one time, as one node sees it.</summary>
public sealed record ClusterState(
    DateTimeOffset At, ClusterInfo Cluster, ImmutableArray<NodeInfo> Nodes, ImmutableArray<RangeInfo> Ranges, SurvivalInfo Survival,
    ImmutableArray<OperationInfo> Operations, ImmutableArray<LatencyInfo> Latencies)
{
    private readonly Dictionary<string, NodeInfo> _nodes = Nodes.ToDictionary(static node => node.Name, StringComparer.Ordinal);

    /// <summary>The regions, in the order of the nodes.</summary>
    public ImmutableArray<string> Regions { get; } = [.. Nodes.Select(static node => node.Region).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns whether a node answers the others, or has left the cluster as it should.</summary>
    public static bool IsUp(NodeInfo node) => node.Live || node.Standing == "left";

    /// <summary>Returns a node by name; null if it does not exist.</summary>
    public NodeInfo? Node(string? name) => name is null ? null : _nodes.GetValueOrDefault(name);

    /// <summary>Returns the nodes of a region.</summary>
    public IEnumerable<NodeInfo> NodesOf(string region) => Nodes.Where(node => node.Region == region);

    /// <summary>Returns whether no node of a region answers.</summary>
    public bool IsDown(string region) => !NodesOf(region).Any(IsUp);

    /// <summary>
    /// Returns whether a range has a leader that answers. If the called node has no replica of the range, it may know only an earlier
    /// leader, so the range is not counted as leaderless.
    /// </summary>
    public bool IsLed(RangeInfo range) => range.Term is null || (Node(range.Leaseholder) is { } leader && IsUp(leader));

    /// <summary>Returns the ranges that the nodes of a region lead.</summary>
    public IEnumerable<RangeInfo> LedFrom(string region) => Ranges.Where(range => Node(range.Leaseholder)?.Region == region);

    /// <summary>Returns the ranges of a table.</summary>
    internal IEnumerable<RangeInfo> RangesOf(TableInfo table)
    {
        var name = new TableRef(table.Database, table.Spec.Name);
        return Ranges.Where(range => range.Owner.TableInUse() == name);
    }

    /// <summary>Returns the shortest round-trip time that was measured between two regions; null if there is none.</summary>
    public double? RttMs(string one, string other) => Latencies
        .Where(rtt => (rtt.FromRegion == one && rtt.ToRegion == other) || (rtt.FromRegion == other && rtt.ToRegion == one))
        .Min(static rtt => (double?)rtt.RttMs);
}
