using System.ComponentModel.DataAnnotations.Schema;
using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using OrleansGeo.Client;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Access;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Postgres;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>Names with signs in REST, geo, Npgsql, the SDK, the console and grants.</summary>
[Long]
public sealed class NameClientTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    public static TheoryData<string> Names =>
    [
        "Order Details", "Größe😀", "名前", "a.b", "a/b", "a%2Fb", "100%", "a\"b", "\"a\"", "a,b", "a=b:c", "t@1", ".", "..", "\"..\"", "*",
        " x ", "a\nb", "#?&+\\;", "lower(id)", "$jsonTexts", "=1+1", "_restoring-a-1",
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private IGeoStore Store => shop.Cluster.StoreOf(1);

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_name_passes_through_geo_and_REST(string name)
    {
        await using var node = await LoopbackNode.StartAsync(Store);
        using var geo = new Geo(node.Address);
        var (database, quoted) = (QualifiedNames.PartOf(name), QuotedNames.Quote(name));
        var table = $"{quoted}.{quoted}";
        await geo.OkAsync("db", "create", database, "us-east1");
        await geo.OkAsync("table", "create", table, "id:string", $"{quoted}:int64", "doc:json");
        await geo.OkAsync("row", "put", table, "..", $"{quoted}=7");
        await geo.OkAsync("row", "put", table, "other", $"{quoted}=8");
        await geo.OkAsync("table", "add-index", table, name, IndexSpec.ElementOf(name), "--wait");

        var page = await geo.OkAsync("scan", table, "--where", $"({quoted} < 8)", "--index", name, "--columns", quoted, "-o", "json");
        Assert.Equal([(name, "7")], RowOf(JsonElement.Parse(page).GetProperty("rows").EnumerateArray().Single().GetProperty("row")));
        var changes = await geo.OkAsync("changes", table, "--start", "rows", "--until", "now", "-o", "json");
        var change = changes.Split('\n').Select(static line => JsonElement.Parse(line))
            .First(static one => one.TryGetProperty("row", out _));
        Assert.Equal((database, 7), (change.GetProperty("table").GetString(), change.GetProperty("row").GetProperty(name).GetInt32()));
        Assert.Contains(PrintableText.Of($"{database}.{database}"), await geo.OkAsync("ranges", table), StringComparison.Ordinal);

        await geo.OkAsync("sql", database, $"UPDATE {quoted} SET doc = 'null' WHERE id = 'other'");
        var rows = await geo.OkAsync("export", table, "--format", "ndjson");
        foreach (var format in new string[][] { ["csv"], ["csv", "--bom"], ["tsv"], ["ndjson"] })
        {
            var file = geo.File($"rows.{format[0]}", await geo.OkAsync(["export", table, "--format", .. format]));
            await geo.OkAsync("sql", database, $"DELETE FROM {quoted}");
            await geo.OkAsync("import", table, file, "--run", string.Concat(format));
            Assert.Equal(rows, await geo.OkAsync("export", table, "--format", "ndjson"));
        }

        await geo.OkAsync("table", "drop-index", table, name, "--wait");
        await geo.OkAsync("table", "drop-column", table, name);
        await geo.OkAsync("table", "drop", table);
        await geo.OkAsync("table", "undrop", table);
        var row = await geo.OkAsync("row", "get", table, "..", "-o", "json");
        Assert.Equal([("id", ".."), ("doc", "")], RowOf(JsonElement.Parse(row)));
        await geo.OkAsync("sql", "shop", $"DROP DATABASE {quoted}");

        static IEnumerable<(string, string)> RowOf(JsonElement item) =>
            item.EnumerateObject().Select(static one => (one.Name, one.Value.ToString()));
    }

    [Fact]
    public async Task Npgsql_and_the_SDK_use_the_same_table()
    {
        await DefineAsync("shop", """CREATE DATABASE "My App.v2" """);
        await using var node = await LoopbackNode.StartAsync(Store);
        using var client = GeoClient.Connect(node.Address);
        var lines = await client.Database("\"My App.v2\"").EnsureTableAsync<Line>("\"a.b\"", cancellation: Cancellation);
        await using var host = await PostgresHost.StartAsync(shop);
        await using var connection = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={host.Port};Database=My App.v2;Username=app;Timeout=120;Command Timeout=120");
        await connection.OpenAsync(Cancellation);
        await using (var copy = await connection.BeginTextImportAsync("""COPY "a.b" FROM STDIN (FORMAT csv, HEADER match)""", Cancellation))
        {
            await copy.WriteAsync("id,\"Preis, \"\"€\"\"\"\ntea,4\n");
        }

        Assert.Equal(new Line("tea", 4), (await lines.Changes(ChangeStart.Rows).FirstAsync(Cancellation)).Value);
        await using var command = new NpgsqlCommand("SELECT current_database()", connection);
        Assert.Equal("My App.v2", await command.ExecuteScalarAsync(Cancellation));
    }

    [Fact]
    public async Task A_grant_opens_only_the_database_that_it_names()
    {
        string[] names = ["**", "x*", "xy", "x/y", "x%2Fy", "x.y", "x,read:shop", "X"];
        using var keys = new KeyFile();
        var secrets = names.Select((name, i) => keys.Add($"k{i}", $"read:{Uri.EscapeDataString(name).Replace(".", "%2e")}")).ToArray();
        foreach (var name in names)
        {
            await DefineAsync("shop", $"CREATE DATABASE {QuotedNames.Quote(name)}");
        }

        await using var node = await LoopbackNode.StartAsync(Store, keys.Path);

        foreach (var (own, secret) in names.Zip(secrets))
        {
            using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", secret) } };
            foreach (var database in names.Append("shop"))
            {
                var path = $"{node.Address}/v1/databases/{Uri.EscapeDataString(QualifiedNames.PartOf(database))}";
                using var reply = await http.GetAsync(new Uri(path), Cancellation);
                Assert.Equal(database == own ? HttpStatusCode.OK : HttpStatusCode.Forbidden, reply.StatusCode);
            }
        }
    }

    [Theory]
    [InlineData("read:%2A", "*")]
    [InlineData("read:My%20App", "My App")]
    [InlineData("read:shop%2Eorders", "\"shop.orders\"")]
    [InlineData("read:shop.orders", null)]
    [InlineData("read:shop*", null)]
    [InlineData("read:100%", null)]
    [InlineData("read:%FF", null)]
    [InlineData("read:%00", null)]
    public void A_grant_has_the_signs_of_a_name_only_as_escapes(string text, string? database)
    {
        var right = Rights.StoreRight.Parse(text);

        Assert.Equal((database, database is null ? null : text), (right?.Database, right?.ToString()));
    }

    [Fact]
    public async Task Headers_and_the_console_escape_names()
    {
        await DefineAsync("shop", """CREATE DATABASE "<b> ?" """);
        await using var api = await ApiFixture.StartAsync(
            map: static app => app.MapGeoConsole(), services: services => services.AddGeoConsole().AddSingleton(Store));
        const string Database = "%3Cb%3E%20%3F";
        const string Table = "%22..%2F%C3%A4%2541%22";

        var created = await api.SendAsync("POST", $"/v1/databases/{Database}/tables", """
            {"name": "\"../ä%41\"", "columns": [{"name": "<i>", "type": "string"}, {"name": "..", "type": "int64"}], "primaryKey": ["<i>"]}
            """);
        Assert.Equal($"/v1/databases/{Database}/tables/{Table}", created.Is(201).Headers.Location);
        Assert.Equal(
            "attachment; filename=\"_..___41_.csv\"; filename*=UTF-8''_.._%C3%A4_41_.csv",
            (await api.SendAsync("GET", $"{created.Headers.Location}/rows:export?format=csv")).Is(200).Headers.ContentDisposition);

        var columns = (await api.SendAsync("GET", $"/console/tables/{Database}/{Table}/columns")).Is(200).Text;
        var rows = (await api.SendAsync("GET", $"/console/tables/{Database}/{Table}/rows")).Is(200).Text;
        Assert.Contains($"DELETE {created.Headers.Location}/columns/%22..%22", columns, StringComparison.Ordinal);
        Assert.Contains($"#/tables/{Database}/{Table}/rows?new=", rows, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"<b> \?|<i>(?!</i>)", columns + rows);
    }

    private async Task DefineAsync(string database, string text) =>
        Assert.Null((await Store.ExecuteSqlAsync(database, new(text, []), ReadBound.Strong, new(TimeSpan.FromMinutes(1)), default)).Error);

    private sealed record Line(string Id, [property: Column("Preis, \"€\"")] long Price);
}
