using System.Net;
using System.Text;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;
using OrleansGeo.Tests.Orleans.Documentation;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The documented recovery of system data, with geo-silo processes and PostgreSQL servers.</summary>
[Collection(PostgresServers.Name)]
[Long]
public sealed class SystemRecoveryProcessTests(PostgresFixture fixture) : IDisposable
{
    private const string Rows = "/v1/databases/geo/tables/city/rows";

    // Runs the command of 'kubectl exec' with the variables of the pod.
    private const string Kubectl = """
        kubectl() { while [[ $2 != -- ]]; do shift; done; GEO_NAME=$1 GEO_DATA=$1 "${@:3}"; }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-recover-");
    private readonly List<GeoSiloProcess> _processes = [];
    private readonly HttpClient _http = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task One_of_three_silos_continues_and_a_returning_silo_exits()
    {
        await PostgresDatabases.ForgetClustersAsync(fixture.Servers);
        SiloSettings[] nodes = [SettingsOf("n1"), SettingsOf("n2"), SettingsOf("n3")];
        await InitAsync([.. nodes.SelectMany(static node => new[] { "--seed", $"{node.Name}={node.Region}/{node.Zone}" })]);
        var silos = nodes.Select(node => Start(node with { FirstStart = true })).ToList();
        await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
        var survivor = silos[2];
        await SendAsync(HttpMethod.Post, "/v1/databases", """{"name":"geo","primaryRegion":"r1","regions":["r1"]}""");
        await SendAsync(
            HttpMethod.Post, "/v1/databases/geo/tables", """{"name":"city","primaryKey":["k"],"columns":[{"name":"k","type":"string"}]}""");
        await RefusedAsync("geo-silo report --name n3 --data n3", "The data directory n3 cannot be used");

        // Without n1, the row and all before it are acknowledged only when the survivor has synced them.
        await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
        await silos[0].KillAsync();
        await SendAsync(HttpMethod.Put, $"{Rows}/before", "{}");
        await Task.WhenAll(silos[1].KillAsync(), survivor.KillAsync());

        await RefusedAsync("geo-silo report --name n3 --data n2", "belongs to node n2");
        await RefusedAsync("geo-silo recover --name n3 --data n3 --reports none", "--reports none cannot be read");
        await RefusedAsync("echo n3 | geo-silo recover --name n3 --data n3 --reports -", "Line 1 of the reports cannot be read");
        var commands = SourceTree.Read("docs/recovery.md").Split("```sh\n").Skip(1).Select(static rest => rest.Split("```")[0])
            .Where(static block => block.Contains(" -- geo-silo re", StringComparison.Ordinal));
        Assert.Equal(
            (ExitCodes.Done, "Node n3 is recovered. The cluster continues with the system data of n3."),
            await RunAsync($"SURVIVORS=n3 LOST=n1,n2\n{string.Concat(commands)}"));
        await Task.WhenAll(fixture.Servers.Select(static at => PostgresDatabases.ExecuteAsync(at, "DROP TABLE geo_membership_register")));
        await InitAsync([]);

        survivor = Start(nodes[2]);
        await SendAsync(HttpMethod.Post, "/v1/databases/geo/recover", null, $"{Rows}/before");
        await SendAsync(HttpMethod.Get, $"{Rows}/before", null);
        await survivor.UntilAsync("the record of n1 is removed", async () =>
            await TrySendAsync(nodes[2], HttpMethod.Get, "/v1/nodes", null) is { } all
            && !all.Contains("\"n1\"", StringComparison.Ordinal));
        var returned = Start(nodes[0]);
        Assert.Equal(ExitCodes.Failed, await returned.EndAsync());
        Assert.Contains("was recovered without node n1", returned.Output, StringComparison.Ordinal);
        await SendAsync(HttpMethod.Put, $"{Rows}/after", "{}");

        // An attempt may succeed without its answer. Then the path of its effect can be read.
        Task SendAsync(HttpMethod method, string path, string? json, string? effect = null) => survivor.UntilAsync(
            $"{method} {path} succeeds",
            async () => await TrySendAsync(nodes[2], method, path, json) is not null
                || (effect is not null && await TrySendAsync(nodes[2], HttpMethod.Get, effect, null) is not null));
    }

    [Theory]
    [InlineData("geo-silo report --name n1", "--name and --data are required")]
    [InlineData("geo-silo report --name n1 --data .", "has no data of a node")]
    public async Task A_wrong_directory_is_refused_and_stays_empty(string command, string reason)
    {
        await RefusedAsync(command, reason);
        Assert.Empty(_folder.GetFileSystemInfos());
    }

    private SiloSettings SettingsOf(string name) => new()
    {
        Name = name,
        Region = "r1",
        Zone = $"r1-{name}",
        Data = Path.Combine(_folder.FullName, name),
        SiloPort = FreePorts.Next(),
        GatewayPort = FreePorts.Next(),
        HttpPort = FreePorts.Next(),
        Clustering = PostgresDatabases.Clustering(fixture.Servers),
    };

    private async Task InitAsync(string[] seeds) => Assert.Equal(ExitCodes.Done, await InitCommand.Make().Parse(
    [
        "--cluster-file", Path.Combine(_folder.FullName, "cluster.json"), .. seeds,
        .. PostgresDatabases.Clustering(fixture.Servers).SelectMany(static database => new[] { "--clustering", database }),
    ]).InvokeAsync(cancellationToken: Cancellation));

    // Nodes count as dead early only after the recovery, so that a slow first start moves no replica.
    private GeoSiloProcess Start(SiloSettings node)
    {
        Dictionary<string, string> environment = new() { ["GEO_TIME_UNTIL_DEAD_SECONDS"] = node.FirstStart ? "" : "10" };
        _processes.Add(GeoSiloProcess.Start(node, [], environment));
        return _processes[^1];
    }

    // Returns null if the request must be repeated. A repeated creation finds what the first attempt made.
    private async Task<string?> TrySendAsync(SiloSettings node, HttpMethod method, string path, string? json)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{node.HttpPort}{path}");
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        try
        {
            using var answer = await _http.SendAsync(request, Cancellation);
            var exists = method == HttpMethod.Post && json is not null && answer.StatusCode == HttpStatusCode.Conflict;
            return answer.IsSuccessStatusCode || exists ? await answer.Content.ReadAsStringAsync(Cancellation) : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task RefusedAsync(string command, string reason)
    {
        var (code, output) = await RunAsync(command);
        Assert.Contains(reason, Assert.Single(output.Split('\n')), StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, code);
    }

    private async Task<(int Code, string Output)> RunAsync(string commands)
    {
        using var shell = new Shell($$"""
            set -eu
            cd '{{_folder.FullName}}'
            geo-silo() { '{{GeoSiloProcess.Program}}' "$@"; }
            {{Kubectl}}
            {{commands}}
            """);
        return (await shell.EndAsync(), shell.Output.Trim());
    }

    private sealed class Shell(string script) : ProductProcess("shell", new("/bin/bash", ["-c", script]), TimeSpan.FromSeconds(90));
}
