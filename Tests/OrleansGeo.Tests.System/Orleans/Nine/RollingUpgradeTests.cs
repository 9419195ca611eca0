using System.Net.Http.Json;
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
    private const string TableOfSql = """
        CREATE TABLE kinds (
            id serial PRIMARY KEY, name text, plain json, doc jsonb, term interval, price numeric(6,2), ratio real, tags numeric[]);
        CREATE UNIQUE INDEX ON kinds (lower(name));
        CREATE TABLE notes (kind integer REFERENCES kinds ON DELETE CASCADE, note char(4));
        INSERT INTO kinds VALUES (DEFAULT, 'Tea', '{"b": 1, "a": 2.50}', '{"price": 19.90}', '100 days', 4.5, 0.1, '{1.50}');
        INSERT INTO notes VALUES (1, 'hot')
        """;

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
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Tables_of_SQL_keep_their_rows_and_rules_through_an_upgrade(int fromVersion)
    {
        const string Query = "SELECT * FROM kinds JOIN notes ON kind = id WHERE lower(name) = 'tea'";
        var rows = "";
        await UpgradeAsync(fromVersion == 2 ? ReleasedBuild.WithSql : ReleasedBuild.WithTriggers, regions: 1, CheckAsync, FillAsync);

        async Task FillAsync(NineSilos silos)
        {
            await SqlAsync(silos, "CREATE DATABASE released");
            await SqlAsync(silos, TableOfSql);
            rows = await SqlAsync(silos, Query);
            Assert.Contains("100 days", rows, StringComparison.Ordinal);
        }

        async Task CheckAsync(NineSilos silos)
        {
            Assert.Equal(rows, await SqlAsync(silos, Query));
            Assert.Equal("[]", await SqlAsync(silos, "INSERT INTO kinds (name) VALUES ('TEA') ON CONFLICT DO NOTHING RETURNING id"));
            Assert.Equal("[[0]]", await SqlAsync(silos, "DELETE FROM kinds; SELECT count(*) FROM notes"));
        }
    }

    // Returns the rows of the last statement.
    private static async Task<string> SqlAsync(NineSilos silos, string sql)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "Geo-Timeout-Ms", "60000" } } };
        using var response = await http.PostAsJsonAsync(new Uri(silos.Nodes[1].Address, "/v1/databases/released/sql"), new { sql });
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, answer);
        return JsonNode.Parse(answer)!["results"]!.AsArray()[^1]!["rows"]?.ToJsonString() ?? "";
    }

    private static async Task ShowsAsync(NineSilos silos, string expected)
    {
        using var http = new HttpClient();
        await Eventually.HoldsAsync($"the cluster version and the older nodes are {expected}", async () =>
        {
            var cluster = JsonNode.Parse(await http.GetStringAsync(new Uri(silos.Nodes[1].Address, "/v1/cluster")))!;
            return $"{cluster["clusterVersion"]} {cluster["olderNodes"]!.ToJsonString()}" == expected;
        });
    }

    private async Task UpgradeAsync(
        ReleasedBuild build, int regions, Func<NineSilos, Task>? afterwards = null, Func<NineSilos, Task>? before = null)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");

        // Two cores are too few for two clusters. The next test that needs the shared cluster starts it again.
        await shared.DisposeAsync();
        var earlier = build.Silo();
        await using var silos = await NineSilos.StartAsync(earlier, regions);
        await (before?.Invoke(silos) ?? Task.CompletedTask);
        await using var load = await SteadyLoad.StartAsync(silos, "upgrade");

        // A silo can go back as long as another still runs the earlier version.
        await ReplaceAsync(silos.Silos[..^1], SiloVersion.Current);
        await ShowsAsync(silos, $"{build.ClusterVersion} [\"{silos.Nodes[^1].Name}\"]");
        await ReplaceAsync([silos.Silos[0]], earlier);
        await ReplaceAsync([silos.Silos[0], silos.Silos[^1]], SiloVersion.Current);
        await ShowsAsync(silos, "4 []");
        await load.EndAsync();
        await (afterwards?.Invoke(silos) ?? Task.CompletedTask);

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
