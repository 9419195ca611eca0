using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The options for when rows expire.</summary>
/// <param name="prefix">The beginning of the names of the options.</param>
internal sealed class ExpiryOptions(string prefix)
{
    private readonly Option<string?> _column = CommandFactory.Text(
        $"{prefix}column", "COLUMN", "rows expire at the time in this timestamp column; never if it is null");

    private readonly Option<long?> _after = new($"{prefix}after")
    {
        Description = "rows expire so long after the time in the column, or else after their last write: 90s, 30m, 12h or 7d",
        HelpName = "AGE",
        CustomParser = result => AgeText.ParseSeconds(result, $"{prefix}after"),
    };

    /// <summary>All options, to add to a command.</summary>
    public IEnumerable<Symbol> All => [_column, _after];

    /// <summary>Describes the member <c>expiry</c> of a response; empty if rows never expire.</summary>
    public static string Describe(JsonElement parent)
    {
        if (!parent.Has("expiry"))
        {
            return "";
        }

        var expiry = parent.GetProperty("expiry");
        var (seconds, start) = (expiry.Text("afterSeconds"), expiry.Has("column") ? expiry.Text("column") : "the last write");
        return seconds == "0" ? $"at {start}" : $"{seconds} {(seconds == "1" ? "second" : "seconds")} after {start}";
    }

    /// <summary>Returns the rule; null if none of the options is given.</summary>
    public JsonText? RuleOf(CliSession session) => session.Get(_column) is null && session.Get(_after) is null
        ? null
        : JsonText.Object(("column", session.Get(_column)), ("afterSeconds", session.Get(_after)));
}

/// <summary>Commands for the expiry of rows, and for deleting many rows.</summary>
internal static class ExpiryCommands
{
    /// <summary>Creates <c>geo table expiry</c>.</summary>
    public static Command Expiry(CommandFactory cli)
    {
        var (table, rule) = (cli.Table(), new ExpiryOptions("--"));
        var never = new Option<bool>("--never") { Description = "rows never expire; those that are not removed yet are visible again" };
        return cli.New("expiry", "show or set when the rows of a table expire", session =>
        {
            var path = session.Get(table).Path("expiry");
            var request = (rule.RuleOf(session), session.Get(never)) switch
            {
                (not null, true) => throw CommandFailedException.Usage("--never excludes --column and --after"),
                ({ } json, _) => RestRequest.Put(path, json),
                (_, true) => RestRequest.Delete(path),
                _ => RestRequest.Get(path),
            };
            return session.AnswerAsync(request, (output, root) =>
            {
                var time = session.Get(never) ? "" : ExpiryOptions.Describe(root);
                output.WriteLine(time.Length > 0 ? $"Rows expire {time}." : "Rows never expire.");
            });
        }, [table, .. rule.All, never]);
    }

    /// <summary>Creates <c>geo table delete-rows</c>.</summary>
    public static Command DeleteRows(CommandFactory cli)
    {
        var (table, wait) = (cli.Table(), OperationCommands.Wait());
        var prefix = CommandFactory.Text("--prefix", "VALUES", "only rows whose key begins with these values, separated by commas");
        var where = CommandFactory.Text("--where", "CONDITIONS", "only rows that match, as for 'geo scan'");
        var all = new Option<bool>("--all") { Description = "delete all rows of the table" };
        var yes = new Option<bool>("--yes") { Description = "on a terminal, do not count the rows and ask before deleting them" };
        return cli.New("delete-rows", "delete rows by prefix or conditions, in the background", async session =>
        {
            if (session.Get(all) == (session.Get(prefix) is not null || session.Get(where) is not null))
            {
                throw CommandFailedException.Usage("give --prefix or --where to delete some rows, or only --all to delete all rows");
            }

            var name = session.Get(table);
            (string, string?)[] filters = [("prefix", session.Get(prefix)), ("where", session.Get(where))];
            if (session.Host.CanAsk && !session.Get(yes) && !session.IsCurl)
            {
                await ConfirmDeletionAsync(session, name, filters);
            }

            var path = RestPath.WithQuery($"{name.Path()}/rows:delete", [.. filters, ("all", session.Get(all) ? "true" : null)]);
            await OperationCommands.BeginAsync(session, RestRequest.Post(path), wait);
        }, table, prefix, where, all, yes, wait);
    }

    private static async Task ConfirmDeletionAsync(CliSession session, TableName table, (string, string?)[] filters)
    {
        var count = (await CountCommand.CountAsync(session, table, filters, null))!.Json.GetProperty("count").GetInt64();
        var question = count == 1 ? $"1 row of {table} matches. Delete it?" : $"{count:N0} rows of {table} match. Delete them?";
        if (!await session.ConfirmAsync(question))
        {
            throw new CommandFailedException(ExitCodes.Failed, "nothing was deleted");
        }
    }
}
