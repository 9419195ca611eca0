using OrleansGeo.Demo;
using OrleansGeo.Rest;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Orleans.Wan;

/// <summary>On silos too, tables are stored according to their locality. The tests send REST requests in every region.</summary>
[Long]
public sealed class LocalityTests
{
    private const string Tables = "/v1/databases/shop/tables";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Regions_read_global_and_own_rows_locally_and_tables_can_move()
    {
        await using var host = await DemoFixture.StartAsync(null);
        using var client = new DemoClient();
        var silos = new DemoStage(host, client, DemoOutput.ForWriter(TextWriter.Null));
        var shop = new Shop(client, silos.Url);
        await shop.OpenAsync(silos.Nodes[0].Region, [.. silos.Nodes.Select(static node => node.Region).Distinct()]);

        await shop.RepeatAsync(HttpMethod.Put, silos.Url, $"{Tables}/rates/rows/eur", """{"v":1}""");
        foreach (var node in silos.Nodes)
        {
            await shop.IsServedInAsync(node.Region, node, "rates/rows/eur");
        }

        foreach (var node in silos.Nodes.DistinctBy(static node => node.Region))
        {
            var row = $"users/rows/{node.Name}";
            await shop.RepeatAsync(HttpMethod.Put, node.Address, $"{Tables}/{row}", """{"v":1}""");
            var read = await shop.IsServedInAsync(node.Region, node, row);
            Assert.Equal(node.Region, read.Json.GetProperty("region").GetString());
        }

        var (home, other) = (silos.Nodes[0], silos.Nodes[^1]);
        await shop.RepeatAsync(HttpMethod.Put, home.Address, $"{Tables}/orders/rows/a", """{"v":1}""");
        await shop.IsServedInAsync(home.Region, other, "orders/rows/a");
        await shop.MoveAsync("orders", $$$"""{"locality":{"type":"regional","region":"{{{other.Region}}}"}}""");
        var moved = await shop.IsServedInAsync(other.Region, home, "orders/rows/a");
        Assert.Equal(1, moved.Json.GetProperty("v").GetInt32());
    }

    /// <summary>A database with one table for each locality.</summary>
    private sealed class Shop(DemoClient client, Uri url)
    {
        public async Task OpenAsync(string primary, string[] regions)
        {
            await client.CreateAsync(
                url, "/v1/databases",
                $$"""{"name":"shop","primaryRegion":"{{primary}}","regions":["{{string.Join("\",\"", regions)}}"],"survive":"region"}""",
                Cancellation);
            foreach (var (table, locality) in new[]
            {
                ("rates", """{"type":"global"}"""), ("users", """{"type":"regional-by-row","column":"region"}"""),
                ("orders", """{"type":"regional","region":"primary"}"""),
            })
            {
                await client.CreateAsync(
                    url, Tables,
                    $$"""
                    {"name":"{{table}}","columns":[{"name":"k","type":"string"},{"name":"v","type":"int64"}],"primaryKey":["k"],
                    "locality":{{locality}}}
                    """,
                    Cancellation);
            }
        }

        public Task<RestReply> RepeatAsync(HttpMethod method, Uri node, string path, string? json) =>
            client.RepeatAsync(method, node, path, json, Cancellation);

        /// <summary>
        /// Reads a row through a node until a node of the region answers, because replicas and leases need some time to move.
        /// </summary>
        public Task<RestReply> IsServedInAsync(string region, OutageNode node, string row) => Eventually.GetAsync(
            $"{region} serves {row} to {node.Name}",
            () => RepeatAsync(HttpMethod.Get, node.Address, $"{Tables}/{row}", null),
            read => read.ServedBy!.EndsWith($";region={region}", StringComparison.Ordinal));

        /// <summary>Changes the locality of a table and waits until its data has moved.</summary>
        public async Task MoveAsync(string table, string change)
        {
            var begun = await RepeatAsync(HttpMethod.Patch, url, $"{Tables}/{table}", change);
            Assert.Equal(202, begun.Status);
            var operation = $"/v1/operations/{begun.Json.GetProperty("id").GetString()}";
            await Eventually.GetAsync(
                $"{table} has moved",
                () => RepeatAsync(HttpMethod.Get, url, operation, null),
                static reply => reply.Json.GetProperty("state").GetString() == "done");
        }
    }
}
