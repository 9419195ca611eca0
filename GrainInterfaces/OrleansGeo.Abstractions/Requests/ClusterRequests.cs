using System.Globalization;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(1, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record GetCluster : StoreRequest<ClusterInfo>;

[StoreOperation(2, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record ListNodes : StoreRequest<Listing<NodeInfo>>;

// Ranges show the keys of rows.
[StoreOperation(3, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListRanges(TableRef? Table) : StoreRequest<Listing<RangeInfo>>;

[StoreOperation(4, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record ListLatencies : StoreRequest<Listing<LatencyInfo>>;

[StoreOperation(5, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record GetReadiness : StoreRequest<Readiness>;

[StoreOperation(30, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record GetSurvival : StoreRequest<SurvivalInfo>;

[StoreOperation(6, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record SplitRange(long Range, ImmutableArray<Datum>? At) : StoreRequest<RangeInfo>
{
    protected override AuditName Audit => AuditOf(Range.ToString(CultureInfo.InvariantCulture));
}

[StoreOperation(7, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record TransferLeader(long Range, string Node) : StoreRequest<RangeInfo>
{
    protected override AuditName Audit => AuditOf(string.Create(CultureInfo.InvariantCulture, $"{Range}/{Node}"));
}

// It changes nothing, but reads all data, and its token has the key of a row.
[StoreOperation(85, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record VerifyReplicas(TableRef? Table, string? Resume) : StoreRequest<ReplicaVerification>
{
    public override bool Changes => false;

    public override bool IsBulk => true;

    protected override AuditName Audit => AuditOf(Table is { } table ? TableSubject(table) : "*");
}

[StoreOperation(31, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record ChangeNode(string Node, NodeLifecycleAction Action, bool IsWanted) : StoreRequest<NodeInfo>
{
    protected override AuditName Audit => Action == NodeLifecycleAction.Drain
        ? new(IsWanted ? "drainNode" : "undrainNode", Node)
        : new(IsWanted ? "decommissionNode" : "recommissionNode", Node);
}

[StoreOperation(84, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record ChangeRestartPermit(string Node, bool IsWanted) : StoreRequest<NodeInfo>
{
    protected override AuditName Audit => new(IsWanted ? "takeRestartPermit" : "returnRestartPermit", Node);
}
