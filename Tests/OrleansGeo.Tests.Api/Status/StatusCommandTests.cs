using System.Text.Json;
using OrleansGeo.Cli;
using OrleansGeo.Hosting;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Status;

/// <summary><c>geo status</c> and <c>geo debug-bundle</c> through n1 of nine nodes, while regions are lost.</summary>
public sealed class StatusCommandTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Status_and_bundle_say_what_n1_knows_as_regions_are_lost()
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var node = await LoopbackNode.StartAsync(cluster.StoreOf(1));
        using var geo = new Geo(node.Address);
        await geo.OkAsync("db", "create", "shop", "us-east1", "us-west1", "europe-west1");
        await geo.OkAsync("table", "create", "shop.west", "id:string", "--home", "us-west1");
        var healthy = await StatusAsync(geo, ExitCodes.Done);
        Assert.StartsWith("OK: 9 of 9 nodes of cluster sim answer, as seen by n1 in us-east1 at ", healthy, StringComparison.Ordinal);
        Assert.Contains("2, of which none has a known problem; 2 of 2 test reads succeeded", healthy, StringComparison.Ordinal);
        Assert.Matches(@"versions +[\d.]+ on 9 nodes; cluster version 4", healthy);

        await CutOffAsync(cluster, "europe-west1");
        var degraded = await StatusAsync(geo, ExitCodes.Warning);
        Assert.Matches(@"\n  warning   3 nodes do not answer \(last heard \d+ s ago\): all of europe-west1\n", degraded);
        Assert.Matches(@"\nn7 +europe-west1 +\S+ +silent +- +\d+ +- +- +- +-\n", degraded);
        Assert.Contains("on 6 nodes, unknown on 3 nodes", degraded, StringComparison.Ordinal);

        await cluster.ChangeNetworkAsync(static network => network.HealAll());
        await CutOffAsync(cluster, "us-west1");
        Assert.Contains(
            "\n  critical  1 range has no quorum: shop.west\n", await StatusAsync(geo, ExitCodes.Critical), StringComparison.Ordinal);

        // Now the system range has no quorum either. n1 cannot tell this from being cut off itself.
        await CutOffAsync(cluster, "europe-west1");
        var alone = await StatusAsync(geo, ExitCodes.Critical);
        Assert.Contains("\n  critical  n1 hears only 3 of 9 nodes.", alone, StringComparison.Ordinal);
        Assert.Contains("2 ranges are out of reach of n1: system data, shop.west\n", alone, StringComparison.Ordinal);
        Assert.Contains("unknown, because n1 hears no majority", alone, StringComparison.Ordinal);
        Assert.Contains("operations  as last known: ", alone, StringComparison.Ordinal);
        var json = JsonElement.Parse((await geo.RunAsync(["status", "-o", "json"])).Output);
        Assert.Equal(
            ["no-majority", "ranges-unreachable", "nodes-silent"],
            json.GetProperty("problems").EnumerateArray().Select(static problem => problem.GetProperty("code").GetString()));

        var bundle = await Bundle.CollectAsync(geo);
        Assert.Contains("Not collected: nodes/n4, nodes/n5, nodes/n6 and 3 more: no answer", bundle.Messages, StringComparison.Ordinal);
        Assert.Equal(
            ["nodes/n4", "nodes/n5", "nodes/n6", "nodes/n7", "nodes/n8", "nodes/n9"],
            bundle.Missing.Keys.Where(static name => !name.EndsWith("metrics.txt", StringComparison.Ordinal)));
        Assert.NotEmpty(bundle.Json("nodes/n3/replicas.json").EnumerateArray());
        Assert.Contains("\"west\"", bundle.Files["tables/shop.json"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_node_there_is_no_status_and_no_archive()
    {
        using var geo = new Geo($"http://127.0.0.1:{FreePorts.Next()}");
        var path = Path.Combine(geo.Folder, "bundle.zip");
        await geo.FailAsync(ExitCodes.NoAnswer, "status");
        await geo.FailAsync(ExitCodes.NoAnswer, "debug-bundle", path);
        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task A_bundle_replaces_no_file()
    {
        using var geo = new Geo($"http://127.0.0.1:{FreePorts.Next()}");
        var path = geo.File("notes.txt", "mine");
        Assert.Contains("exists already", await geo.FailAsync(ExitCodes.Usage, "debug-bundle", path), StringComparison.Ordinal);
        Assert.Contains("cannot be created", await geo.FailAsync(ExitCodes.Usage, "debug-bundle", $"{path}/a"), StringComparison.Ordinal);
        Assert.Equal("mine", await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken));
    }

    private static async Task CutOffAsync(VirtualCluster cluster, string region)
    {
        await cluster.ChangeNetworkAsync(network => network.Partition(WanSide.Regions(region), CutDirection.Both));
        await cluster.PauseAsync(TimeSpan.FromSeconds(8));
    }

    private async Task<string> StatusAsync(Geo geo, int code)
    {
        var outcome = await geo.RunAsync(["status"]);
        output.WriteLine(outcome.Output);
        Assert.True(outcome.Code == code, outcome.ToString());
        return outcome.Output;
    }
}
