using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Drops the temporary tables that nodes of the previous release have left in the catalog. Once the cluster version has risen, no such node
/// runs, so no connection has them.
/// </summary>
internal sealed class TemporaryTableCleanup(GatewayServices core, CatalogCommit commit) : IPeriodicTask
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // The tables of the last catalog that had none.
    private object? _clean;

    public Task StartStep()
    {
        var view = core.View;
        if (view.Version < ClusterVersion.Fourth || ReferenceEquals(_clean, view.Tables))
        {
            return Task.CompletedTask;
        }

        // The tables of a connection may refer to each other, so they go with one write.
        var schemas = view.Tables.Values.Where(static table => TemporaryNames.IsTable(table.Info.Spec.Name))
            .GroupBy(static table => QualifiedNames.SchemaOf(table.Info.Spec.Name)).ToList();
        _clean = schemas.Count == 0 ? view.Tables : null;
        return schemas.Find(static tables => tables.All(static table => table.Info.Hold is null)) is { } left
            ? commit.WriteOnceAsync(core.Host.NewRequest(s_timeout), [.. DroppedTables.Discard(left)])
            : Task.CompletedTask;
    }
}
