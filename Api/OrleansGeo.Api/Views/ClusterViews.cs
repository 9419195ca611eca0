using OrleansGeo.Descriptions;

namespace OrleansGeo.Api.Views;

/// <summary>
/// The cluster as the called node sees it. <c>version</c> is the build of that node. <c>clusterVersion</c> numbers the formats that all
/// nodes read. <c>olderNodes</c> keep it below that of this build, because they run an older build or are down.
/// </summary>
internal sealed record ClusterView(
    string ClusterId, string Node, string Region, string Zone, int LiveNodes, int Nodes, ImmutableArray<string> Regions, string Version,
    int ClusterVersion, ImmutableArray<string> OlderNodes)
{
    /// <summary>Creates the view.</summary>
    public static ClusterView Of(ClusterInfo info) => new(
        info.ClusterId, info.Node, info.Region, info.Zone, info.LiveNodes, info.Nodes, info.Regions, info.Version, info.ClusterVersion,
        info.OlderNodes);
}

/// <summary>The nodes of the cluster as the called node sees them.</summary>
/// <param name="Nodes">The nodes.</param>
/// <param name="SeenBy">The called node.</param>
/// <param name="Majority">
/// Whether it reaches more than half of all nodes. If not, it may be cut off, and the nodes that it reports as silent may be running.
/// </param>
internal sealed record NodesView(ImmutableArray<NodeInfo> Nodes, string SeenBy, bool Majority)
{
    /// <summary>Creates the view.</summary>
    public static NodesView Of(Listing<NodeInfo> listing, ClusterInfo cluster) =>
        new(listing.Items, cluster.Node, cluster.LiveNodes * 2 > cluster.Nodes);
}

/// <summary>The measured round-trip times from the called node.</summary>
internal sealed record LatenciesView(ImmutableArray<LatencyInfo> Latencies)
{
    /// <summary>Creates the view.</summary>
    public static LatenciesView Of(Listing<LatencyInfo> listing) => new(listing.Items);
}

/// <summary>A range as the called node knows it.</summary>
internal sealed record RangeView(
    long Id, string Table, string Start, string End, long Generation, string? Leaseholder, long? Term, ImmutableArray<ReplicaInfo> Replicas,
    string Goal, bool GoalMet, string? Shortfall, long? SizeBytes, string? ClosedTimestamp, double? ClosedLagMs, string? Misplaced,
    string? HomeRegion)
{
    /// <summary>The facts of <c>table</c>, as separate members.</summary>
    public RangeOwnerView Owner => RangeOwnerView.Of(Facts);

    private RangeOwner Facts { get; init; } = new(RangeOwnerKind.System);

    /// <summary>Creates the view.</summary>
    public static RangeView Of(RangeInfo info) => new(
        info.Id, info.Table, info.Start, info.End, info.Generation, info.Leaseholder, info.Term, info.Replicas, info.Goal, info.GoalMet,
        info.Shortfall, info.SizeBytes, info.ClosedTimestamp?.ToString(), info.ClosedLagMs, info.Misplaced, info.HomeRegion)
    {
        Facts = info.Owner,
    };
}

/// <summary>The ranges in key order.</summary>
internal sealed record RangesView(ImmutableArray<RangeView> Ranges)
{
    /// <summary>Creates the view.</summary>
    public static RangesView Of(Listing<RangeInfo> listing) => new([.. listing.Items.Select(RangeView.Of)]);
}

/// <summary>Whether a node or the cluster is ready, and why not.</summary>
internal sealed record ReadinessView(bool Ready, ImmutableArray<string> Reasons);
