using Microsoft.AspNetCore.Http;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Queries;

/// <summary>The question that <c>geo table delete-rows</c> asks on a terminal.</summary>
public sealed class DeleteRowsCommandTests
{
    private const string Count = "rows:count?prefix=a&where=n%3D1";
    private const string Delete = "rows:delete?prefix=a&where=n%3D1";

    [Theory]
    [InlineData(true, "", "y\n", ExitCodes.Done, $"{Count} {Delete}")]
    [InlineData(true, "", "\n", ExitCodes.Failed, Count)]
    [InlineData(true, "", "", ExitCodes.Failed, Count)]
    [InlineData(true, " --yes", "", ExitCodes.Done, Delete)]
    [InlineData(true, " --curl", "", ExitCodes.Done, "")]
    [InlineData(false, "", "", ExitCodes.Done, Delete)]
    [InlineData(false, " --where n=2", "", ExitCodes.Usage, "")]
    public async Task Rows_are_counted_and_deleted_only_after_consent(bool hasTerminal, string more, string answer, int code, string sent)
    {
        var requests = new List<string>();
        await using var node = await PreparedNode.StartAsync((HttpRequest request) =>
        {
            requests.Add(request.Path.Value!.Split('/')[^1] + request.QueryString);
            return request.Method == "GET" ? """{"count":12,"counted":12,"next":null}""" : """{"id":"1","state":"done"}""";
        });
        using var geo = new Geo(node.Url) { HasTerminal = hasTerminal };
        var outcome = await geo.RunAsync($"table delete-rows shop.t --prefix a --where n=1{more}".Split(' '), answer);
        Assert.Equal((code, sent), (outcome.Code, string.Join(' ', requests)));
        Assert.Equal(requests.Contains(Count), outcome.Errors.Contains("12 rows of shop.t match", StringComparison.Ordinal));
    }
}
