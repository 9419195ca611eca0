using OrleansGeo.Grains;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Upgrades silos of the previous release one after the other while clients work, one of them twice. No request may fail.
/// </summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class RollingUpgradeTests(NineSilosFixture shared)
{
    [Fact]
    public async Task No_request_fails_during_an_upgrade_of_three_regions()
    {
        await using var cluster = await UpgradedCluster.StartAsync(shared, ReleasedBuild.Previous, regions: 3);
        await UpgradeAsync(cluster, static () => Task.CompletedTask);
    }

    [Fact]
    public async Task Clients_of_the_previous_release_work_after_an_upgrade()
    {
        await using var cluster = await UpgradedCluster.StartAsync(shared, ReleasedBuild.Previous, regions: 1);
        await UpgradeAsync(cluster, static () => Task.CompletedTask);

        var settings = cluster.Silos.Silos[0].Settings;
        var id = ClusterFile.Read(settings.ClusterFile!).ClusterId;
        var seen = ReleasedBuild.Previous.RunClient([cluster.Silos.Url.ToString(), id, .. settings.Clustering]);
        Assert.Equal("4 2 copy-table orleans.products region us-east1 3\n4 2 copy-table http.products region us-east1 3", seen);
    }

    [Fact]
    public async Task Tables_views_functions_triggers_enums_and_their_backup_outlast_an_upgrade()
    {
        await using var cluster = await UpgradedCluster.StartAsync(shared, ReleasedBuild.Previous, regions: 1);
        await cluster.CreateRowsAsync();
        await cluster.CreateTablesAsync();
        await cluster.CreateObjectsAsync();
        await cluster.BackUpAsync();

        // The restore writes all these definitions again, and the node of the previous release must read them.
        await UpgradeAsync(cluster, cluster.RestoreAsync);

        foreach (var database in (string[])[UpgradedCluster.Database, UpgradedCluster.Restored])
        {
            await cluster.CheckRowsAsync(database);
            await cluster.CheckTablesAsync(database);
            await cluster.CheckObjectsAsync(database);
        }
    }

    private static async Task UpgradeAsync(UpgradedCluster cluster, Func<Task> whileMixed)
    {
        var silos = cluster.Silos;
        await cluster.ShowsAsync("3 []");
        await using var load = await SteadyLoad.StartAsync(silos, "upgrade");

        // A silo can go back as long as another still runs the previous release.
        await ReplaceAsync(silos.Silos[..^1], cluster.Current);
        await cluster.ShowsAsync($"3 [\"{silos.Nodes[^1].Name}\"]");
        await whileMixed();
        await ReplaceAsync([silos.Silos[0]], cluster.Earlier);
        await ReplaceAsync([silos.Silos[0], silos.Silos[^1]], cluster.Current);
        await cluster.ShowsAsync("4 []");
        await load.EndAsync();

        async Task ReplaceAsync(IEnumerable<NineSilos.Slot> slots, SiloVersion version)
        {
            foreach (var slot in slots)
            {
                slot.Version = version;
                await load.RestartAsync(slot);
            }
        }
    }
}
