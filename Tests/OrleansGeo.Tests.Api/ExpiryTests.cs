using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api;

/// <summary>The expiry of rows and the deletion of many rows over REST, on a real embedded cluster.</summary>
public sealed class ExpiryTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";

    [Fact]
    public async Task Rows_expire_by_a_key_column_until_the_rule_is_removed()
    {
        const string Events = $"{Tables}/events";
        var created = await SendAsync("POST", Tables, """
            {"name": "events", "columns": [{"name": "id", "type": "int64"}, {"name": "at", "type": "timestamp"}],
             "primaryKey": ["id", "at"], "expiry": {"column": "at", "afterSeconds": 60}}
            """);
        Assert.Contains("\"expiry\":{\"column\":\"at\",\"afterSeconds\":60}", created.Is(201).Text, StringComparison.Ordinal);
        (await SendAsync("PUT", $"{Events}/rows/1/0001-01-01T00:00:00Z", "{}")).Is(201);
        (await SendAsync("PUT", $"{Events}/rows/1/9999-12-31T23:59:59Z", "{}")).Is(201);
        (await SendAsync("GET", $"{Events}/rows/1/0001-01-01T00:00:00Z")).Is(404);
        Assert.Equal(1, (await SendAsync("GET", $"{Events}/rows")).Is(200).Json.GetProperty("rows").GetArrayLength());

        (await SendAsync("DELETE", $"{Events}/expiry")).Is(204);
        Assert.Equal("""{"expiry":null}""", (await SendAsync("GET", $"{Events}/expiry")).Is(200).Text.Trim());
        Assert.DoesNotContain("expiry", (await SendAsync("GET", Events)).Is(200).Text, StringComparison.Ordinal);
        (await SendAsync("PUT", $"{Events}/rows/2/0001-01-01T00:00:00Z", "{}")).Is(201);
        (await SendAsync("GET", $"{Events}/rows/2/0001-01-01T00:00:00Z")).Is(200);
    }

    [Theory]
    [InlineData("{}", 422, "bad-expiry", "afterSeconds")]
    [InlineData("""{"afterSeconds": -1}""", 422, "bad-expiry", "afterSeconds")]
    [InlineData("""{"afterSeconds": 1.5}""", 422, "bad-expiry", "afterSeconds")]
    [InlineData("""{"afterSeconds": 3153600001}""", 422, "bad-expiry", "afterSeconds")]
    [InlineData("""{"column": "nothing"}""", 422, "unknown-column", "column")]
    [InlineData("""{"column": "k"}""", 422, "wrong-type", "column")]
    public async Task An_invalid_rule_is_refused_with_its_field(string rule, int status, string code, string field)
    {
        (await SendAsync("PUT", $"{Tables}/t/expiry", rule)).IsProblem(status, code, field);
        var table = $$"""{"name": "bad", "columns": [{"name": "k", "type": "string"}], "primaryKey": ["k"], "expiry": {{rule}}}""";
        (await SendAsync("POST", Tables, table)).IsProblem(status, code, $"expiry.{field}");
    }

    [Theory]
    [InlineData("", null, 400, "no-filter", "all")]
    [InlineData("?all=false", null, 400, "no-filter", "all")]
    [InlineData("?all=yes", null, 400, "bad-parameter", "all")]
    [InlineData("?where=", null, 400, "empty-parameter", "where")]
    [InlineData("?all=true&prefix=a", null, 400, "filter-with-all", "all")]
    [InlineData("?where=nothing=1", null, 422, "unknown-column", "where")]
    [InlineData("?prefix=a&limit=1", null, 400, "unknown-parameter", "limit")]
    [InlineData("?prefix=a", """{"where": "k=b"}""", 400, "unexpected-body", "body")]
    public async Task A_deletion_without_a_clear_filter_is_refused(string query, string? body, int status, string code, string? field) =>
        (await SendAsync("POST", $"{Tables}/t/rows:delete{query}", body)).IsProblem(status, code, field);

    private Task<Reply> SendAsync(string method, string target, string? body = null) =>
        engine.Api.SendAsync(method, target, body, ("Geo-Timeout-Ms", "60000"));
}
