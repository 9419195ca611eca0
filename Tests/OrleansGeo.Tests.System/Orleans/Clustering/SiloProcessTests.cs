using System.Net;
using System.Text.Json.Nodes;
using Npgsql;
using Orleans.Runtime;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Membership;
using OrleansGeo.Security;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Deployment.Certificates;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>Real geo-silo processes on real PostgreSQL servers.</summary>
[Collection(PostgresServers.Name)]
public sealed class SiloProcessTests(PostgresFixture fixture) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-silo-");
    private readonly List<GeoSiloProcess> _processes = [];

    private string ClusterPath => Path.Combine(_folder.FullName, "cluster.json");

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Silo_that_is_stopped_while_it_starts_reports_no_failure()
    {
        // The new node stays in its start, because no member runs that could admit it.
        var seed = (await PrepareAsync(1, PostgresDatabases.Clustering(fixture.Servers)))[0];
        var silo = Start(seed with { Name = "n2", FirstStart = false });
        await silo.UntilAsync(
            "it starts", async () => await silo.ReasonNotReadyAsync() is """{"ready":false,"reasons":["this node is starting"]}""");
        await silo.StopAsync();
        Assert.DoesNotContain("geo-silo:", silo.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task Silos_without_one_database_form_a_cluster_and_replace_a_killed_silo()
    {
        var settings = await PrepareAsync(3, PostgresDatabases.Clustering(fixture.Servers));
        var lost = fixture.Servers[1];
        lost.Kill();
        try
        {
            var silos = settings.Select(Start).ToList();
            await Task.WhenAll(silos.Select(silo => silo.ReadyAsync()));
            await CreateTableAsync(silos[0], silos[1]);
            await PutAsync(silos[2], "before");

            await silos[2].KillAsync();
            await UntilAsync(silos[0], "the killed silo was evicted", rows => rows.Count(IsDead) == 1 && rows.Count(IsActive) == 2);
            await PutAsync(silos[0], "after");
            Assert.Contains("\"pop\":7", await silos[1].GetAsync("/v1/databases/geo/tables/city/rows/before"), StringComparison.Ordinal);

            var again = Start(settings[2] with { FirstStart = false });
            await again.ReadyAsync();
            await UntilAsync(again, "it is back", rows => rows.Count(row => IsActive(row) && row.SiloName == "n3") == 1);
            Assert.Contains("\"pop\":7", await again.GetAsync("/v1/databases/geo/tables/city/rows/after"), StringComparison.Ordinal);
        }
        finally
        {
            lost.Launch();
        }
    }

    [Fact]
    [Long]
    public async Task Silo_merges_cold_ranges_and_has_their_rows_after_a_kill()
    {
        var settings = (await PrepareAsync(1, PostgresDatabases.Clustering(fixture.Servers)))[0];
        using var silo = GeoSiloProcess.Start(settings, [], new Dictionary<string, string> { ["GEO_MERGE_AFTER_SECONDS"] = "1" });
        await silo.ReadyAsync();
        await CreateTableAsync(silo, silo);
        await PutAsync(silo, "zurich");
        var range = JsonNode.Parse(await silo.GetAsync("/v1/ranges?table=geo.city"))!["ranges"]![0]!["id"];
        await silo.SendAsync(HttpMethod.Post, $"/v1/ranges/{range}/split", """{"at":["m"]}""", HttpStatusCode.OK);
        await silo.UntilAsync("the ranges are merged", async () => (await silo.GetAsync("/metrics")).Split('\n').Any(static line =>
            line.StartsWith("orleansgeo_merge_applied_total", StringComparison.Ordinal) && line.EndsWith(" 1", StringComparison.Ordinal)));
        await silo.KillAsync();

        var again = Start(settings with { FirstStart = false });
        await again.ReadyAsync();
        Assert.Contains("\"pop\":7", await again.GetAsync("/v1/databases/geo/tables/city/rows/zurich"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_without_a_majority_exits_with_one_line_and_starts_later()
    {
        var first = (await PrepareAsync(3, PostgresDatabases.Clustering(fixture.Servers)))[0];
        fixture.Servers[0].Kill();
        fixture.Servers[1].Kill();
        try
        {
            var refused = Start(first);
            Assert.Equal(ExitCodes.Failed, await refused.EndAsync());
            var line = Assert.Single(refused.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
            Assert.StartsWith("geo-silo: The membership has no majority of its databases: ", line, StringComparison.Ordinal);
            Assert.Contains("; 'ap': Failed to connect to 127.0.0.1", line, StringComparison.Ordinal);
            Assert.EndsWith("prepare the databases with 'geo-silo init'.", line, StringComparison.Ordinal);
        }
        finally
        {
            fixture.Servers[0].Launch();
            fixture.Servers[1].Launch();
        }

        var started = Start(first);
        await UntilAsync(started, "it is a member", rows => rows.Any(IsActive));
    }

    [Fact]
    [Long]
    public async Task Two_silos_with_one_database_notice_that_one_dies_and_returns()
    {
        var settings = await PrepareAsync(2, [fixture.Servers[0].ConnectionString]);
        var silos = settings.Select(Start).ToList();
        await Task.WhenAll(silos.Select(silo => silo.ReadyAsync()));
        Assert.Equal("n1 Active, n2 Active", await RowsAsync());
        await silos[1].KillAsync();
        await silos[0].UntilAsync("the killed silo was declared dead", async () => await RowsAsync() == "n1 Active, n2 Dead");

        var again = Start(settings[1] with { FirstStart = false });
        await again.ReadyAsync();
        await again.UntilAsync("it is back", async () => await RowsAsync() == "n1 Active, n2 Active, n2 Dead");
        await again.StopAsync();
        Assert.Equal("n1 Active, n2 Dead, n2 Dead", await RowsAsync());
    }

    [Fact]
    [Long]
    public async Task Silo_with_another_authority_exits_immediately_and_names_it()
    {
        using var authority = new TestAuthority();
        using var other = new TestAuthority();
        var settings = await PrepareAsync(2, [fixture.Servers[0].ConnectionString]);
        var member = Start(settings[0], authority.Issue("n1"));
        await member.UntilAsync("it is a member", async () => await RowsAsync() == "n1 Active");

        var wrong = other.Issue("n2");
        var refused = Start(settings[1], wrong);
        Assert.Equal(ExitCodes.Usage, await refused.EndAsync());

        // Orleans may also log that it could not connect.
        var line = Assert.Single(refused.Output.Split('\n'), static line => line.StartsWith("geo-silo: ", StringComparison.Ordinal));
        Assert.StartsWith(
            $"geo-silo: The certificate of the silo at 127.0.0.1:{settings[0].SiloPort} is not signed by the authority in "
                + wrong.Authority, line, StringComparison.Ordinal);

        await Start(settings[1], authority.Issue("n2")).ReadyAsync();
    }

    private static async Task CreateTableAsync(GeoSiloProcess one, GeoSiloProcess other)
    {
        await one.SendAsync(
            HttpMethod.Post, "/v1/databases", """{"name":"geo","primaryRegion":"r1","regions":["r1"]}""", HttpStatusCode.Created);
        await other.SendAsync(
            HttpMethod.Post,
            "/v1/databases/geo/tables",
            """
            {"name":"city","primaryKey":["name"],"columns":[{"name":"name","type":"string"},{"name":"pop","type":"int64"}]}
            """,
            HttpStatusCode.Created);
    }

    private static bool IsActive(MemberRow row) => row.Status == (int)SiloStatus.Active;

    private static bool IsDead(MemberRow row) => row.Status == (int)SiloStatus.Dead;

    private static Task<string> PutAsync(GeoSiloProcess silo, string city) => silo.SendAsync(
        HttpMethod.Put, $"/v1/databases/geo/tables/city/rows/{city}", """{"pop":7}""", HttpStatusCode.Created);

    // Returns the rows of this cluster in the single database.
    private async Task<string> RowsAsync()
    {
        await using var source = NpgsqlDataSource.Create(fixture.Servers[0].ConnectionString + ";Pooling=false");
        await using var command = source.CreateCommand("SELECT name, status FROM geo_silos WHERE cluster = $1");
        command.Parameters.AddWithValue(ClusterFile.Read(ClusterPath).ClusterId);
        await using var rows = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        var silos = new List<string>();
        while (await rows.ReadAsync(TestContext.Current.CancellationToken))
        {
            silos.Add($"{rows.GetString(0)} {(SiloStatus)rows.GetInt32(1)}");
        }

        return string.Join(", ", silos.Order(StringComparer.Ordinal));
    }

    // Creates a cluster with one node in each zone of a region, like a user.
    private async Task<IReadOnlyList<SiloSettings>> PrepareAsync(int nodes, IReadOnlyList<string> clustering)
    {
        await PostgresDatabases.ForgetClustersAsync(fixture.Servers);
        SiloSettings[] settings =
        [
            .. Enumerable.Range(1, nodes).Select(node => new SiloSettings
            {
                Name = $"n{node}",
                Region = "r1",
                Zone = $"r1-{node}",
                Data = Path.Combine(_folder.FullName, $"n{node}"),
                FirstStart = true,

                // One node has the cluster file, and the others read it from the databases.
                ClusterFile = node == 1 ? ClusterPath : null,
                SiloPort = FreePorts.Next(),
                GatewayPort = FreePorts.Next(),
                HttpPort = FreePorts.Next(),
                Clustering = clustering,
            }),
        ];
        var made = InitCommand.Make().Parse(
        [
            "--cluster-file", ClusterPath,
            .. settings.SelectMany(static node =>
                new[] { "--seed", $"{node.Name}={node.Region}/{node.Zone}@http://127.0.0.1:{node.HttpPort}" }),
            .. clustering.SelectMany(static database => new[] { "--clustering", database }),
        ]);
        Assert.Equal(ExitCodes.Done, await made.InvokeAsync(cancellationToken: TestContext.Current.CancellationToken));
        return settings;
    }

    private GeoSiloProcess Start(SiloSettings settings, CertificateFiles files) => Start(settings, new Dictionary<string, string>
    {
        ["GEO_TLS_CERTIFICATE"] = files.Certificate,
        ["GEO_TLS_KEY"] = files.Key,
        ["GEO_TLS_AUTHORITY"] = files.Authority!,
    });

    private GeoSiloProcess Start(SiloSettings settings) => Start(settings, new Dictionary<string, string>());

    private GeoSiloProcess Start(SiloSettings settings, Dictionary<string, string> environment)
    {
        var process = GeoSiloProcess.Start(settings, [], environment);
        _processes.Add(process);
        return process;
    }

    private async Task UntilAsync(GeoSiloProcess silo, string what, Func<IReadOnlyCollection<MemberRow>, bool> holds)
    {
        await using var register = MembershipRegister.Of(
            ClusterFile.Read(ClusterPath).ClusterId,
            ClusterDatabases.Options(PostgresDatabases.Clustering(fixture.Servers)),
            TimeProvider.System,
            new RecordedLog<MembershipRegister>());
        await silo.UntilAsync(what, async () => holds([.. (await register.ReadAsync()).Rows.Values]));
    }
}
