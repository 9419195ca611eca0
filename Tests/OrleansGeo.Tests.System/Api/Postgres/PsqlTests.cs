using OrleansGeo.Api.Access;
using OrleansGeo.Demo;
using OrleansGeo.Expressions;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Deployment.Certificates;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>The SQL ports of the demo and of a silo process, with psql.</summary>
[Collection(SharedDemo.Name)]
public sealed class PsqlTests(DemoFixture demo) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-psql-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Command_of_the_banner_works_before_and_after_a_crash()
    {
        using (var client = new DemoClient())
        {
            await Movr.EnsureAsync(demo.Host, client, TestContext.Current.CancellationToken);
        }

        var printed = new StringWriter();
        DemoBanner.Print(DemoOutput.ForWriter(printed), demo.Host, new());
        var words = printed.ToString().Split('\n').Single(static line => line.StartsWith("psql ", StringComparison.Ordinal))
            .Split(' ')[1..];
        string[] query = [.. words, "-c", "SELECT id FROM payments WHERE id = 7"];
        Assert.Equal("7", await PsqlWhenAvailableAsync(query));
        try
        {
            using var crashed = await demo.FaultAsync("""{"crash":{"node":"n1"}}""");
            Assert.Equal("7", await PsqlWhenAvailableAsync(query));
        }
        finally
        {
            await demo.HealAsync();
        }
    }

    [Fact]
    public async Task Cancel_request_at_another_node_ends_the_statement()
    {
        await using var client = await RawClient.OpenAsync(demo.Host.Cluster.Find("n2")!.SqlAddress!.Port);
        Assert.Equal("ok, ready I", await client.Startup("user", "postgres").ReadAsync());
        var answer = client.Query("SELECT pg_sleep(30)").ReadAsync();

        // A request that arrives before the statement has no effect.
        await Eventually.HoldsAsync("the statement has ended", async () =>
        {
            await using var canceller = await RawClient.OpenAsync(demo.Host.Cluster.Find("n8")!.SqlAddress!.Port);
            await canceller.Packet(RawClient.CancelCode, client.Key.ProcessId, client.Key.Secret).ReadAsync();
            return answer.IsCompleted;
        });
        Assert.Equal("ERROR 57014, ready I", await answer);
    }

    [Fact]
    public async Task Silo_accepts_an_API_key_from_psql_only_over_TLS()
    {
        using var authority = new TestAuthority();
        var (files, keys, port) = (authority.Issue("sql"), Path.Combine(_folder.FullName, "keys"), FreePorts.Next());
        using var key = new StringWriter();
        Assert.Equal(0, KeyCommand.Run("admin", ["admin:*"], keys, key, TextWriter.Null, []));
        var settings = DevCommand.Prepare(
            new() { HttpPort = FreePorts.Next(), GatewayPort = 0 }, Path.Combine(_folder.FullName, "node"), null);
        using var silo = GeoSiloProcess.Start(settings, [], new Dictionary<string, string>
        {
            ["GEO_SQL_PORT"] = $"{port}",
            ["GEO_API_KEYS"] = keys,
            ["GEO_HTTPS_CERTIFICATE"] = files.Certificate,
            ["GEO_HTTPS_KEY"] = files.Key,
        });
        var plain = $"host=localhost hostaddr=127.0.0.1 port={port} dbname=postgres password={key.ToString().Trim()}";
        var secure = $"{plain} sslmode=verify-full sslrootcert={authority.Path}";
        await silo.UntilAsync("psql connects", () => Task.FromResult(Psql([secure, "-c", "SELECT 1"]) == "1"));
        Assert.Equal(
            "CREATE DATABASE\nCREATE TABLE\nINSERT 0 1\n1|tea",
            Psql(
            [
                secure, "-c", "CREATE DATABASE shop", "-c", @"\set QUIET on", "-c", @"\c shop", "-c", @"\set QUIET off",
                "-c", "CREATE TABLE drinks (id int PRIMARY KEY, name text)",
                "-c", "INSERT INTO drinks VALUES (1, 'tea'); SELECT * FROM drinks",
            ]));
        Assert.Contains("this node requires TLS", Psql([$"{plain} sslmode=disable", "-c", "SELECT 1"]), StringComparison.Ordinal);
        Assert.Contains("password authentication failed", Psql([$"{secure} password=x", "-c", "SELECT 1"]), StringComparison.Ordinal);
        await silo.StopAsync();
    }

    // On a busy machine, heartbeats can be so late that a node takes the others for lost. Retry does the same for REST.
    private static Task<string> PsqlWhenAvailableAsync(string[] arguments) => Eventually.GetAsync(
        "the cluster is available",
        () => Task.FromResult(Psql(["-v", "VERBOSITY=sqlstate", .. arguments])),
        static output => output != $"ERROR:  {SqlStates.CannotConnectNow}");

    private static string Psql(string[] arguments)
    {
        var (_, output, errors) = InstalledTool.Run("psql", ["-X", "-At", "-w", .. arguments], "psql has not connected");
        return (output + errors).Trim();
    }
}
