using Microsoft.AspNetCore.Http;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Queries;

public sealed class CountCommandTests
{
    [Theory]
    [InlineData("count shop.t --where n=1", ExitCodes.Done, "12")]
    [InlineData("count shop.t -o json", ExitCodes.Done, """{"count":12,"counted":12,"next":null}""")]
    [InlineData("count shop.t --estimate", ExitCodes.Done, "about 10")]
    [InlineData("count shop.t --estimate --where n=1", ExitCodes.Usage, "")]
    public async Task Count_prints_only_the_total(string command, int code, string output)
    {
        await using var node = await PreparedNode.StartAsync(static (HttpContext http) =>
        {
            http.Response.ContentType = "application/json";
            var body = http.Request.Path == "/v1/databases/shop/tables/t/rows:estimate" ? """{"estimate":10}"""
                : http.Request.Query["page"] == "p" ? """{"count":12,"counted":12,"next":null}"""
                : """{"count":null,"counted":7,"next":"p"}""";
            return http.Response.WriteAsync(body, http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        var outcome = await geo.RunAsync(command.Split(' '));
        Assert.Equal((code, output), (outcome.Code, outcome.Output.Trim()));
    }
}
