using System.Text.Json;

namespace OrleansGeo.Tests.Api;

public sealed class ResourceTests : IAsyncLifetime
{
    private ApiFixture _api = null!;

    public async ValueTask InitializeAsync() => _api = await ApiFixture.StartAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Database_can_be_created_shown_listed_and_dropped()
    {
        var body = """
            {"name":"shop","primaryRegion":"us-east1","regions":["us-east1","us-west1","europe-west1"],"survive":"region",
             "secondaryRegion":"us-west1"}
            """;
        var created = (await _api.SendAsync("POST", "/v1/databases", body)).Is(201);
        Assert.Equal("/v1/databases/shop", created.Headers.Location.ToString());
        var got = (await _api.SendAsync("GET", "/v1/databases/shop")).Is(200).Json;
        Assert.Equal(created.Text, got.GetRawText());
        Assert.Equal("region", got.GetProperty("survive").GetString());
        Assert.Equal("us-west1", got.GetProperty("secondaryRegion").GetString());
        Assert.Equal("default", got.GetProperty("placement").GetString());
        Assert.Equal(JsonValueKind.Null, got.GetProperty("witnessRegion").ValueKind);
        var names = (await _api.SendAsync("GET", "/v1/databases")).Json.GetProperty("databases").EnumerateArray()
            .Select(one => one.GetProperty("name").GetString());
        Assert.Equal(["geo", "shop"], names);
        (await _api.SendAsync("POST", "/v1/databases", body)).IsProblem(409, "database-exists", "name");
        (await _api.SendAsync("DELETE", "/v1/databases/shop")).Is(204);
        (await _api.SendAsync("GET", "/v1/databases/shop")).IsProblem(404, "database-not-found", "database");
        (await _api.SendAsync("DELETE", "/v1/databases/geo")).IsProblem(422, "database-not-empty", "db");
    }

