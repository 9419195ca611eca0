using OrleansGeo.Reports;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The views of the sessions and locks of all nodes. A column for which the store has no value is null.</summary>
internal static class SessionViews
{
    public static SystemTable[] Create() => [Sessions(), Locks()];

    private static SystemTable Sessions() =>
        new SystemTableBuilder<ClusterSession>(12222, "pg_stat_activity", """
            datid:oid datname:name pid leader_pid:int4 usesysid:oid usename:name application_name client_addr client_hostname:text
            client_port:int4 backend_start xact_start query_start state_change:timestamptz wait_event_type wait_event state:text backend_xid
            backend_xmin:xid query_id:int8 query backend_type geo_node geo_region geo_transaction_node geo_key:text
            """)
            .WithCatalog("datid", static (one, catalog) => OidOf(one.Report.Database, catalog))
            .With("datname", static one => QualifiedNames.NameOf(one.Report.Database))
            .With("pid", static one => one.Report.Pid)
            .With("usename", static one => one.Report.User ?? EvaluationContext.DefaultUser)
            .With("application_name", static one => one.Report.Application)
            .With("client_addr", static one => one.Report.Address)
            .With("client_port", static one => one.Report.Port)
            .With("backend_start", static one => one.Report.Began * 1_000)
            .With("xact_start", static one => one.Report.TransactionBegan * 1_000)
            .With("query_start", static one => one.Report.QueryBegan * 1_000)
            .With("state_change", static one => one.Report.StatusChanged * 1_000)
            .With("wait_event_type", static one => WaitOf(one).Type)
            .With("wait_event", static one => WaitOf(one).Event)
            .With("state", static one => one.Report.StatusText)
            .With("query", static one => one.Report.Query)
            .With("backend_type", static one => one.Report.Kind switch
            {
                SessionKind.Connection => "client backend",
                SessionKind.Transaction => "open transaction",
                _ => "request",
            })
            .With("geo_node", static one => one.Node)
            .With("geo_region", static one => one.Region)
            .With("geo_transaction_node", static one => one.Report.TransactionNode)
            .With("geo_key", static one => one.Report.Key)
            .WithConstant(BuiltInObjects.RoleOid, "usesysid").WithConstant(null, "leader_pid", "backend_xid", "backend_xmin", "query_id")
            .OfLive(SessionCalls.ListAsync, static all => all.Sessions);

    // Queries find the holder of an awaited lock by equal columns, so page and tuple have parts of a hash of the key.
    private static SystemTable Locks() =>
        new SystemTableBuilder<ClusterLock>(12073, "pg_locks", """
            locktype:text database relation:oid page:int4 tuple:int2 virtualxid:text transactionid:xid classid objid:oid objsubid:int2
            virtualtransaction:text pid:int4 mode:text granted fastpath:bool waitstart:timestamptz
            """)
            .With("locktype", static one => TypeOf(one.Lock.Target))
            .WithCatalog("database", static (one, catalog) => OidOf(one.Lock.Target.Database, catalog))
            .With("relation", static one => AdvisoryOf(one) is null ? ObjectOids.Of(one.Lock.Target.TableIdentity) : (long?)null)
            .With("page", static one => one.Lock.Target is { Kind: LockKind.Row } row ? row.Number >>> 33 : null)
            .With("tuple", static one => one.Lock.Target is { Kind: LockKind.Row } row ? row.Number & short.MaxValue : null)
            .With("classid", static one => AdvisoryOf(one)?.Number >>> 32)
            .With("objid", static one => AdvisoryOf(one)?.Number & uint.MaxValue)
            .With("objsubid", static one => AdvisoryOf(one) is { } advisory ? advisory.IsPair ? 2 : 1 : (long?)null)
            .With("pid", static one => one.Pid)
            .With("mode", static one => one.Lock.Mode)
            .With("granted", static one => one.Lock.Wait is null)
            .With("waitstart", static one => one.Lock.Wait?.Began * 1_000)
            .WithConstant(null, "transactionid")
            .OfLive(SessionCalls.ListAsync, static all => all.Locks);

    private static LockTarget? AdvisoryOf(ClusterLock one) => one.Lock.Target.Kind == LockKind.Advisory ? one.Lock.Target : null;

    private static string TypeOf(LockTarget target) =>
        target.Kind switch { LockKind.Row => "tuple", LockKind.Table => "relation", _ => "advisory" };

    private static (string? Type, string? Event) WaitOf(ClusterSession session) => session switch
    {
        { Awaited: { } awaited } => ("Lock", TypeOf(awaited.Target)),
        { Report.Status: SessionStatus.Active } => (null, null),
        _ => ("Client", "ClientRead"),
    };

    private static long? OidOf(string database, CatalogSnapshot catalog) =>
        catalog.Databases.Where(one => one.Name == QualifiedNames.NameOf(database)).Select(static one => (long?)one.Oid).FirstOrDefault();
}
