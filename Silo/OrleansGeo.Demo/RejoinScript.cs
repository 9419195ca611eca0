using System.Text.Json.Nodes;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>
/// The classic example of a node that fails and returns. A stores a value with B and C, then A fails. B returns the value, and C stores
/// another one. A returns and has the new value. Each step is shown as a curl command.
/// </summary>
internal sealed class RejoinScript(DemoHost host, DemoClient client, DemoOutput output)
{
    private const string Row = "/v1/databases/classic/tables/kv/rows/abc";

    // This consistency level makes A answer from its own replica, so it shows the data of A itself.
    private static readonly (string, string) s_local = ("Geo-Consistency", "bounded;max-ms=3600000;local-only");

    private bool _good = true;

    /// <summary>Runs the script. Returns true if every reply was the expected one.</summary>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        var (a, b, c) = (host.Cluster.Nodes[0], host.Cluster.Nodes[1], host.Cluster.Nodes[2]);
        await PrepareAsync(a, stop);

        Step($"A ({a.Record.Name}) stores abc=123, and answers when a majority of A, B and C has stored it durably.");
        await PutAsync(a, 123, stop);
        Step("A fails: its port is closed, and data that was not synced to disk is lost.");
        await FaultAsync($$$"""{"crash":{"node":"{{{a.Record.Name}}}"}}""", stop);
        Step($"B ({b.Record.Name}) returns 123: B or C took over as soon as the lease of A had expired.");
        await ExpectAsync(b, 123, null, stop);
        Step($"C ({c.Record.Name}) stores abc=456 while A is down.");
        await PutAsync(c, 456, stop);
        Step("A restarts with the data in its storage.");
        await FaultAsync($$$"""{"restart":{"node":"{{{a.Record.Name}}}"}}""", stop);
        Step("A returns 456 to a strong read.");
        await ExpectAsync(a, 456, null, stop);
        Step("A has also caught up: it returns 456 from its own replica.");
        await ExpectAsync(a, 456, s_local, stop);

        output.Line(_good ? "All replies were as expected: nothing was lost." : "FAILED: some replies were not as expected.");
        return _good;
    }

    private async Task PrepareAsync(DemoNode a, CancellationToken stop)
    {
        var home = a.Record.Region;
        var spec = new JsonObject { ["name"] = "classic", ["primaryRegion"] = home, ["regions"] = new JsonArray(home) };
        await client.CreateAsync(host.Url, "/v1/databases", spec.ToJsonString(), stop);
        const string Table =
            """{"name":"kv","columns":[{"name":"key","type":"string"},{"name":"value","type":"int64"}],"primaryKey":["key"]}""";
        await client.CreateAsync(host.Url, "/v1/databases/classic/tables", Table, stop);
        output.Line($"A table with the zone goal in {home}: a replica in each of its three zones, on A, B and C.");
        output.Line("  " + Curl.Line(HttpMethod.Post, host.Url, "/v1/databases", spec.ToJsonString()));
        output.Line("  " + Curl.Line(HttpMethod.Post, host.Url, "/v1/databases/classic/tables", Table));
    }

    private async Task PutAsync(DemoNode node, int value, CancellationToken stop)
    {
        var reply = await client.ShowAsync(output, HttpMethod.Put, node.Address, Row, $$"""{"value":{{value}}}""", stop);
        output.Line($"  {reply.Status} {reply.Body}");
    }

    private async Task FaultAsync(string body, CancellationToken stop) =>
        await client.ShowAsync(output, HttpMethod.Post, host.Url, FaultInjector.Path, body, stop);

    // A strong read must return the value immediately. A replica that has just restarted may need a moment before it serves reads itself.
    private async Task ExpectAsync(DemoNode node, int value, (string Name, string Value)? bound, CancellationToken stop)
    {
        (string Name, string Value)[] headers = bound is { } header ? [header] : [];
        var reply = await client.ShowAsync(output, HttpMethod.Get, node.Address, Row, null, stop, headers);
        for (var attempt = 0; bound is not null && !IsExpected(reply) && attempt < 500; attempt++)
        {
            await Task.Delay(LoadLoop.RetryAfter, stop);
            reply = await client.RepeatAsync(HttpMethod.Get, node.Address, Row, null, stop, headers);
        }

        output.Line($"  {reply.Status} {reply.Body}  (served by {reply.ServedBy})");
        _good &= IsExpected(reply);

        bool IsExpected(RestReply reply) => ValueOf(reply) == value
            && (bound is null || reply.ServedBy?.StartsWith(node.Record.Name + ";", StringComparison.Ordinal) == true);
    }

    private void Step(string text)
    {
        output.Line();
        output.Line(text);
    }

    private static long ValueOf(RestReply reply) => reply.Json.GetProperty("value").GetInt64();
}
