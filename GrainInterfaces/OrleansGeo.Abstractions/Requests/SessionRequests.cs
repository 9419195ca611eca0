using OrleansGeo.Reports;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(165, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListSessions(string? Database) : StoreRequest<ClusterSessions>
{
    public override StoreRight Right => new(Operation.Level, Database);
}

[StoreOperation(166, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record EndSession(string? Database, int Pid, bool Terminates) : StoreRequest<SessionReport>
{
    public override StoreRight Right => new(Operation.Level, Database);

    protected override AuditName Audit => new(
        $"{(Terminates ? "terminate" : "cancel")}{(Database is null ? "" : "Database")}Session",
        Database is null ? $"{Pid}" : $"{Database}/{Pid}");
}

[StoreOperation(167, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record GetNodeSessions(WorkOrigin? Only) : StoreRequest<NodeSessions>, IRequestOfNodes;

[StoreOperation(168, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record SignalSession(WorkOrigin Session, bool Terminates) : StoreRequest<Sql.SqlCancelAnswer>, IRequestOfNodes;

[StoreOperation(169, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record CancelRequests(ImmutableArray<WorkOrigin> Origins) : StoreRequest<Sql.SqlCancelAnswer>, IRequestOfNodes;
