using OrleansGeo.Placement;

namespace OrleansGeo.Schema;

/// <summary>
/// Finds the ranges of a database that lost their quorum permanently. Only an operator can declare nodes lost, by dropping their region by
/// force, or by decommissioning them while they do not answer. Silence alone is never enough.
/// </summary>
internal sealed class UnrecoverableRanges(GatewayServices core, string database)
{
    private readonly HashSet<string> _regions =
    [
        .. core.View.Operations.Values.Where(operation => !operation.HasEnded && operation.Database == database)
            .Select(static operation => operation.Change is DatabaseChange.DropRegion { Force: true } drop ? drop.Region : string.Empty),
    ];

    /// <summary>The error when there is nothing to recover.</summary>
    public static GeoError None(string database) => PlacementRules.Refusal(
        "nothing-lost",
        $"no range of {database} has permanently lost a majority of its voters. If nodes do not answer and will not come back, declare "
        + "them lost first: decommission them (POST /v1/nodes/{node}/decommission), or drop their region by force", "database");

    /// <summary>
    /// Returns these ranges, in key order. A range that has offered a merge to a lost range may have been frozen, and is lost with it.
    /// </summary>
    public IEnumerable<RangeDescriptor> All() => QuorumRecoveryRules.WithoutOverlaps(core.View.RangesByStart.Values).Where(range =>
        core.View.TableOf(range.PartitionId)?.Info.Database == database
        && (QuorumRecoveryRules.HasLostQuorum(range.Configuration, IsGone) || MergeRules.IsOfferedToLost(range, core.View)));

    /// <summary>
    /// Returns a member that is silent and may come back. It may have more data than the live members, so the recovery waits until it
    /// counts as dead.
    /// </summary>
    public NodeId AwaitedFor(RangeDescriptor range) =>
        range.Configuration.Members().FirstOrDefault(node => !IsGone(node) && core.Host.StatusOf(node) == NodeStatus.Silent);

    /// <summary>Describes what a range without a quorum waits for, and what an operator can do.</summary>
    public string WhatHelps(RangeDescriptor range) =>
        !QuorumRecoveryRules.HasLostQuorum(range.Configuration, IsGone) ?
            "it has no quorum and serves nothing until more of its nodes are back. If they will not return, drop their region by force, or "
            + $"decommission them (POST /v1/nodes/{{node}}/decommission) and then POST /v1/databases/{database}/recover"
        : AwaitedFor(range) is { IsSome: true } awaited ?
            $"its recovery waits until {core.View.NameOf(awaited)} returns, which may have most of its data, or counts as dead; if it "
            + "will not return, decommission it"
        : range.Configuration.Members().All(IsGone) ?
            "no replica of it survived, and it serves nothing until its nodes are back. To give up its data and begin empty: "
            + $"POST /v1/databases/{database}/recover?empty=true"
        : "it is being recovered";

    private bool IsGone(NodeId node) => !core.Host.IsLive(node) && (!core.View.Nodes.TryGetValue(node, out var record)
        || _regions.Contains(record.Region) || core.View.IsLeaving(node));
}
