using Microsoft.AspNetCore.Http;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

public sealed class VerifyReplicasCommandTests
{
    [Theory]
    [InlineData(ReplicaFinding.Differs, "replicas that differ: 1; replicas that could not be compared: 0")]
    [InlineData(ReplicaFinding.Down, "replicas that differ: 0; replicas that could not be compared: 1")]
    public async Task Findings_of_all_parts_are_printed_once_and_fail_the_command(string problem, string summary)
    {
        var finding = $$"""{"range":7,"table":"shop.t","node":"n2","problem":"{{problem}}"}""";
        await using var node = await PreparedNode.StartAsync((HttpContext http) =>
        {
            http.Response.ContentType = "application/json";
            var body = http.Request.Query["resume"].ToString() switch
            {
                "" => $$"""{"ranges":0,"bytes":2000000,"findings":[{{finding}}],"next":"a"}""",
                "a" => $$"""{"ranges":1,"bytes":1000000,"findings":[{{finding}}],"next":"b"}""",
                _ => """{"ranges":2,"bytes":500000,"findings":[],"next":null}""",
            };
            return http.Response.WriteAsync(body, http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        var outcome = await geo.RunAsync(["verify-replicas"]);
        Assert.Equal(ExitCodes.Failed, outcome.Code);
        Assert.Matches($"^range +table +node +problem\\s+7 +shop.t +n2 +{problem}$", outcome.Output.Trim());
        Assert.Contains($"compared 3 ranges, 3.5 MB; {summary}", outcome.Errors, StringComparison.Ordinal);
    }
}
