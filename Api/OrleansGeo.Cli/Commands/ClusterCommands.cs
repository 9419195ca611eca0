using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for the nodes, the ranges and the failures that the cluster survives.</summary>
internal static class ClusterCommands
{
    /// <summary>Creates <c>geo nodes</c>.</summary>
    public static Command Nodes(CommandFactory cli) => cli.New(
        "nodes", "list the nodes, or drain and decommission them",
        static session => session.AnswerAsync(
            RestRequest.Get(RestPath.Of("nodes")), static (output, root) => PrintNodes(output, root.Items("nodes"))),
        Change(cli, "drain", "move the leadership of all ranges away from a node, so that it can be stopped", HttpMethod.Post, "drain"),
        Change(cli, "undrain", "let a drained node lead ranges again", HttpMethod.Delete, "drain"),
        Change(
            cli, "decommission", "move all replicas of a node to other nodes, so that it can be removed permanently", HttpMethod.Post,
            "decommission"),
        Change(cli, "recommission", "cancel the decommission of a node", HttpMethod.Delete, "decommission"));

    /// <summary>Creates <c>geo ranges</c>.</summary>
    public static Command Ranges(CommandFactory cli)
    {
        var table = cli.Table();
        table.Arity = ArgumentArity.ZeroOrOne;
        return cli.New("ranges", "list the ranges with their leaseholder and replicas, or split one", session => session.AnswerAsync(
            RestRequest.Get(RestPath.WithQuery(
                RestPath.Of("ranges"), ("table", session.Get(table) is { Table: not null } name ? name.ToString() : null))),
            static (output, root) => PrintRanges(output, root.Items("ranges"))), table, Split(cli), MoveLeader(cli));
    }

    private static Command Split(CommandFactory cli)
    {
        var id = RangeId();
        var key = new Argument<string[]>("KEY")
        {
            Description = "the first key of the new range, one argument for each key column; by default near the middle",
            Arity = ArgumentArity.ZeroOrMore,
        };
        return cli.New("split", "split a range, so that two nodes can share its load", async session =>
        {
            string? json = null;
            if (session.Get(key) is { Length: > 0 } words)
            {
                json = await KeyAsync(session, session.Get(id), words);
            }

            await session.AnswerAsync(
                RestRequest.Post(RestPath.Of("ranges", session.Get(id), "split"), json),
                static (output, root) => PrintRanges(output, [root]));
        }, id, key);
    }

    // The columns of the table decide how the key is read.
    private static async Task<string> KeyAsync(CliSession session, string id, string[] words)
    {
        var ranges = (await session.SendAsync(RestRequest.Get(RestPath.Of("ranges")))).Json.Items("ranges");
        var table = TableName.Parse(ranges.FirstOrDefault(range => range.Text("id") == id).Name("table"))
            ?? throw CommandFailedException.Usage($"no table has a range {id}", "geo ranges");
        var schema = await TableSchema.ReadAsync(session, table);
        return JsonText.Object(("at", schema.ReadKey(words)));
    }

    private static Command MoveLeader(CommandFactory cli)
    {
        var id = RangeId();
        var node = new Argument<string>("NODE") { Description = "a node with a voting replica of the range" };
        return cli.New("move-leader", "let another node lead a range", session => session.AnswerAsync(
            RestRequest.Post(RestPath.Of("ranges", session.Get(id), "transfer-leader"), JsonText.Object(("node", session.Get(node)))),
            static (output, root) => PrintRanges(output, [root])), id, node);
    }

    private static Argument<string> RangeId() => new("RANGE") { Description = "id of the range, as 'geo ranges' shows it" };

    /// <summary>Creates <c>geo survival</c>.</summary>
    public static Command Survival(CommandFactory cli) => cli.New(
        "survival", "show which failures the cluster and each database survive now, and why not more",
        static async session =>
        {
            var request = RestRequest.Get(RestPath.Of("survival"));
            if (!session.PrintsCurl(request))
            {
                string[] down = [];
                if (!session.IsJson)
                {
                    down = RegionsDown((await session.SendAsync(RestRequest.Get(RestPath.Of("nodes")))).Json);
                }

                await session.AnswerAsync(request, (output, root) => PrintSurvival(output, root, down));
            }
        });

    private static Command Change(CommandFactory cli, string name, string description, HttpMethod method, string action)
    {
        var node = new Argument<string>("NODE") { Description = "name of the node" };
        return cli.New(name, description, session => session.AnswerAsync(
            new(method, RestPath.Of("nodes", session.Get(node), action)), static (output, root) => PrintNodes(output, [root])), node);
    }

    private static void PrintNodes(TextWriter output, IEnumerable<JsonElement> nodes) => TextTable.WriteItems(output, nodes,
    [
        new("node", "name"), "region", "zone", new("status", "standing"), "replicas",
        new("leaseholders", static node => node.IsTrue("live") ? node.Text("leaseholders") : ""),
        new("rtt ms", static node => node.IsTrue("live") && node.Has("rttMs") ? $"{node.GetProperty("rttMs").GetDouble():F1}" : ""),
        new("address", "httpAddress"),
    ]);

    private static void PrintRanges(TextWriter output, IEnumerable<JsonElement> ranges) => TextTable.WriteItems(output, ranges,
    [
        new("range", "id"), "table", "start", "leaseholder", new("replicas", DescribeReplicas), "goal",
        new("problem", static range => range.Has("shortfall") ? range.Text("shortfall") : range.Text("misplaced")),
    ]);

    private static string DescribeReplicas(JsonElement range) => string.Join(
        ", ", range.Items("replicas").Select(static replica => replica.Text("node") + (replica.IsTrue("live") ? "" : " (silent)")));

    private static void PrintSurvival(TextWriter output, JsonElement root, string[] down)
    {
        TextTable.WriteItems(output, [root.GetProperty("cluster"), root.GetProperty("system"), .. root.Items("databases")],
        [
            new("what", "name"), TextColumn.YesOrNo("any node", "anyNode"), TextColumn.YesOrNo("any zone", "anyZone"),
            new("any region", report => DescribeRegions(report, down)), TextColumn.YesOrNo("goals met", "goalsMet"),
        ]);
        TextTable.AppendItems(output, root.GetProperty("cluster").Items("shortfalls"),
        [
            new("not survived", static loss => loss.Text("loss") == "nothing" ? "already stopped" : loss.Text("loss")),
            new("ranges that stop", "ranges"),
            new("such as", static loss => $"{loss.Text("table")}, range {loss.Text("range")}"), new("because", "reason"),
        ]);
    }

    private static string[] RegionsDown(JsonElement root) =>
    [
        .. root.Items("nodes").Where(static node => node.Text("standing") != "left").GroupBy(static node => node.Text("region"))
            .Where(static region => !region.Any(static node => node.IsTrue("live"))).Select(static region => region.Key),
    ];

    private static string DescribeRegions(JsonElement report, string[] down)
    {
        var regions = string.Join(", ", report.Items("regions").Select(static region => region.GetString()).Except(down));
        return (report.IsTrue("anyRegion") ? "yes" : regions.Length > 0 ? $"only {regions}" : "no")
            + (down.Length > 0 ? $"; already down: {string.Join(", ", down)}" : "");
    }
}
