using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api;

/// <summary>The time for which a table keeps old versions, over REST on a real embedded cluster.</summary>
public sealed class KeepVersionsTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";

    [Fact]
    public async Task The_setting_is_created_changed_shown_and_reset()
    {
        const string Kept = $"{Tables}/kept";
        Assert.Equal(600, SecondsOf((await SendAsync("POST", Tables, TableWith("kept", """{"seconds": 600}"""))).Is(201)));
        Assert.Equal(31_536_000, SecondsOf((await SendAsync("PUT", $"{Kept}/keep-versions", """{"seconds": 31536000}""")).Is(200)));
        Assert.Equal(31_536_000, SecondsOf((await SendAsync("GET", Kept)).Is(200)));
        (await SendAsync("DELETE", $"{Kept}/keep-versions")).Is(200);
        Assert.DoesNotContain("keepVersions", (await SendAsync("GET", Kept)).Is(200).Text, StringComparison.Ordinal);

        static long SecondsOf(Reply reply) => reply.Json.GetProperty("keepVersions").GetProperty("seconds").GetInt64();
    }

    [Theory]
    [InlineData("{}", "seconds")]
    [InlineData("""{"seconds": 600.5}""", "seconds")]
    [InlineData("""{"seconds": "1h"}""", "seconds")]
    [InlineData("""{"seconds": 9223372036854775807}""", "seconds")]
    [InlineData("""{"seconds": -1}""", null)]
    [InlineData("""{"seconds": 599}""", null)]
    [InlineData("""{"seconds": 31536001}""", null)]
    public async Task An_invalid_time_is_refused_with_its_field(string time, string? member)
    {
        const string Code = "bad-keep-versions";
        (await SendAsync("PUT", $"{Tables}/t/keep-versions", time)).IsProblem(422, Code, member ?? "keepVersions");
        (await SendAsync("POST", Tables, TableWith("bad", time))).IsProblem(422, Code, $"keepVersions.{member}".TrimEnd('.'));
    }

    private static string TableWith(string name, string time) =>
        $$"""{"name": "{{name}}", "columns": [{"name": "k", "type": "string"}], "primaryKey": ["k"], "keepVersions": {{time}}}""";

    private Task<Reply> SendAsync(string method, string target, string? body = null) =>
        engine.Api.SendAsync(method, target, body, ("Geo-Timeout-Ms", "60000"));
}
