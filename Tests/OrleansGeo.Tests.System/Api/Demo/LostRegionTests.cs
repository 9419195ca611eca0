using System.Net;
using System.Text;
using System.Text.Json;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>The steps of an operator over REST when a region is lost permanently, and the answers.</summary>
public sealed class LostRegionTests(DemoFixture demo) : IClassFixture<DemoFixture>
{
    [Fact]
    public async Task Table_is_writable_again_after_its_dead_region_was_dropped_by_force()
    {
        await SendAsync("POST", "/v1/databases", """
            {"name":"lost","primaryRegion":"us-east1","regions":["us-east1","us-west1","europe-west1"]}
            """);
        await SendAsync("POST", "/v1/databases/lost/tables", """
            {"name":"t","columns":[{"name":"k","type":"string"},{"name":"v","type":"string"}],"primaryKey":["k"]}
            """);
        await SendAsync("PUT", "/v1/databases/lost/tables/t/rows/a", """{"v":"before"}""");
        foreach (var node in new[] { "n4", "n7" })
        {
            await demo.UntilAsync(
                () => new(HttpMethod.Get, demo.At(node, "/v1/databases/lost/tables/t/rows/a"))
                {
                    Headers = { { "Geo-Consistency", "bounded;max-ms=60000;local-only" } },
                },
                static reply => reply.IsSuccessStatusCode);
        }

        using (await demo.FaultAsync("""{"crash":{"region":"us-east1"}}"""))
        {
            await SendAsync("PATCH", "/v1/databases/lost", """{"primaryRegion":"us-west1"}""");
        }

        Assert.Contains("drop their region by force", await SendAsync("GET", "/v1/survival"), StringComparison.Ordinal);
        var begun = JsonElement.Parse(await SendAsync("DELETE", "/v1/databases/lost/regions/us-east1?force=true"));
        var operation = $"/v1/operations/{begun.GetProperty("id").GetString()}";
        await SendAsync("PUT", "/v1/databases/lost/tables/t/rows/b", """{"v":"after"}""");
        Assert.Contains("before", await SendAsync("GET", "/v1/databases/lost/tables/t/rows/a"), StringComparison.Ordinal);
        var report = await ReportAsync(operation, static _ => true);
        Assert.Equal("lost.t", report.GetProperty("table").GetString());
        Assert.True(report.GetProperty("completeUpTo").GetDateTime() < report.GetProperty("at").GetDateTime());

        await demo.HealAsync();
        report = await ReportAsync(operation, static range => range.GetProperty("leftBehind").GetArrayLength() == 3);
        Assert.All(
            report.GetProperty("leftBehind").EnumerateArray(), static left => Assert.Equal(0, left.GetProperty("writes").GetInt32()));
        Assert.Equal("""{"rows":[],"next":null}""", await SendAsync("GET", $"{operation}/left-behind"));
    }

    private async Task<JsonElement> ReportAsync(string operation, Func<JsonElement, bool> isWhole) => (await Eventually.GetAsync(
        "the operation reports its range",
        async () => JsonElement.Parse(await SendAsync("GET", operation)).GetProperty("startedAnew"),
        ranges => ranges.GetArrayLength() == 1 && isWhole(ranges[0])))[0];

    private Task<string> SendAsync(string method, string path, string? body = null) => demo.UntilAsync(
        () => new(new HttpMethod(method), demo.At(path))
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        },
        static reply => reply.IsSuccessStatusCode
            || (reply.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout or HttpStatusCode.Conflict
                or HttpStatusCode.UnprocessableEntity ? false : throw new InvalidOperationException($"{reply.StatusCode}")));
}
