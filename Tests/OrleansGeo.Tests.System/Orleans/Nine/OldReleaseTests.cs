namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Starts this build on the data of releases that are older than the previous one, and restores their backups. Their silos are killed, so
/// the data has log entries that are not applied yet.
/// </summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class OldReleaseTests(NineSilosFixture shared)
{
    [Fact]
    public async Task Data_of_the_first_format_opens()
    {
        await using var cluster = await UpgradedCluster.StartAsync(shared, ReleasedBuild.First, regions: 1);
        await cluster.CreateRowsAsync();

        await MigrateAsync(cluster);

        await cluster.CheckRowsAsync(UpgradedCluster.Database);
    }

    [Fact]
    public async Task Data_and_backups_of_the_first_release_open_without_a_lost_node()
    {
        await using var cluster = await UpgradedCluster.StartAsync(shared, ReleasedBuild.WithBackups, regions: 1);
        await cluster.CreateRowsAsync();
        await cluster.BackUpAsync();
        var silos = cluster.Silos.Silos;
        await Task.WhenAll(silos.Select(static slot => slot.KillAsync()));

        await ReplaceAsync(cluster, silos[0], cluster.Current.With("GEO_MIGRATE_WITHOUT", "n3"));
        await ReplaceAsync(cluster, silos[1], cluster.Current);
        await silos[1].Process!.ServesAsync();
        await cluster.ShowsAsync("3 [\"n3\"]");
        await cluster.CheckRowsAsync(UpgradedCluster.Database);

        // The node was not lost after all.
        await ReplaceAsync(cluster, silos[2], cluster.Current);
        await cluster.ShowsAsync("4 []");
        await cluster.RestoreAsync();
        await cluster.CheckRowsAsync(UpgradedCluster.Restored);
    }

    [Fact]
    public async Task Data_and_backups_with_tables_of_SQL_open()
    {
        await using var cluster = await UpgradedCluster.StartAsync(shared, ReleasedBuild.WithSql, regions: 1);
        await cluster.CreateRowsAsync();
        await cluster.CreateTablesAsync();
        await cluster.BackUpAsync();

        await MigrateAsync(cluster);

        await cluster.RestoreAsync();
        foreach (var database in (string[])[UpgradedCluster.Database, UpgradedCluster.Restored])
        {
            await cluster.CheckRowsAsync(database);
            await cluster.CheckTablesAsync(database);
        }
    }

    // The first silo returns to the old release once. Then two silos wait while the third still runs the old release.
    private static async Task MigrateAsync(UpgradedCluster cluster)
    {
        var silos = cluster.Silos.Silos;
        await ReplaceAsync(cluster, silos[0], cluster.Current);
        await WaitsAsync(silos[0], "n2, n3");
        await ReplaceAsync(cluster, silos[0], cluster.Earlier);
        await silos[0].Process!.ReadyAsync();

        await ReplaceAsync(cluster, silos[0], cluster.Current);
        await ReplaceAsync(cluster, silos[1], cluster.Current);
        await WaitsAsync(silos[1], "n3");

        await ReplaceAsync(cluster, silos[2], cluster.Current);
        await cluster.Silos.ReadyAsync();
        await cluster.ShowsAsync("4 []");
    }

    private static async Task ReplaceAsync(UpgradedCluster cluster, NineSilos.Slot slot, SiloVersion version)
    {
        if (slot.IsWanted)
        {
            await slot.KillAsync();
        }

        slot.Version = version;
        cluster.Silos.Launch(slot);
    }

    private static async Task WaitsAsync(NineSilos.Slot slot, string members)
    {
        await slot.Process!.UntilAsync(
            $"it waits for {members}",
            () => Task.FromResult(slot.Process.Output.Contains($"It waits for: {members}.", StringComparison.Ordinal)));
        Assert.NotNull(await slot.Process.ReasonNotReadyAsync());
    }
}
