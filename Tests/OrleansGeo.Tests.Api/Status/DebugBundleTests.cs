using System.Text.Json.Nodes;
using OrleansGeo.Cli.Status;
using OrleansGeo.Tests.Api.Access;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Status;

/// <summary>A debug bundle has no keys and values of rows. <c>SiloBundleTests</c> shows the same for the secrets of a process.</summary>
public sealed class DebugBundleTests
{
    private const string Marker = "planted";

    [Fact]
    public async Task No_planted_key_or_value_is_in_the_bundle()
    {
        using var keys = new KeyFile();
        var (admin, reader, observer) = (keys.Add("admin", "admin:*"), keys.Add("reader", "read:*"), keys.Add("observer", "observe"));
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var node = await LoopbackNode.StartAsync(cluster.StoreOf(1), keys.Path);
        using var geo = new Geo(node.Address) { Variables = { ["GEO_KEY"] = admin } };
        await PlantAsync(geo);

        // The answers from which the bundle is made have the markers.
        geo.Variables["GEO_KEY"] = reader;
        var answers = await geo.OkAsync("ranges", "-o", "json") + await geo.OkAsync("table", "list", "shop", "-o", "json")
            + await geo.OkAsync("ops", "list", "-o", "json");
        Assert.All(
            (string[])["-boundary", "-default", "-rule", "-null", "-twin"],
            place => Assert.Contains(Marker + place, answers, StringComparison.Ordinal));

        var bundle = await Bundle.CollectAsync(geo);
        Assert.Empty(((string[])[Marker, "987654321", reader]).SelectMany(bundle.Find));
        Assert.All(bundle.Missing.Keys, static name => Assert.EndsWith("metrics.txt", name, StringComparison.Ordinal));
        Assert.Equal(
            [
                "operations.json: \"failure\"", "operations.json: \"findings\"", "operations.json: \"what\"", "ranges.json: \"end\"",
                "ranges.json: \"start\"", "tables/shop.json: \"default\"", "tables/shop.json: \"when\"",
            ],
            bundle.Find(BundleFilter.Removed).Select(static line => line[..line.LastIndexOf(':')]).Distinct().Order());

        geo.Variables["GEO_KEY"] = observer;
        var observed = await Bundle.CollectAsync(geo);
        Assert.Empty(observed.Find(Marker));
        Assert.All(
            (string[])["ranges.json", "nodes/n1"], name => Assert.Contains("read:*", observed.Missing[name], StringComparison.Ordinal));
        Assert.Contains("status.json", observed.Files.Keys);
    }

    [Fact]
    public void A_member_of_a_later_version_is_removed()
    {
        var json = JsonNode.Parse("""{"ranges":[{"id":7,"hottestKey":{"id":42},"notes":[],"owner":{"sample":42,"table":null}}]}""")!;
        BundleFilter.Ranges.Apply(json);
        Assert.Equal(
            """{"ranges":[{"id":7,"hottestKey":"(removed)","notes":[],"owner":{"sample":"(removed)","table":null}}]}""",
            json.ToJsonString());
    }

    private static async Task PlantAsync(Geo geo)
    {
        await geo.OkAsync("db", "create", "shop", "us-east1");
        await geo.OkAsync(
            "table", "create", "shop.users", "id:string", "mail:string", $"note:string={Marker}-default", "pin:int64=987654321");
        await geo.OkAsync("table", "create", "shop.shops", "city:string", "--locality", $$$"""
            {"type":"regional-by-row","as":[{"region":"us-east1","when":{"city":["{{{Marker}}}-rule"]}},{"region":"us-east1"}]}
            """);
        await geo.OkAsync("row", "put", "shop.users", $"{Marker}-null");
        await geo.OkAsync("row", "put", "shop.users", $"{Marker}-twin-1", $"mail={Marker}-value");
        await geo.OkAsync("row", "put", "shop.users", $"{Marker}-twin-2", $"mail={Marker}-value");
        var range = JsonNode.Parse(await geo.OkAsync("ranges", "shop.users", "-o", "json"))!["ranges"]![0]!["id"];
        await geo.OkAsync("ranges", "split", $"{range}", $"{Marker}-boundary");
        await geo.OkAsync("table", "delete-rows", "shop.users", "--where", $"mail='{Marker}-filter'", "--wait");
        Assert.Equal(1, (await geo.RunAsync(["table", "add-index", "shop.users", "by-mail", "mail", "--unique", "--wait"])).Code);
        Assert.Equal(1, (await geo.RunAsync(["table", "change-column", "shop.users", "mail", "--required", "--wait"])).Code);
    }
}
