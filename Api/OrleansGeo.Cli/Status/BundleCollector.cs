using System.Text.Json;
using System.Text.Json.Nodes;
using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Status;

/// <summary>A file of a debug bundle, or the reason why it is missing.</summary>
internal sealed record BundlePart(string Name, string? Text, string? Missing = null);

/// <summary>Collects the files of a debug bundle through one node. A request that fails leaves out only its own file.</summary>
internal sealed class BundleCollector(CliSession session)
{
    private const int RequestsAtOnce = 4;

    // The nodes make these answers only of names and numbers.
    private static readonly string[] s_harmless = ["status", "usage", "latencies", "survival"];
    private static readonly string[] s_ofNode = ["settings", "warnings", "replicas"];

    /// <summary>Returns the files. Fails only if no node accepts the first request.</summary>
    public async Task<IEnumerable<BundlePart>> CollectAsync()
    {
        var cluster = await session.SendAsync(RestRequest.Get(RestPath.Of("cluster")));
        var (nodes, databases) = (await GetAsync("nodes"), await GetAsync("databases"));
        var tables = from database in Items(databases, "databases")
                     let name = database.Name("name")
                     select Json($"tables/{FileName(name)}", BundleFilter.Tables, "databases", name, "tables");
        Func<Task<BundlePart[]>>[] requests =
        [
            .. s_harmless.Select(name => Json(name, null, name)),
            Json("slow-requests", BundleFilter.SlowRequests, "slow-requests"),
            Json("ranges", BundleFilter.Ranges, "ranges"),
            Json("operations", BundleFilter.Operations, "operations"),
            Json("backup-schedules", BundleFilter.Schedules, "backup-schedules"),
            .. tables,
            .. Items(nodes, "nodes").Where(static node => node.Text("standing") != "left").Select(node => Node(node.Text("name"))),
        ];
        var parts = new BundlePart[requests.Length][];
        await Parallel.ForAsync(
            0, requests.Length, new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = session.Cancellation },
            async (at, _) => parts[at] = await requests[at]());
        return
        [
            PartOf("cluster", cluster, null), PartOf("nodes", nodes, null), PartOf("databases", databases, null),
            .. parts.SelectMany(static some => some),
        ];
    }

    private Func<Task<BundlePart[]>> Json(string name, BundleFilter? filter, params string[] path) =>
        async () => [PartOf(name, await GetAsync(path), filter)];

    private Func<Task<BundlePart[]>> Node(string name) => async () =>
    {
        var (folder, reply) = ($"nodes/{FileName(name)}", await GetAsync("nodes", name, "diagnostics"));
        if (ReasonOf(reply) is { } reason)
        {
            return [new(folder, null, reason)];
        }

        var node = reply.Json;
        return
        [
            .. s_ofNode.Select(member =>
                new BundlePart($"{folder}/{member}.json", BundleWriter.Indent(JsonArray.Create(node.GetProperty(member))))),
            node.Has("metrics")
                ? new($"{folder}/metrics.txt", node.GetProperty("metrics").GetString())
                : new($"{folder}/metrics.txt", null, "the node has no metrics page"),
            .. node.IsTrue("cut") ? [new(folder, null, "it has too many replicas or metrics, so only the first are included")]
                : Array.Empty<BundlePart>(),
        ];
    };

    private Task<RestReply> GetAsync(params string[] path) => session.AttemptAsync(RestRequest.Get(RestPath.Of(path)));

    private static BundlePart PartOf(string name, RestReply reply, BundleFilter? filter)
    {
        if (ReasonOf(reply) is { } reason)
        {
            return new($"{name}.json", null, reason);
        }

        var json = JsonNode.Parse(reply.Content);
        filter?.Apply(json);
        return new($"{name}.json", BundleWriter.Indent(json));
    }

    private static IEnumerable<JsonElement> Items(RestReply reply, string member) =>
        ReasonOf(reply) is null ? reply.Json.Items(member) : [];

    // The detail of an error can name rows and addresses, so only its code is used.
    private static string? ReasonOf(RestReply reply) => reply switch
    {
        { Status: 200, MediaType: RestRequest.JsonType } => null,
        { Status: 0 } => "the called node did not answer",
        { Status: 403 } => "the key lacks a grant; use one with read:*",
        { Problem.Code: "upgrade-needed" } => "other nodes cannot be asked until the upgrade has finished",
        { Problem.Code: "region-unavailable" } => "no answer reached the called node",
        _ => $"the called node answered {reply.Status} {reply.Problem?.Code}".TrimEnd(),
    };

    // The name comes from the network, and must not lead out of the folder into which the archive is unpacked.
    private static string FileName(string name) => name.Trim('.').Length == 0 ? "_" : Uri.EscapeDataString(name);
}
