using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Drops the temporary tables that no connection has any more. Each node does it for its own connections, also for those before its
/// restart. The leader of the system range does it for lost nodes. See docs/adr/0066.
/// </summary>
internal sealed class TemporaryTableCleanup(GatewayServices core, CatalogCommit commit) : IPeriodicTask
{
    private const int SchemasPerStepMax = 100;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly long _started = core.Host.Time.GetTimestamp();
    private long? _checkedAt;
    private object? _knownTables;
    private IGrouping<string, TableRecord>[] _schemas = [];

    /// <summary>A node that was only cut off for so long has lost the tables of its connections.</summary>
    public static TimeSpan SilenceMax { get; } = TimeSpan.FromMinutes(5);

    public bool RunsOnEveryNode => true;

    public Task StartStep()
    {
        if (_checkedAt is { } last && core.Host.Time.GetElapsedTime(last) < s_interval)
        {
            return Task.CompletedTask;
        }

        _checkedAt = core.Host.Time.GetTimestamp();
        if (!ReferenceEquals(_knownTables, core.View.Tables))
        {
            _knownTables = core.View.Tables;
            _schemas = [.. TemporaryTables.In(core.View).GroupBy(static table => QualifiedNames.SchemaOf(table.Info.Spec.Name))];
        }

        return _schemas.Length == 0 ? Task.CompletedTask : DropAbandonedAsync(core.TemporarySchemasInUse!());
    }

    // A connection notices its loss because it has no table left. So all go with one write.
    private Task<CallEnd[]> DropAbandonedAsync(IReadOnlySet<string> inUse) => Task.WhenAll(_schemas
        .Where(tables => IsAbandoned(tables.Key, inUse) && tables.All(static table => table.Info.Hold is null))
        .Take(SchemasPerStepMax)
        .Select(tables => commit.WriteOnceAsync(core.Host.NewRequest(s_timeout), [.. DroppedTables.Discard(tables)])));

    private bool IsAbandoned(string schema, IReadOnlySet<string> inUse)
    {
        var (host, node) = (core.Host, new NodeId(TemporaryNames.NodeOf(schema)));
        if (node == host.Self.Id)
        {
            return !inUse.Contains(schema);
        }

        var silence = host.LastHeardMicros(node) is { } micros ? TimeSpan.FromMicroseconds(micros) : host.Time.GetElapsedTime(_started);
        return host.LocalReplica(SystemKeys.RangeId) is { HasLease: true }
            && (!core.View.Nodes.ContainsKey(node) || (silence > SilenceMax && core.Availability.IsLost(node)));
    }
}
