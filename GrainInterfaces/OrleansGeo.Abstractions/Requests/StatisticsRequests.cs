using OrleansGeo.Reports;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(173, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListStatements(string Database) : DatabaseRequest<StatementList>(Database);

[StoreOperation(174, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record ResetStatements(string Database) : DatabaseRequest<Listing<MissingNode>>(Database);

[StoreOperation(175, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListAdvice(string Database) : DatabaseRequest<AdviceList>(Database);

[StoreOperation(176, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListSizes(string Database) : DatabaseRequest<SizeList>(Database);

// Nodes send the next four to each other. They need their right for all databases.
[StoreOperation(177, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record GetNodeStatements(long? DatabaseId) : StoreRequest<Listing<StatementFigures>>;

[StoreOperation(178, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record ResetNodeStatements(string? Database, long? Statement) : StoreRequest<DiscardedStatements>
{
    protected override AuditName Audit => AuditOf(Database ?? "*");
}

[StoreOperation(179, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record GetNodeTableUse(string Database) : StoreRequest<NodeTableUse>;

[StoreOperation(180, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record GetReplicaSizes(ImmutableArray<StoredIndex> Indexes) : StoreRequest<Listing<ReplicaSize>>;
