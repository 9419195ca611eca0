using System.Text.Json.Nodes;
using OrleansGeo.Grains;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Upgrades silos of an earlier version one after the other while clients work, one of them twice. No request may fail.
/// </summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class RollingUpgradeTests(NineSilosFixture shared)
{
    [Fact]
    public Task No_request_fails_during_an_upgrade_from_the_first_data_format() => UpgradeAsync(ReleasedBuild.First, regions: 1);

    [Fact]
    public Task No_request_fails_during_an_upgrade_of_three_regions() => UpgradeAsync(ReleasedBuild.Previous, regions: 3);

    [Fact]
    public Task Clients_of_the_previous_version_work_after_an_upgrade() => UpgradeAsync(ReleasedBuild.Previous, regions: 1, static silos =>
    {
        var settings = silos.Silos[0].Settings;
        var cluster = ClusterFile.Read(settings.ClusterFile!).ClusterId;
        var seen = ReleasedBuild.Previous.RunClient([silos.Url.ToString(), cluster, .. settings.Clustering]);
        Assert.Equal("4 2 copy-table orleans.products region us-east1 3\n4 2 copy-table http.products region us-east1 3", seen);
    });

    private static async Task ShowsAsync(NineSilos silos, string expected)
    {
        using var http = new HttpClient();
        await Eventually.HoldsAsync($"the cluster version and the older nodes are {expected}", async () =>
        {
            var cluster = JsonNode.Parse(await http.GetStringAsync(new Uri(silos.Nodes[1].Address, "/v1/cluster")))!;
            return $"{cluster["clusterVersion"]} {cluster["olderNodes"]!.ToJsonString()}" == expected;
        });
    }

    private async Task UpgradeAsync(ReleasedBuild build, int regions, Action<NineSilos>? afterwards = null)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");

        // Two cores are too few for two clusters. The next test that needs the shared cluster starts it again.
        await shared.DisposeAsync();
        var earlier = build.Silo();
        await using var silos = await NineSilos.StartAsync(earlier, regions);
        await using var load = await SteadyLoad.StartAsync(silos, "upgrade");

        // A silo can go back as long as another still runs the earlier version.
        await ReplaceAsync(silos.Silos[..^1], SiloVersion.Current);
        await ShowsAsync(silos, $"1 [\"{silos.Nodes[^1].Name}\"]");
        await ReplaceAsync([silos.Silos[0]], earlier);
        await ReplaceAsync([silos.Silos[0], silos.Silos[^1]], SiloVersion.Current);
        await ShowsAsync(silos, "2 []");
        await load.EndAsync();
        afterwards?.Invoke(silos);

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
