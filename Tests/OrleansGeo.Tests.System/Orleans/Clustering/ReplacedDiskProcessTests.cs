using System.Net;
using System.Text.Json.Nodes;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>Three geo-silo processes that always start with the same command line, whatever has happened to their disks.</summary>
[Long]
[Collection(PostgresServers.Name)]
public sealed class ReplacedDiskProcessTests(PostgresFixture fixture) : IDisposable
{
    private const string Row = "/v1/databases/geo/tables/city/rows/zurich";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-replaced-");
    private readonly List<GeoSiloProcess> _processes = [];
    private readonly Dictionary<string, string> _environment = [];

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Cluster_keeps_its_rows_when_every_disk_is_lost_in_turn()
    {
        var (settings, silos) = await StartClusterAsync();
        for (var i = 0; i < silos.Length; i++)
        {
            await LoseDiskAsync(silos[i], settings[i]);
            silos[i] = Start(settings[i]);
            await AwaitLeftAsync(silos[(i + 1) % silos.Length], $"n{i + 1}");
            await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
        }

        // A successor keeps its name over a restart.
        await silos[0].KillAsync();
        var again = Start(settings[0]);
        await again.ReadyAsync();
        Assert.Equal("n1~2", (string?)JsonNode.Parse(await again.GetAsync("/v1/cluster"))!["node"]);
        Assert.Contains("\"pop\":7", await again.GetAsync(Row), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Seed_with_the_option_for_the_first_start_is_refused_once_and_then_joins()
    {
        var (settings, silos) = await StartClusterAsync();
        await LoseDiskAsync(silos[2], settings[2]);
        var refused = Start(settings[2] with { FirstStart = true });
        Assert.Equal(ExitCodes.Failed, await refused.EndAsync());
        Assert.Contains("start it again as it is", refused.Output, StringComparison.Ordinal);

        var joined = Start(settings[2] with { FirstStart = true });
        await AwaitLeftAsync(silos[0], "n3");
        await joined.ReadyAsync();
        Assert.Contains("\"pop\":7", await joined.GetAsync(Row), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silos_that_all_lost_their_disks_wait_and_begin_no_empty_cluster()
    {
        var (settings, silos) = await StartClusterAsync();
        await Task.WhenAll(silos.Select(static silo => silo.TerminateAsync()));
        GeoSiloProcess[] empty = [.. settings.Select(node => Start(node with { Data = node.Data + "-unmounted" }))];
        foreach (var silo in empty)
        {
            await silo.UntilAsync("it waits to join", () => Task.FromResult(Says(silo, "not yet a member of the cluster")));
        }

        await Task.WhenAll(empty.Select(static silo => silo.KillAsync()));
        silos = [.. settings.Select(Start)];
        await silos[0].ReadyAsync();
        Assert.Contains("\"pop\":7", await silos[0].GetAsync(Row), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silos_that_are_told_to_stop_together_take_turns()
    {
        _environment["GEO_RESTART_WAIT_SECONDS"] = "600";
        var (settings, silos) = await StartClusterAsync();
        var stopping = silos.Select(static silo => silo.TerminateAsync()).ToList();
        var waiting = Enumerable.Range(0, silos.Length).ToList();
        while (waiting.Count > 0)
        {
            var stopped = stopping.IndexOf(await Task.WhenAny(waiting.Select(i => stopping[i])));
            Assert.Equal(ExitCodes.Done, await stopping[stopped]);
            waiting.Remove(stopped);
            foreach (var other in waiting.Select(i => silos[i]))
            {
                await other.UntilAsync("it waits", () => Task.FromResult(Says(other, $"n{stopped + 1} is restarting")));
                await other.GetAsync("/readyz");
                await other.SendAsync(HttpMethod.Put, Row, """{"pop":7}""", HttpStatusCode.OK);
            }

            silos[stopped] = Start(settings[stopped]);
        }

        await silos[0].ReadyAsync();
    }

    private static bool Says(GeoSiloProcess silo, string text) => silo.Output.Contains(text, StringComparison.Ordinal);

    private static async Task LoseDiskAsync(GeoSiloProcess silo, SiloSettings settings)
    {
        await silo.KillAsync();
        Directory.Delete(settings.Data!, recursive: true);
    }

    private static Task AwaitLeftAsync(GeoSiloProcess asked, string node) => asked.UntilAsync($"{node} has left", async () =>
        JsonNode.Parse(await asked.GetAsync("/v1/nodes"))!["nodes"]!.AsArray()
            .Any(known => (string?)known!["name"] == node && (string?)known["standing"] == "left"));

    private async Task<(SiloSettings[] Settings, GeoSiloProcess[] Silos)> StartClusterAsync()
    {
        await PostgresDatabases.ForgetClustersAsync(fixture.Servers);
        var clustering = PostgresDatabases.Clustering(fixture.Servers);
        SiloSettings[] settings = [.. Enumerable.Range(1, 3).Select(node => new SiloSettings
        {
            Name = $"n{node}",
            Region = "r1",
            Zone = $"r1-{node}",
            Data = Path.Combine(_folder.FullName, $"n{node}"),
            SiloPort = FreePorts.Next(),
            GatewayPort = 0,
            HttpPort = FreePorts.Next(),
            Clustering = clustering,
        })];
        var init = InitCommand.Make().Parse(
        [
            "--cluster-file", Path.Combine(_folder.FullName, "cluster.json"),
            .. settings.Select(static node => $"--seed={node.Name}={node.Region}/{node.Zone}"),
            .. clustering.Select(static database => $"--clustering={database}"),
        ]);
        Assert.Equal(ExitCodes.Done, await init.InvokeAsync(cancellationToken: TestContext.Current.CancellationToken));
        GeoSiloProcess[] silos = [.. settings.Select(Start)];
        await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
        await silos[0].SendAsync(
            HttpMethod.Post, "/v1/databases", """{"name":"geo","primaryRegion":"r1","regions":["r1"]}""", HttpStatusCode.Created);
        await silos[0].SendAsync(
            HttpMethod.Post,
            "/v1/databases/geo/tables",
            """{"name":"city","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"pop","type":"int64"}]}""",
            HttpStatusCode.Created);
        await silos[0].SendAsync(HttpMethod.Put, Row, """{"pop":7}""", HttpStatusCode.Created);
        return (settings, silos);
    }

    private GeoSiloProcess Start(SiloSettings settings)
    {
        _processes.Add(GeoSiloProcess.Start(settings, [], _environment));
        return _processes[^1];
    }
}
