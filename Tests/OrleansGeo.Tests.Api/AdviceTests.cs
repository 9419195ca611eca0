namespace OrleansGeo.Tests.Api;

/// <summary>Requests that newcomers send are accepted, or refused with the right way to write them.</summary>
public sealed class AdviceTests : IAsyncLifetime
{
    private const string Tables = "/v1/databases/geo/tables";
    private const string Posts = """
        {"name":"posts","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"slug","type":"string"}],
         "indexes":[{"name":"bySlug","columns":["slug"]}]}
        """;

    private ApiFixture _api = null!;

    public async ValueTask InitializeAsync()
    {
        _api = await ApiFixture.StartAsync();
        (await _api.SendAsync("POST", Tables, Posts)).Is(201);
    }

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData("DELETE", "rows?where=id=a", 405, "rows:delete")]
    [InlineData("PATCH", "rows?where=id=a", 405, "rows:batch")]
    [InlineData("GET", "rows?index=slug", 422, "bySlug (slug)")]
    [InlineData("GET", "rows?order=slug", 400, "'index'")]
    [InlineData("GET", "rows?columns=id,%20slug", 200, "rows")]
    public async Task Request_for_rows_is_answered_with_advice(string method, string path, int status, string advice) =>
        Assert.Contains(advice, Text((await _api.SendAsync(method, $"{Tables}/posts/{path}")).Is(status)), StringComparison.Ordinal);

    [Theory]
    [InlineData("\"unique\":true", "'indexes'")]
    [InlineData("\"default\":\"gen_random_uuid()\"", "of the type uuid")]
    [InlineData("\"default\":\"NOW()\"", "looks like a function")]
    public async Task Column_is_refused_with_advice(string member, string advice)
    {
        var table = $$"""{"name":"t","primaryKey":["id"],"columns":[{"name":"id","type":"string",{{member}}}]}""";
        Assert.Contains(advice, Text((await _api.SendAsync("POST", Tables, table)).Is(422)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Text_with_parentheses_is_an_ordinary_default() => (await _api.SendAsync("POST", Tables, """
        {"name":"calls","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"at","type":"string","default":"main()"}]}
        """)).Is(201);

    [Fact]
    public async Task Version_and_entity_tag_are_accepted_for_each_other()
    {
        var tag = (await _api.SendAsync("PUT", $"{Tables}/posts/rows/a", "{}")).Is(201).Headers.ETag.ToString();
        var condition = $$"""{"conditions":[{"table":"posts","key":["a"],"version":"\"{{tag.Trim('"')}}\""}]}""";
        (await _api.SendAsync("POST", "/v1/databases/geo/transactions", condition)).Is(200);
        (await _api.SendAsync("PUT", $"{Tables}/posts/rows/a", "{}", ("If-Match", tag.Trim('"')))).Is(200);
        (await _api.SendAsync("PUT", $"{Tables}/posts/rows/a", "{}", ("If-Match", tag.Trim('"')))).Is(412);
    }

    [Theory]
    [InlineData("\"query\":\"where=slug=x\"", 200, "whole table. Use the index bySlug")]
    [InlineData("\"query\":\"where=id=x\"", 200, "whole table. Give the value of id")]
    [InlineData("\"where\":\"slug=x\"", 422, "inside 'query'")]
    public async Task Explanation_of_a_scan_has_advice(string member, int status, string advice)
    {
        var reply = await _api.SendAsync("POST", "/v1/explain", $$"""{"operation":"scan","database":"geo","table":"posts",{{member}}}""");
        Assert.Contains(advice, Text(reply.Is(status)), StringComparison.Ordinal);
    }

    private static string Text(Reply reply) => reply.Json.TryGetProperty("detail", out var detail) ? detail.GetString()! : reply.Text;
}