    [Fact]
    public async Task Regional_by_row_table_shows_how_regions_are_computed()
    {
        const string Locality = """
            {"type":"regional-by-row","column":"home","rehome":"never",
             "as":[{"region":"us-west1","when":{"city":["Bend","Reno"],"paid":[true]}},{"region":"us-east1"}]}
            """;
        var created = (await _api.SendAsync("POST", "/v1/databases/geo/tables", $$"""
            {"name":"t","primaryKey":["id"],
             "columns":[{"name":"id","type":"string"},{"name":"city","type":"string"},{"name":"paid","type":"bool"}],
             "locality":{{Locality.Replace("[true]", "true", StringComparison.Ordinal)}}}
            """)).Is(201);
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(Locality), created.Json.GetProperty("locality")));
        const string Rows = "/v1/databases/geo/tables/t/rows";
        (await _api.SendAsync("PUT", $"{Rows}/a", """{"city":"Reno","paid":true}""")).Is(201);
        (await _api.SendAsync("PUT", $"{Rows}/b", """{"city":"Reno"}""")).Is(201);
        Assert.Equal("us-west1", (await _api.SendAsync("GET", $"{Rows}/a")).Is(200).Json.GetProperty("home").GetString());
        var there = (await _api.SendAsync("GET", $"{Rows}?region=us-east1")).Is(200).Json.GetProperty("rows");
        Assert.Equal("b", Assert.Single(there.EnumerateArray()).GetProperty("key")[0].GetString());
        (await _api.SendAsync("GET", $"{Rows}?region=mars")).IsProblem(422, "region-not-in-database", "region");
    }

    [Fact]
    public async Task Table_can_be_created_changed_listed_and_dropped()
    {
        var created = (await _api.SendAsync("POST", "/v1/databases/geo/tables", """
            {"name":"t","columns":[{"name":"id","type":"uuid","default":"gen_random_uuid()"},
             {"name":"Note","type":"string","default":"none (yet)"},
             {"name":"n","type":"decimal","nullable":false,"default":1.50}],"primaryKey":["id"],
             "locality":{"type":"regional","region":"us-west1"},"survive":"region"}
            """)).Is(201);
        Assert.Equal("/v1/databases/geo/tables/t", created.Headers.Location.ToString());
        var table = created.Json;
        Assert.Equal("us-west1", table.GetProperty("homeRegion").GetString());
        Assert.Equal("""{"type":"regional","region":"us-west1"}""", table.GetProperty("locality").GetRawText());
        Assert.Equal(
            """{"name":"id","type":"uuid","nullable":false,"default":"gen_random_uuid()"}""", table.GetProperty("columns")[0].GetRawText());
        Assert.Equal("""{"name":"n","type":"decimal","nullable":false,"default":"1.50"}""", table.GetProperty("columns")[2].GetRawText());
        Assert.Equal("region", table.GetProperty("effectiveSurvive").GetString());

        var row = (await _api.SendAsync("POST", "/v1/databases/geo/tables/t/rows", "{}")).Is(201);
        Assert.Equal($"/v1/databases/geo/tables/t/rows/{row.Json.GetProperty("id").GetString()}", row.Headers.Location.ToString());
        Assert.Equal("none (yet)", row.Json.GetProperty("Note").GetString());

        var changed = (await _api.SendAsync("PATCH", "/v1/databases/geo/tables/t", """{"addColumns":[{"name":"x","type":"bool"}]}"""))
            .Is(200);
        Assert.Equal(2, changed.Json.GetProperty("schemaVersion").GetInt32());
        Assert.Equal(JsonValueKind.Null, (await _api.SendAsync("GET", row.Headers.Location.ToString())).Json.GetProperty("x").ValueKind);
        (await _api.SendAsync("PATCH", "/v1/databases/geo/tables/t", """{"addColumns":[]}""")).IsProblem(422, "empty-list", "addColumns");
        (await _api.SendAsync("PATCH", "/v1/databases/geo/tables/t", """{"dropColumns":["x"],"addColumns":[]}""")).Is(422);

        var names = (await _api.SendAsync("GET", "/v1/databases/geo/tables")).Json.GetProperty("tables").EnumerateArray()
            .Select(one => one.GetProperty("name").GetString());
        Assert.Equal(["city", "pair", "t"], names);
        (await _api.SendAsync("DELETE", "/v1/databases/geo/tables/t")).Is(204);
        (await _api.SendAsync("GET", "/v1/databases/geo/tables/t")).IsProblem(404, "table-not-found", "table");
        (await _api.SendAsync("GET", "/v1/databases/geo/tables/t/rows/x")).IsProblem(404, "table-not-found", "table");
    }

    [Fact]
    public async Task Global_table_has_its_home_in_the_primary_region_and_stores_rows()
    {
        var table = (await _api.SendAsync("POST", "/v1/databases/geo/tables", """
            {"name":"rates","columns":[{"name":"pair","type":"string"},{"name":"rate","type":"decimal"}],"primaryKey":["pair"],
             "locality":{"type":"global","except":["us-west1"]}}
            """)).Is(201).Json;
        Assert.Equal("""{"type":"global","except":["us-west1"]}""", table.GetProperty("locality").GetRawText());
        Assert.Equal("us-east1", table.GetProperty("homeRegion").GetString());
        (await _api.SendAsync("PUT", "/v1/databases/geo/tables/rates/rows/eurusd", """{"rate":"1.07"}""")).Is(201);
        var row = (await _api.SendAsync("GET", "/v1/databases/geo/tables/rates/rows/eurusd")).Is(200).Json;
        Assert.Equal("1.07", row.GetProperty("rate").GetString());
        (await _api.SendAsync("DELETE", "/v1/databases/geo/tables/rates")).Is(204);
    }

    [Fact]
    public async Task Cluster_nodes_and_latencies_are_shown()
    {
        Assert.Equal("c-1", (await _api.SendAsync("GET", "/v1/cluster")).Is(200).Json.GetProperty("clusterId").GetString());
        var node = (await _api.SendAsync("GET", "/v1/nodes")).Is(200).Json.GetProperty("nodes")[1];
        Assert.Equal("us-west1", node.GetProperty("region").GetString());
        Assert.Equal(66.2, node.GetProperty("rttMs").GetDouble());
        Assert.Equal(
            66.2, (await _api.SendAsync("GET", "/v1/latencies")).Is(200).Json.GetProperty("latencies")[0].GetProperty("rttMs").GetDouble());
    }

    [Fact]
    public async Task An_unfinished_table_is_marked_in_tables_databases_and_ranges()
    {
        const string Name = "_restoring-61d9-2";
        const string Mark = """{"operation":"61d9","number":2}""";
        Assert.False((await _api.SendAsync("GET", "/v1/databases/geo")).Is(200).Json.TryGetProperty("unfinishedTables", out _));
        Assert.False((await _api.SendAsync("GET", "/v1/databases/geo/tables/city")).Is(200).Json.TryGetProperty("unfinished", out _));
        _api.Store.AddTable("geo", new(Name, [new("id", DatumType.String)], ["id"], new TableLocality.Regional()));
        var database = (await _api.SendAsync("GET", "/v1/databases/geo")).Is(200).Json;
        Assert.Equal($"[\"{Name}\"]", database.GetProperty("unfinishedTables").GetRawText());
        Assert.Contains(Name, database.GetProperty("tables").EnumerateArray().Select(static table => table.GetString()));
        var described = (await _api.SendAsync("GET", $"/v1/databases/geo/tables/{Name}")).Is(200).Json;
        Assert.Equal(Mark, described.GetProperty("unfinished").GetRawText());
        var range = (await _api.SendAsync("GET", $"/v1/ranges?table=geo.{Name}")).Is(200).Json.GetProperty("ranges")[0];
        Assert.Equal(Mark, range.GetProperty("owner").GetProperty("unfinished").GetRawText());
    }

    [Fact]
    public async Task Ranges_can_be_listed_split_and_transferred_manually()
    {
        var ranges = (await _api.SendAsync("GET", "/v1/ranges?table=geo.pair")).Is(200).Json.GetProperty("ranges");
        Assert.Equal(1, ranges.GetArrayLength());
        Assert.Equal("""{"kind":"table","database":"geo","table":"pair"}""", ranges[0].GetProperty("owner").GetRawText());
        var id = ranges[0].GetProperty("id").GetInt64();
        Assert.Equal(
            "b/7",
            (await _api.SendAsync("POST", $"/v1/ranges/{id}/split", """{"at":["b",7]}""")).Is(200).Json.GetProperty("end").GetString());
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/split")).Is(200);
        Assert.Equal(3, (await _api.SendAsync("GET", "/v1/ranges?table=geo.pair")).Json.GetProperty("ranges").GetArrayLength());
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/split", """{"at":["b","x"]}""")).IsProblem(422, "wrong-type", "at[1]");
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/split", """{"at":["b",1,2]}""")).IsProblem(422, "wrong-key-length", "at");
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/split", """{"at":"b"}""")).IsProblem(422, "wrong-type", "at");
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/split", """{"key":["b"]}""")).IsProblem(422, "unknown-member", "key");
        (await _api.SendAsync("POST", "/v1/ranges/999/split", """{"at":["b"]}""")).IsProblem(404, "unknown-range", "id");
        (await _api.SendAsync("POST", "/v1/ranges/999/split")).IsProblem(404, "unknown-range", "id");
        (await _api.SendAsync("POST", "/v1/ranges/r1/split")).IsProblem(400, "bad-id", "id");
        Assert.Equal(
            "n2",
            (await _api.SendAsync("POST", $"/v1/ranges/{id}/transfer-leader", """{"node":"n2"}""")).Is(200).Json.GetProperty("leaseholder")
                .GetString());
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/transfer-leader", """{"node":"n9"}""")).IsProblem(404, "unknown-node", "node");
        (await _api.SendAsync("POST", $"/v1/ranges/{id}/transfer-leader", "{}")).IsProblem(422, "missing-member", "node");
    }

    [Fact]
    public async Task Probes_report_health_with_their_status()
    {
        Assert.Equal("ok", (await _api.SendAsync("GET", "/livez")).Is(200).Text);
        Assert.Equal("""{"ready":true,"reasons":[]}""", (await _api.SendAsync("GET", "/readyz")).Is(200).Text);
        _api.Store.Ready = new(false, ["r7 has no leaseholder"]);
        Assert.Equal("""{"ready":true,"reasons":[]}""", (await _api.SendAsync("GET", "/readyz")).Is(200).Text);
        _api.Store.FailWith = new(GeoErrorKind.DeadlineExceeded, "deadline-exceeded", "Too late.");
        Assert.Equal("""{"ready":false,"reasons":["Too late."]}""", (await _api.SendAsync("GET", "/readyz")).Is(503).Text);
        (await _api.SendAsync("GET", "/livez")).Is(200);
    }

    [Fact]
    public async Task Cluster_health_lists_ranges_without_leaseholder_and_missing_replicas()
    {
        var health = (await _api.SendAsync("GET", "/v1/cluster/health")).Is(503).Json;
        Assert.False(health.GetProperty("ready").GetBoolean());
        Assert.Equal(
            ["range 3 of geo.city is under-replicated: n3 does not answer", "range 5 of geo.pair is under-replicated: n3 does not answer"],
            Reasons(health));

        await _api.SendAsync("DELETE", "/v1/databases/geo/tables/city");
        await _api.SendAsync("DELETE", "/v1/databases/geo/tables/pair");
        Assert.Equal("""{"ready":true,"reasons":[]}""", (await _api.SendAsync("GET", "/v1/cluster/health")).Is(200).Text);
        _api.Store.Ready = new(false, ["r7 has no leaseholder"]);
        Assert.Equal(["r7 has no leaseholder"], Reasons((await _api.SendAsync("GET", "/v1/cluster/health")).Is(503).Json));

        static IEnumerable<string?> Reasons(JsonElement health) =>
            health.GetProperty("reasons").EnumerateArray().Select(static reason => reason.GetString());
    }

    [Fact]
    public async Task Cluster_health_does_not_wait_for_a_node_that_has_left()
    {
        _api.Store.HasLostNodeLeft = true;
        Assert.Equal("""{"ready":true,"reasons":[]}""", (await _api.SendAsync("GET", "/v1/cluster/health")).Is(200).Text);
    }

    [Fact]
    public async Task Restart_permit_is_refused_with_409_and_can_be_returned()
    {
        var refused = (await _api.SendAsync("POST", "/v1/nodes/n1/restart-permit")).Is(409);
        Assert.Equal("restart-not-safe", refused.Json.GetProperty("code").GetString());
        Assert.Equal("n3", (await _api.SendAsync("POST", "/v1/nodes/n3/restart-permit")).Is(200).Json.GetProperty("name").GetString());
        (await _api.SendAsync("DELETE", "/v1/nodes/n1/restart-permit")).Is(200);
    }

    [Fact]
    public async Task Metrics_count_requests_by_route_and_never_by_key()
    {
        // A host that is used again has counted the requests of earlier tests.
        await using var api = await ApiFixture.StartAsync(services: static _ => { });
        await api.SendAsync("PUT", $"{ApiFixture.Rows}/Oslo", "{}");
        await api.SendAsync("PUT", $"{ApiFixture.Rows}/Bergen", "{}");
        await api.SendAsync("GET", $"{ApiFixture.Rows}/Tromso");
        await api.SendAsync("FROB", "/nowhere");
        const string Route = "http_route=\"/v1/databases/{db}/tables/{table}/rows/{**key}\"";
        await AwaitCountAsync(Route, "method=\"PUT\"", "status_code=\"201\"", "} 2");
        await AwaitCountAsync(Route, "method=\"GET\"", "status_code=\"404\"", "} 1");
        await AwaitCountAsync("method=\"_OTHER\"", "status_code=\"404\"", "} 1");
        Assert.DoesNotContain("Oslo", await ReadPageAsync(), StringComparison.Ordinal);

        async Task<string> ReadPageAsync() => (await api.SendAsync("GET", "/metrics")).Is(200).Text;

        // The server counts a request after its response has ended.
        Task AwaitCountAsync(params string[] parts) => Eventually.HoldsAsync(
            $"the metrics have a count with {string.Join(" and ", parts)}",
            async () => (await ReadPageAsync()).Split('\n')
                .Any(line => HasAll(line, ["http_server_request_duration_seconds_count", .. parts])));
    }

    private static bool HasAll(string line, params string[] parts) =>
        parts.All(part => line.Contains(part, StringComparison.Ordinal));

    [Fact]
    public async Task Metrics_show_every_meter_of_the_product()
    {
        using var meter = new System.Diagnostics.Metrics.Meter("OrleansGeo.Tests");
        meter.CreateObservableGauge("orleansgeo.queue.length", () => 3, description: "a \"queue\"");
        var counter = meter.CreateCounter<long>("orleansgeo.commits", description: "Commits.");
        counter.Add(2, new KeyValuePair<string, object?>("node", "n\"1"));
        counter.Add(3, new KeyValuePair<string, object?>("node", "n\"1"));
        using var foreign = new System.Diagnostics.Metrics.Meter("Foreign");
        foreign.CreateCounter<long>("outsider").Add(1);
        var text = (await _api.SendAsync("GET", "/metrics")).Is(200).Text;
        var families = Metrics.PrometheusPage.Parse(text).Families;
        var (queue, commits) = (families["orleansgeo_queue_length"], families["orleansgeo_commits_total"]);
        Assert.Equal(("gauge", 3), (queue.Kind, queue.Samples.Single().Value));
        Assert.Equal(("counter", "n\"1", 5), (commits.Kind, commits.Samples.Single()["node"], commits.Samples.Single().Value));
        Assert.DoesNotContain("outsider", text, StringComparison.Ordinal);
    }
}
