using System.CommandLine;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that counts rows.</summary>
internal static class CountCommand
{
    /// <summary>Creates <c>geo count</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var (table, read) = (cli.Table(), new ReadOptions());
        var filters = Array.FindAll(ScanCommand.Filters(), static filter => filter.Name != "--columns");
        var estimate = new Option<bool>("--estimate") { Description = "estimate the number from the size of the stored data" };
        return cli.New("count", "count rows, or estimate their number", async session =>
        {
            var (name, consistency) = (session.Get(table), read.Of(session));
            var parameters = filters.Select(filter => (Name: filter.Name[2..], Value: session.Get(filter))).ToArray();
            if (!session.Get(estimate))
            {
                if (await CountAsync(session, name, parameters, consistency) is { } total)
                {
                    session.Show(total, static (output, root) => output.WriteLine(root.Text("count")));
                }

                return;
            }

            if (consistency is not null || Array.Exists(parameters, static parameter => parameter is ("where", not null)))
            {
                throw CommandFailedException.Usage("--estimate excludes --where, --at and --max-age-ms");
            }

            await session.AnswerAsync(
                RestRequest.Get(RestPath.WithQuery(name.Path("rows") + ":estimate", parameters)),
                static (output, root) => output.WriteLine($"about {root.Text("estimate")}"));
        }, [table, .. filters, estimate, .. read.All]);
    }

    /// <summary>Counts rows, and returns the last response, which has the total. Returns null if the request was only printed.</summary>
    public static async Task<RestReply?> CountAsync(CliSession session, TableName table, (string, string?)[] filters, string? consistency)
    {
        var path = table.Path("rows") + ":count";
        RestReply? reply = null;
        do
        {
            var request = RestRequest.Get(RestPath.WithQuery(path, [.. filters, ("page", reply?.Json.Text("next"))]))
                .With("Geo-Consistency", consistency);
            if (session.PrintsCurl(request))
            {
                return null;
            }

            reply = await session.SendAsync(request);
        }
        while (reply.Json.Has("next"));
        return reply;
    }
}
