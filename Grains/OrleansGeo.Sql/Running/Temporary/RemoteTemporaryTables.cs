namespace OrleansGeo.Sql.Running;

/// <summary>
/// The temporary tables that a transaction creates after it has moved to another node than that of its connection. Their rows are stored
/// on the node of the connection all the same. The session has no other temporary objects, because its transaction would not have moved.
/// </summary>
internal sealed class RemoteTemporaryTables(GatewayServices core, string schema) : ITemporaryTables
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly List<long> _tables = [];

    public SystemView View => core.View;

    public void Add(long table)
    {
        _tables.Add(table);
        core.Temporary.Add(table, this);
    }

    public async Task<CallEnd> AskAsync(RequestState scope, long table, RangeOperation operation)
    {
        var (node, timeout) = (new NodeId(TemporaryNames.NodeOf(schema)), scope.Remaining < s_timeout ? scope.Remaining : s_timeout);
        var call = await core.Host.CallAsync(
            node, SystemKeys.RangeId, new RangeOperation.UseTemporaryTable(schema, table, operation), timeout, scope.Cancellation);
        scope.Cost.AddHops(call.Path);
        return call.Outcome switch
        {
            RangeOutcome.Overloaded { IsDiskFull: true } full => new(null, GatewayServices.TooBusy(full)),
            null or RangeOutcome.NoReplica or RangeOutcome.Overloaded or RangeOutcome.Expired => new(null, TemporaryRoutes.Unreachable),
            var outcome => new(outcome, null),
        };
    }

    /// <summary>Call it when the transaction has ended.</summary>
    public void End() => _tables.ForEach(core.Temporary.Remove);
}
