using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>Purges dropped databases whose time is over. <see cref="DroppedTableCleanup"/> then removes their tables.</summary>
internal sealed class DroppedDatabaseCleanup(GatewayServices core, CatalogCommit commit) : IPeriodicTask
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(5);

    public Task StartStep() => core.View.DroppedDatabases.Values.FirstOrDefault(IsDue) is { } due
        ? commit.WriteOnceAsync(core.Host.NewRequest(s_stepTimeout), DatabaseDrops.Purge(due))
        : Task.CompletedTask;

    // The first comparison avoids a search of the dropped tables.
    private bool IsDue(DatabaseRecord database) => core.Host.Clock >= database.Version.AddMillis(core.Host.VersionRetentionMs)
        && core.Host.Clock >= DroppedDatabases.KeptUntil(core.View, database, core.Host.VersionRetentionMs);
}
