using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>Silos that begin with an earlier release, and the data that must outlast their upgrade.</summary>
internal sealed class UpgradedCluster : IAsyncDisposable
{
    public const string Database = "released";
    public const string Restored = "restored";

    private const string Row = """{"name":"tea","price":4}""";
    private const string QueryOfTables = "SELECT * FROM kinds JOIN notes ON kind = id WHERE lower(name) = 'tea'";

    private const string Tables = """
        CREATE TABLE kinds (
            id serial PRIMARY KEY, name text, plain json, doc jsonb, term interval, price numeric(6,2) CHECK (price > 0), ratio real,
            tags numeric[]);
        CREATE UNIQUE INDEX ON kinds (lower(name));
        CREATE TABLE notes (kind integer REFERENCES kinds ON DELETE CASCADE, note char(4));
        INSERT INTO kinds VALUES (DEFAULT, 'Tea', '{"b": 1, "a": 2.50}', '{"price": 19.90}', '100 days', 4.5, 0.1, '{1.50}');
        INSERT INTO notes VALUES (1, 'hot')
        """;

    private const string Objects = """
        CREATE TYPE mood AS ENUM ('sad', 'glad');
        CREATE TABLE people (id serial PRIMARY KEY, mood mood DEFAULT 'glad', greeting text);
        CREATE FUNCTION greet(one mood) RETURNS text LANGUAGE sql AS $$ SELECT 'so ' || one::text $$;
        CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.greeting := greet(NEW.mood); RETURN NEW; END $$;
        CREATE TRIGGER fill BEFORE INSERT ON people FOR EACH ROW EXECUTE FUNCTION fill();
        CREATE VIEW happy AS SELECT greeting FROM people WHERE mood > 'sad';
        INSERT INTO people (mood) VALUES ('sad'), (DEFAULT)
        """;

    private readonly DirectoryInfo _backups = Directory.CreateTempSubdirectory("geo-upgrade-");
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { { "Geo-Timeout-Ms", "60000" } } };
    private string? _rowsOfTables;

    private UpgradedCluster()
    {
    }

    public NineSilos Silos { get; private set; } = null!;

    public SiloVersion Earlier { get; private set; } = null!;

    public SiloVersion Current => WithBackups(SiloVersion.Current);

    public static async Task<UpgradedCluster> StartAsync(NineSilosFixture shared, ReleasedBuild build, int regions)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");

        // Two cores are too few for two clusters. The next test that needs the shared cluster starts it again.
        await shared.DisposeAsync();
        var earlier = build.Silo();
        var cluster = new UpgradedCluster();
        cluster.Earlier = cluster.WithBackups(earlier);
        cluster.Silos = await NineSilos.StartAsync(cluster.Earlier, regions);
        return cluster;
    }

    /// <summary>Creates the database with a table of REST.</summary>
    public async Task CreateRowsAsync()
    {
        await SendAsync(
            HttpMethod.Post, "/v1/databases", $$"""{"name":"{{Database}}","primaryRegion":"us-east1","regions":["us-east1"]}""");
        await SendAsync(HttpMethod.Post, $"/v1/databases/{Database}/tables", """
            {"name":"prices","columns":[{"name":"name","type":"string"},{"name":"price","type":"int64"}],"primaryKey":["name"]}
            """);
        await SendAsync(HttpMethod.Put, $"/v1/databases/{Database}/tables/prices/rows/tea", Row);
    }

    public async Task CheckRowsAsync(string database) =>
        Assert.Equal(Row, (await SendAsync(HttpMethod.Get, $"/v1/databases/{database}/tables/prices/rows/tea")).ToJsonString());

    /// <summary>Adds tables of SQL with a sequence, a check, an index and a foreign key.</summary>
    public async Task CreateTablesAsync()
    {
        await SqlAsync(Database, Tables);
        _rowsOfTables = await SqlAsync(Database, QueryOfTables);
        Assert.Contains("100 days", _rowsOfTables, StringComparison.Ordinal);
    }

    public async Task CheckTablesAsync(string database)
    {
        Assert.Equal(_rowsOfTables, await SqlAsync(database, QueryOfTables));
        Assert.Equal("[]", await SqlAsync(database, "INSERT INTO kinds (name) VALUES ('TEA') ON CONFLICT DO NOTHING RETURNING id"));
        Assert.Equal("[[true]]", await SqlAsync(database, "INSERT INTO kinds (name) VALUES ('Milk') RETURNING id > 1"));
        Assert.Equal("[[0]]", await SqlAsync(database, "DELETE FROM kinds; SELECT count(*) FROM notes"));
    }

    /// <summary>Adds an enum, two functions, a trigger and a view.</summary>
    public Task CreateObjectsAsync() => SqlAsync(Database, Objects);

    public async Task CheckObjectsAsync(string database) => Assert.Equal(
        """[["so glad"],["so glad"]]""", await SqlAsync(database, "INSERT INTO people DEFAULT VALUES; SELECT * FROM happy"));

    public Task BackUpAsync() => RunAsync("/v1/backups/disk", $$"""{"database":"{{Database}}","name":"old"}""");

    public Task RestoreAsync() => RunAsync("/v1/backups/disk/old/restore", $$"""{"database":"{{Restored}}"}""");

    /// <summary>Waits until the second node shows this cluster version and these older nodes.</summary>
    public Task ShowsAsync(string expected) => Eventually.HoldsAsync($"the cluster version and the older nodes are {expected}", async () =>
    {
        var cluster = await SendAsync(HttpMethod.Get, "/v1/cluster");
        return $"{cluster["clusterVersion"]} {cluster["olderNodes"]!.ToJsonString()}" == expected;
    });

    /// <summary>Returns the rows of the last statement.</summary>
    public async Task<string> SqlAsync(string database, string sql)
    {
        var answer = await SendAsync(HttpMethod.Post, $"/v1/databases/{database}/sql", new JsonObject { ["sql"] = sql }.ToJsonString());
        return answer["results"]!.AsArray()[^1]!["rows"]?.ToJsonString() ?? "";
    }

    public async ValueTask DisposeAsync()
    {
        await Silos.DisposeAsync();
        _http.Dispose();
        _backups.Delete(recursive: true);
    }

    private SiloVersion WithBackups(SiloVersion version) => version.With("GEO_BACKUP_LOCATION", $"disk={_backups.FullName}");

    private async Task RunAsync(string path, string body)
    {
        var id = (await SendAsync(HttpMethod.Post, path, body))["id"];
        var operation = await Eventually.GetAsync(
            "the operation has ended", () => SendAsync(HttpMethod.Get, $"/v1/operations/{id}"), static one => one["ended"] is not null);
        Assert.True((string?)operation["state"] == "done", operation.ToJsonString());
    }

    private async Task<JsonNode> SendAsync(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(Silos.Nodes[1].Address, path));
        request.Content = body is null ? null : JsonContent.Create(JsonNode.Parse(body));
        using var response = await _http.SendAsync(request);
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {answer}");
        return JsonNode.Parse(answer.Length == 0 ? "{}" : answer)!;
    }
}
