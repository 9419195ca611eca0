using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that compares replicas.</summary>
internal static class VerifyReplicasCommand
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates <c>geo verify-replicas</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var table = cli.Table();
        table.Arity = ArgumentArity.ZeroOrOne;
        return cli.New(
            "verify-replicas", "compare the data of all replicas, or of those of a table",
            session => RunAsync(session, session.Get(table) is { Table: not null } name ? name.ToString() : null), table);
    }

    private static async Task RunAsync(CliSession session, string? table)
    {
        var (ranges, bytes, findings) = (0L, 0L, new List<JsonElement>());
        RestReply? reply = null;
        do
        {
            var path = RestPath.WithQuery(RestPath.Of("ranges") + ":verify", ("table", table), ("resume", reply?.Json.Text("next")));
            var request = RestRequest.Post(path).Within(s_timeout);
            if (session.PrintsCurl(request))
            {
                return;
            }

            reply = await session.SendAsync(request);
            session.Show(reply, null);
            ranges += reply.Json.GetProperty("ranges").GetInt64();
            bytes += reply.Json.GetProperty("bytes").GetInt64();
            findings.AddRange(reply.Json.Items("findings"));
        }
        while (reply.Json.Has("next"));

        // A range that takes several requests may have the same finding in each.
        Report(session, $"{ranges} {(ranges == 1 ? "range" : "ranges")}, {AmountText.Bytes(bytes)}", [.. findings.DistinctBy(Identity)]);

        static string Identity(JsonElement finding) => finding.GetRawText();
    }

    private static void Report(CliSession session, string compared, JsonElement[] findings)
    {
        if (findings.Length == 0)
        {
            session.WriteMessage($"Compared {compared}: all replicas are equal.");
            return;
        }

        if (!session.IsJson)
        {
            TextTable.WriteItems(session.Output, findings, ["range", "table", "node", "problem"]);
        }

        var differing = findings.Count(static finding => finding.Text("problem") == ReplicaFinding.Differs);
        throw new CommandFailedException(
            ExitCodes.Failed,
            $"compared {compared}; replicas that differ: {differing}; replicas that could not be compared: {findings.Length - differing}"
            + (differing > 0 ? "; see docs/damage.md" : ""));
    }
}
