using System.Text.Json;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api;

/// <summary>The member <c>follows</c> of a locality, over REST on a real embedded cluster.</summary>
public sealed class FollowingTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";
    private const string Locality = """
        {"type": "regional-by-row", "column": "region", "rehome": "never", "follows": {"table": "firms", "columns": ["firm"]}}
        """;

    [Fact]
    public async Task A_table_is_created_with_a_parent_and_stops_and_begins_to_follow_it()
    {
        (await CreateAsync("firms", """{"type": "regional-by-row"}""")).Is(201);
        var created = (await CreateAsync("staff", Locality)).Is(201).Json;
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(Locality), created.GetProperty("locality")));
        (await SendAsync("PUT", $"{Tables}/firms/rows/1", "{}")).Is(201);
        (await SendAsync("PUT", $"{Tables}/staff/rows/1", """{"firm": 1}""")).Is(201);
        (await SendAsync("PUT", $"{Tables}/staff/rows/2", """{"firm": 2}""")).IsProblem(422, "foreign-key-violation", null);

        await MoveAsync("""{"type": "regional-by-row"}""");
        (await SendAsync("PUT", $"{Tables}/staff/rows/2", """{"firm": 2}""")).Is(201);
        await MoveAsync(Locality);

        var shown = (await SendAsync("GET", $"{Tables}/staff")).Is(200).Json;
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(Locality), shown.GetProperty("locality")));
    }

    [Theory]
    [InlineData("""{"table": "t", "columns": ["firm"]}""", "bad-follows")]
    [InlineData("""{"table": "missing", "columns": ["firm"]}""", "bad-follows")]
    [InlineData("""{"table": "t", "columns": []}""", "bad-follows")]
    public async Task An_unsuitable_parent_is_refused(string follows, string code) =>
        (await CreateAsync("bad", $$"""{"type": "regional-by-row", "follows": {{follows}} }""")).IsProblem(422, code, "locality.follows");

    private async Task MoveAsync(string locality)
    {
        var ended = await engine.EndAsync((await SendAsync("PATCH", $"{Tables}/staff", $$"""{"locality": {{locality}} }""")).Is(202));
        Assert.Equal("done", ended.Json.GetProperty("state").GetString());
    }

    private Task<Reply> CreateAsync(string name, string locality) => SendAsync("POST", Tables, $$"""
        {"name": "{{name}}", "primaryKey": ["id"], "columns": [{"name": "id", "type": "int64"}, {"name": "firm", "type": "int64"}],
         "locality": {{locality}} }
        """);

    private Task<Reply> SendAsync(string method, string target, string? body = null) =>
        engine.Api.SendAsync(method, target, body, ("Geo-Timeout-Ms", "60000"));
}
