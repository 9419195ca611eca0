using System.Net;
using Orleans.Runtime;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>Real geo-silo processes that crash, freeze, and start again at other addresses.</summary>
[Long]
[Collection(PostgresServers.Name)]
public sealed class SiloReturnTests(PostgresFixture fixture) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-silo-");
    private readonly List<GeoSiloProcess> _processes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Crashed_silos_declare_their_predecessors_dead_at_new_addresses(int databases)
    {
        var nodes = await PrepareAsync(databases);
        var crashed = await StartAllAsync(nodes);
        await Task.WhenAll(crashed.Select(static silo => silo.KillAsync()));

        // The first silo waits for the two others, so it stays in its start.
        var moved = nodes.Select(Moved).ToArray();
        var first = Start(moved[0]);
        await first.UntilAsync("it has declared its predecessor dead", () => Task.FromResult(HasSucceeded(first)));
        await first.UntilAsync("it answers", async () => await first.ReasonNotReadyAsync() is ['{', ..]);
        Assert.Equal((HttpStatusCode.OK, "ok"), await GetAsync(moved[0], "/livez"));
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, """{"ready":false,"reasons":["this node is starting"]}"""),
            await GetAsync(moved[0], "/readyz"));
        var (status, problem) = await GetAsync(moved[0], "/v1/databases");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("\"detail\":\"Node n1 is starting; nothing was executed.\"", problem, StringComparison.Ordinal);

        var others = await StartAllAsync(moved[1..]);
        await first.ReadyAsync();
        Assert.All(others, static silo => Assert.True(HasSucceeded(silo), silo.Output));

        static bool HasSucceeded(GeoSiloProcess silo) => silo.Output.Contains("Declared the earlier silo", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_process_with_an_empty_disk_does_not_evict_a_live_silo()
    {
        var nodes = await PrepareAsync(databases: 3);
        var silos = await StartAllAsync(nodes);
        var second = Start(Moved(nodes[0]) with { Data = Path.Combine(_folder.FullName, "empty"), FirstStart = true });
        Assert.Equal(ExitCodes.Usage, await second.EndAsync());
        Assert.Contains(
            $"geo-silo: A silo with the name n1 is running at 127.0.0.1:{nodes[0].SiloPort}.", second.Output, StringComparison.Ordinal);
        await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
    }

    [Fact]
    public async Task Last_running_silo_evicts_two_frozen_ones_which_end_when_they_continue()
    {
        var silos = await StartAllAsync(await PrepareAsync(databases: 3));
        Array.ForEach(silos[1..], static silo => Posix.Signal(silo.Id, "STOP"));
        await silos[0].UntilAsync(
            "it has evicted a silo", () => Task.FromResult(silos[0].Output.Contains("it writes no heartbeat", StringComparison.Ordinal)));
        await silos[0].UntilAsync("it is the only member", async () => await CountActiveAsync() == 1);
        Array.ForEach(silos[1..], static silo => Posix.Signal(silo.Id, "CONT"));
        Assert.All(await Task.WhenAll(silos[1..].Select(static silo => silo.EndAsync())), static code => Assert.NotEqual(0, code));
    }

    private static SiloSettings Moved(SiloSettings node) =>
        node with { FirstStart = false, SiloPort = FreePorts.Next(), GatewayPort = FreePorts.Next(), HttpPort = FreePorts.Next() };

    private static async Task<(HttpStatusCode Status, string Body)> GetAsync(SiloSettings node, string path)
    {
        using var http = new HttpClient();
        using var answer = await http.GetAsync(new Uri($"http://127.0.0.1:{node.HttpPort}{path}"), Cancellation);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
    }

    private async Task<int> CountActiveAsync()
    {
        await using var register = MembershipRegister.Of(
            ClusterFile.Read(Path.Combine(_folder.FullName, "cluster.json")).ClusterId,
            ClusterDatabases.Options(PostgresDatabases.Clustering(fixture.Servers)),
            TimeProvider.System,
            new RecordedLog<MembershipRegister>());
        return (await register.ReadAsync()).Rows.Values.Count(static row => row.Status == (int)SiloStatus.Active);
    }

    private async Task<SiloSettings[]> PrepareAsync(int databases)
    {
        await PostgresDatabases.ForgetClustersAsync(fixture.Servers);
        IReadOnlyList<string> clustering =
            databases == 1 ? [fixture.Servers[0].ConnectionString] : PostgresDatabases.Clustering(fixture.Servers);
        var nodes = Enumerable.Range(1, 3).Select(node => Moved(new()
        {
            Name = $"n{node}",
            Region = "r1",
            Zone = $"r1-{node}",
            Data = Path.Combine(_folder.FullName, $"n{node}"),
            Clustering = clustering,
        })).Select(static node => node with { FirstStart = true }).ToArray();
        var init = InitCommand.Make().Parse(
        [
            "--cluster-file", Path.Combine(_folder.FullName, "cluster.json"),
            .. nodes.Select(static node => $"--seed={node.Name}={node.Region}/{node.Zone}"),
            .. clustering.SelectMany(static database => new[] { "--clustering", database }),
        ]);
        Assert.Equal(ExitCodes.Done, await init.InvokeAsync(cancellationToken: Cancellation));
        return nodes;
    }

    private async Task<GeoSiloProcess[]> StartAllAsync(SiloSettings[] nodes)
    {
        var silos = Array.ConvertAll(nodes, Start);
        await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
        return silos;
    }

    private GeoSiloProcess Start(SiloSettings node)
    {
        _processes.Add(GeoSiloProcess.Start(node));
        return _processes[^1];
    }
}
