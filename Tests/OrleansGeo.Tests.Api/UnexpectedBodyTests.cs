using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Api;

/// <summary>Bodies in requests that take none.</summary>
public sealed partial class UnexpectedBodyTests
{
    private const string Transactions = "/v1/databases/geo/transactions";
    private const string Oslo = $"{ApiFixture.Rows}/Oslo";

    [Fact]
    public async Task Every_operation_without_a_described_body_refuses_one()
    {
        await using var api = await ApiFixture.StartAsync();
        var requests = (await DescribedResponses.DocumentAsync()).GetProperty("paths").EnumerateObject()
            .Where(static path => path.Name.StartsWith("/v1/", StringComparison.Ordinal))
            .SelectMany(static path => path.Value.EnumerateObject().Where(static one => !one.Value.TryGetProperty("requestBody", out _))
                .Select(one => (Method: one.Name.ToUpperInvariant(), Path: Parameter().Replace(path.Name, "x"))))
            .ToArray();
        Assert.Contains(("POST", "/v1/databases/x/transactions/x/commit"), requests);
        foreach (var (method, path) in requests)
        {
            (await api.SendAsync(method, path, """{"dryRun":true}""")).IsProblem(400, "unexpected-body", "body");
        }
    }

    [Fact]
    public async Task Commit_with_writes_is_refused_and_leaves_the_transaction_open()
    {
        const string Writes = """{"writes":[{"op":"put","table":"city","key":["Oslo"],"row":{}}]}""";
        await using var api = await ApiFixture.StartAsync();
        var id = (await api.SendAsync("POST", $"{Transactions}/begin")).Is(201).Json.GetProperty("id").GetString();
        (await api.SendAsync("POST", $"{Transactions}/{id}/commit", Writes)).IsProblem(400, "unexpected-body", "body");
        (await api.SendAsync("POST", $"{Transactions}/{id}/write", Writes)).Is(200);
        (await api.SendAsync("POST", $"{Transactions}/{id}/commit")).Is(200);
        (await api.SendAsync("GET", Oslo)).Is(200);
    }

    [Theory]
    [InlineData("", "application/x-www-form-urlencoded", 204)]
    [InlineData("{}", "application/x-www-form-urlencoded", 204)]
    [InlineData(" { }\n", "application/json", 204)]
    [InlineData("null", "application/json", 204)]
    [InlineData("\n", "text/plain", 204)]
    [InlineData("ifMatch=1", "application/x-www-form-urlencoded", 400)]
    [InlineData("[1]", "application/json", 400)]
    public async Task Only_a_body_without_content_is_accepted(string body, string type, int status)
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.SendAsync("PUT", Oslo, "{}")).Is(201);
        (await api.SendAsync("DELETE", Oslo, body, ("Content-Type", type))).Is(status);
        (await api.SendAsync("GET", Oslo)).Is(status == 204 ? 404 : 200);
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();
}
