using System.Text.Json;

namespace OrleansGeo.Tests.Api;

/// <summary>Online changes of databases and tables over REST: the responses, and the errors before any change.</summary>
public sealed class OperationTests : IAsyncLifetime
{
    private const string Geo = "/v1/databases/geo";
    private ApiFixture _api = null!;

    public async ValueTask InitializeAsync() => _api = await ApiFixture.StartAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Database_is_changed_online_and_the_response_links_to_the_operation()
    {
        var begun = (await _api.SendAsync("PATCH", Geo, """{"survive":"region","secondaryRegion":"us-west1"}""")).Is(202);
        var operation = begun.Json;
        Assert.Equal("running", operation.GetProperty("state").GetString());
        Assert.Equal($"/v1/operations/{operation.GetProperty("id").GetString()}", begun.Headers.Location.ToString());
        var database = (await _api.SendAsync("GET", Geo)).Json;
        Assert.Equal(
            ("region", "us-west1"), (database.GetProperty("survive").GetString(), database.GetProperty("secondaryRegion").GetString()));
        (await _api.SendAsync("PATCH", Geo, """{"survive":"zone","secondaryRegion":null}""")).Is(202);
        Assert.Equal(JsonValueKind.Null, (await _api.SendAsync("GET", Geo)).Json.GetProperty("secondaryRegion").ValueKind);
        var ended = (await _api.SendAsync("GET", begun.Headers.Location.ToString())).Is(200).Json;
        Assert.Equal("done", ended.GetProperty("state").GetString());
        Assert.Equal(2, (await _api.SendAsync("GET", "/v1/operations")).Is(200).Json.GetProperty("operations").GetArrayLength());
    }

    [Fact]
    public async Task Regions_and_super_regions_are_added_and_dropped_one_by_one()
    {
        (await _api.SendAsync("DELETE", $"{Geo}/regions/us-west1")).Is(202);
        (await _api.SendAsync("PUT", $"{Geo}/regions/us-west1")).Is(202);
        (await _api.SendAsync("PUT", $"{Geo}/superRegions/usa", """{"regions":["us-east1","us-west1"]}""")).Is(202);
        var group = (await _api.SendAsync("GET", Geo)).Json.GetProperty("superRegions")[0];
        Assert.Equal("""{"name":"usa","regions":["us-east1","us-west1"]}""", group.GetRawText());
        (await _api.SendAsync("DELETE", $"{Geo}/regions/us-west1")).IsProblem(422, "region-in-super-region", "region");
        (await _api.SendAsync("DELETE", $"{Geo}/superRegions/usa")).Is(202);
        (await _api.SendAsync("DELETE", $"{Geo}/superRegions/usa")).IsProblem(404, "super-region-not-found", "superRegion");
        (await _api.SendAsync("DELETE", $"{Geo}/regions/us-east1")).IsProblem(422, "region-is-primary", "region");
        (await _api.SendAsync("DELETE", $"{Geo}/regions/us-west1?force=true")).IsProblem(422, "region-is-alive", "force");
        (await _api.SendAsync("DELETE", $"{Geo}/regions/us-west1?force=maybe")).IsProblem(400, "bad-parameter", "force");
        (await _api.SendAsync("DELETE", $"{Geo}/regions/europe-west1?force=true")).Is(202);
        (await _api.SendAsync("POST", $"{Geo}/recover")).IsProblem(422, "nothing-lost", "database");
        (await _api.SendAsync("POST", $"{Geo}/recover?empty=perhaps")).IsProblem(400, "bad-parameter", "empty");
    }

    [Fact]
    public async Task Table_can_change_its_locality_and_its_columns_together()
    {
        var table = $"{Geo}/tables/city";
        (await _api.SendAsync("PATCH", table, """
            {"locality":{"type":"regional","region":"us-west1"},"survive":"region","failover":["europe-west1"]}
            """)).Is(202);
        var moved = (await _api.SendAsync("GET", table)).Json;
        Assert.Equal(("us-west1", "region"), (moved.GetProperty("homeRegion").GetString(), moved.GetProperty("survive").GetString()));
        Assert.Equal("europe-west1", moved.GetProperty("failover")[0].GetString());
        (await _api.SendAsync("PATCH", table, """{"survive":null}""")).Is(202);
        Assert.Equal(JsonValueKind.Null, (await _api.SendAsync("GET", table)).Json.GetProperty("survive").ValueKind);
        (await _api.SendAsync("PATCH", table, """{"survive":"zone","addColumns":[{"name":"x","type":"bool"}]}"""))
            .IsProblem(422, "not-supported", "addColumns");
    }

    [Fact]
    public async Task Operation_can_be_paused_resumed_and_cancelled()
    {
        var at = (await _api.SendAsync("PATCH", Geo, """{"primaryRegion":"us-west1"}""")).Is(202).Headers.Location.ToString();
        Assert.Equal("paused", (await _api.SendAsync("POST", $"{at}/pause")).Is(200).Json.GetProperty("state").GetString());
        Assert.Equal("running", (await _api.SendAsync("POST", $"{at}/resume")).Is(200).Json.GetProperty("state").GetString());
        Assert.Equal("cancelling", (await _api.SendAsync("POST", $"{at}/cancel")).Is(202).Json.GetProperty("state").GetString());
        Assert.Equal("us-east1", (await _api.SendAsync("GET", Geo)).Json.GetProperty("primaryRegion").GetString());
        Assert.Equal("cancelled", (await _api.SendAsync("GET", at)).Json.GetProperty("state").GetString());
        (await _api.SendAsync("POST", $"{at}/cancel")).IsProblem(422, "operation-ended", "operation");
        (await _api.SendAsync("GET", "/v1/operations/nope")).IsProblem(404, "operation-not-found", "operation");
        (await _api.SendAsync("GET", "/v1/operations/nope/left-behind")).IsProblem(404, "operation-not-found", "operation");
        (await _api.SendAsync("GET", $"{at}/left-behind?limit=0")).IsProblem(400, "bad-parameter", "limit");
        Assert.Equal("""{"rows":[],"next":null}""", (await _api.SendAsync("GET", $"{at}/left-behind")).Is(200).Json.GetRawText());
    }

    [Fact]
    public async Task Members_without_a_meaning_are_rejected()
    {
        (await _api.SendAsync("PATCH", Geo, """{"regions":["us-east1"]}""")).IsProblem(422, "not-supported", "regions");
        (await _api.SendAsync("PATCH", Geo, """{"survive":"everything"}""")).IsProblem(422, "unknown-value", "survive");
        (await _api.SendAsync("PATCH", Geo, "{}")).IsProblem(422, "nothing-to-change", "body");
        (await _api.SendAsync("PUT", $"{Geo}/superRegions/USA", """{"regions":["us-east1"]}""")).IsProblem(422, "bad-name", "superRegion");
    }

    [Fact]
    public async Task Survivable_failures_are_reported_with_the_reasons()
    {
        var survival = (await _api.SendAsync("GET", "/v1/survival")).Is(200).Json;
        Assert.True(survival.GetProperty("cluster").GetProperty("anyZone").GetBoolean());
        Assert.Equal("region us-east1", survival.GetProperty("databases")[0].GetProperty("shortfalls")[0].GetProperty("loss").GetString());
    }
}
