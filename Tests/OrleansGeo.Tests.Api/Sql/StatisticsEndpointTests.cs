using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Views;
using OrleansGeo.Hosting;
using OrleansGeo.Reports;
using OrleansGeo.Tests.Api.Access;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Engine;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>The figures of statements, advice and sizes over REST, in <c>geo</c> and in the console.</summary>
public sealed class StatisticsEndpointTests
{
    private const string Shop = "/v1/databases/shop";

    [Fact]
    public async Task Only_a_reader_of_the_database_sees_its_figures()
    {
        using var keys = new KeyFile();
        var reader = ("Authorization", $"Bearer {keys.Add("reader", "write:shop")}");
        var stranger = ("Authorization", $"Bearer {keys.Add("stranger", "admin:other")}");
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var api = await ApiFixture.StartAsync(
            keys.Path, keys.Add("admin", "admin:*"), static app => app.MapGeoConsole(),
            services => services.AddGeoConsole().AddSingleton(cluster.StoreOf(2)));
        await api.SendAsync("POST", "/v1/databases", """{"name":"shop","primaryRegion":"us-east1","regions":["us-east1"]}""");
        (await api.SendAsync("POST", $"{Shop}/sql", """{"sql":"SELECT 'secret' AS \"<b>\""}""")).Is(200);

        var listed = await api.SendAsync("GET", $"{Shop}/statements", null as string, reader);
        var statement = listed.Is(200).Json.GetProperty("statements")[0];
        Assert.Equal(("SELECT $1 AS \"<b>\"", 1), (statement.GetProperty("text").GetString(), statement.GetProperty("calls").GetInt32()));
        Assert.Contains("SELECT $1 AS &quot;&lt;b&gt;", (await PageAsync(reader)).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("SELECT", (await PageAsync(stranger)).Text, StringComparison.Ordinal);
        foreach (var path in (string[])["statements", "advice", "sizes"])
        {
            (await api.SendAsync("GET", $"{Shop}/{path}", null as string, stranger)).Is(403);
            (await api.SendAsync("GET", $"/v1/databases/other/{path}", null as string, stranger)).Is(404);
        }

        (await api.SendAsync("DELETE", $"{Shop}/statements", null as string, reader)).Is(403);
        (await api.SendAsync("DELETE", $"{Shop}/statements")).Is(200);
        Assert.Equal("""{"statements":[],"missing":[]}""", (await api.SendAsync("GET", $"{Shop}/statements")).Text);

        async Task<Reply> PageAsync((string, string) key) =>
            (await api.SendAsync("GET", "/console/statements?db=shop", null as string, key)).Is(200);
    }

    [Fact]
    [Long]
    public void A_slow_request_shows_its_statement_only_to_a_reader_of_the_database()
    {
        var slow = new SlowRequestRecord(default, "sql", null, "ok", 1, 0, 0, null, 0, 0, null)
        {
            Statement = new("shop", "SELECT $1") { Application = "web" },
        };
        var report = new NodeReport("1", new(default, 0, 0, null, null, []), null, 1, [slow]);
        var node = new ReportedNode(JsonSerializer.Deserialize<NodeInfo>("{}")!, report, null);

        Assert.Equal(
            [("SELECT $1", "web"), (null, null)],
            ((string[])["shop", "other"]).Select(readable => SlowRequestsView.Of(new([node]), name => name == readable).Requests[0])
                .Select(static one => (one.Statement, one.Application)));
    }

    [Fact]
    [Long]
    public async Task The_output_of_geo_advice_is_a_script_that_follows_it()
    {
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var node = await LoopbackNode.StartAsync(cluster.StoreOf(2));
        using var geo = new Geo(node.Address);
        await geo.OkAsync("db", "create", "shop", "us-east1");
        await geo.OkAsync("sql", "shop", """
            CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE "Players" (id int PRIMARY KEY, team int REFERENCES teams);
            INSERT INTO teams SELECT generate_series(0, 9); INSERT INTO "Players" SELECT generate_series(1, 4000), 0
            """);
        foreach (var team in (int[])[1, 2, 3])
        {
            await geo.OkAsync("sql", "shop", $"DELETE FROM teams WHERE id = {team}");
        }

        Assert.Matches(
            @"^total ms .* statement\n\S+ +\S+ +3 +0 +3 +120\d\d +0 +us-east1 0\.0 +DELETE FROM teams WHERE id = \$1\n$",
            await geo.OkAsync("statements", "shop", "--by", "rows-read", "--limit", "1"));
        var script = await geo.OkAsync("advice", "shop");
        Assert.EndsWith("about 12000 reads of rows:\nCREATE INDEX ON public.\"Players\" (team);\n", script, StringComparison.Ordinal);
        await geo.OkAsync("sql", "shop", "--", script);
        Assert.StartsWith("-- No advice", await geo.OkAsync("advice", "shop"), StringComparison.Ordinal);
        Assert.Matches(@"\nPlayers +\d+ kB +\d+ kB +Players_team_idx \d+ kB\nteams ", await geo.OkAsync("sizes", "shop"));
        await geo.OkAsync("statements", "shop", "--reset");
        Assert.DoesNotContain("DELETE", await geo.OkAsync("statements", "shop"), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task The_advice_for_tenants_is_in_REST_in_the_console_and_in_a_script()
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var node = await LoopbackNode.StartAsync(cluster.StoreOf(7));
        await using var api = await ApiFixture.StartAsync(
            null, null, static app => app.MapGeoConsole(), services => services.AddGeoConsole().AddSingleton(cluster.StoreOf(7)));
        using var geo = new Geo(node.Address);
        await geo.OkAsync("db", "create", "shop", "us-east1", "europe-west1");
        await geo.OkAsync("sql", "shop", """
            CREATE TABLE firms (id text PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE bills (id int PRIMARY KEY, firm text) LOCALITY REGIONAL BY ROW FOLLOWS firms (firm);
            CREATE TABLE notes (id int PRIMARY KEY, firm text REFERENCES firms) LOCALITY REGIONAL BY ROW
            """);
        await geo.OkAsync("sql", "shop", "INSERT INTO firms (id, region) VALUES ('<acme>', 'us-east1'); SELECT pg_sleep(20)");
        await geo.OkAsync("sql", "shop", "SELECT * FROM notes WHERE firm = '<acme>'");
        for (var i = 0; i < 100; i++)
        {
            await geo.OkAsync("sql", "shop", "SELECT pg_sleep(0.5), count(*) FROM bills WHERE firm = '<acme>'");
        }

        var advice = (await api.SendAsync("GET", $"{Shop}/advice")).Is(200).Json.GetProperty("advice").EnumerateArray();
        Assert.Equal(["follows", "tenant-region"], advice.Select(static one => one.GetProperty("kind").GetString()));
        var page = (await api.SendAsync("GET", "/console/statements?db=shop")).Is(200).Text;
        Assert.Matches("(?s)Keep the rows of notes with their parents.*at most.*Move a tenant of firms.*&lt;acme&gt;", page);
        var script = await geo.OkAsync("advice", "shop");
        Assert.Matches(@"(?s)saved up to \d+ round trips.*\nALTER TABLE .*saved about 100 round trips.*\nUPDATE ", script);
        await geo.OkAsync("sql", "shop", "--", script);
        Assert.StartsWith("-- No advice", await geo.OkAsync("advice", "shop"), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task The_script_of_geo_advice_runs_with_line_breaks_in_names()
    {
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var node = await LoopbackNode.StartAsync(cluster.StoreOf(2));
        using var geo = new Geo(node.Address);
        await geo.OkAsync("db", "create", "shop", "us-east1");
        await geo.OkAsync("sql", "shop", $"""
            CREATE TABLE teams (id int PRIMARY KEY);
            CREATE TABLE players (id int PRIMARY KEY, "a{'\n'}team" int CONSTRAINT "one{'\n'}two{'\r'}three" REFERENCES teams);
            INSERT INTO teams SELECT generate_series(0, 9); INSERT INTO players SELECT generate_series(1, 4000), 0;
            DELETE FROM teams WHERE id = 1; DELETE FROM teams WHERE id = 2; DELETE FROM teams WHERE id = 3
            """);

        var script = await geo.OkAsync("advice", "shop");

        Assert.StartsWith(@"-- The foreign key one\ntwo\rthree has no index.", script, StringComparison.Ordinal);
        await geo.OkAsync("sql", "shop", "--", script);
    }
}
