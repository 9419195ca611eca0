using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;
using OrleansGeo.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for a tenant, which is a row with all rows that follow it.</summary>
internal sealed class TenantCommands(CommandFactory cli)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_briefMove = TimeSpan.FromSeconds(5);

    private readonly Argument<TableName> _table = cli.Table();

    private readonly Argument<string[]> _key =
        new("KEY") { Description = "the primary key; one argument for each key column", Arity = ArgumentArity.OneOrMore };

    /// <summary>Creates <c>geo tenant</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var commands = new TenantCommands(cli);
        return CommandFactory.Group(
            "tenant", "a row with all rows that follow it: show, move, export, follow, restore or erase it",
            commands.Show(), commands.Move(), commands.Export(), commands.Follow(), commands.Restore(), commands.Erase());
    }

    /// <summary>Creates the command that erases a row and its followers.</summary>
    public Command Erase()
    {
        var (wait, yes) = (OperationCommands.Wait(), new Option<bool>("--yes") { Description = "on a terminal, do not ask first" });
        return cli.New("erase", "remove a row and its followers from all disks, with their old versions", async session =>
        {
            var (schema, words) = (await TableSchema.ReadAsync(session, session.Get(_table)), session.Get(_key));
            var body = JsonText.Object(("keys", new[] { RowCommands.ReadKey(schema, words) }));
            var question = $"Erase {string.Join(", ", words)} of {schema.Name}, with all followers? This cannot be undone.";
            if (session.Host.CanAsk && !session.Get(yes) && !session.IsCurl && !await session.ConfirmAsync(question))
            {
                throw new CommandFailedException(ExitCodes.Failed, "nothing was erased");
            }

            await OperationCommands.BeginAsync(
                session, RestRequest.Post($"{schema.Name.Path()}/rows:erase", body), wait, "The erasure has begun. To wait for its end");
        }, _table, _key, yes, wait);
    }

    private static void Print(TextWriter output, JsonElement report)
    {
        TextTable.WriteGivenPairs(output,
        [
            ("tenant", $"{string.Join(", ", report.Items("key").Select(Cell.Of))} of {report.Text("database")}.{report.Text("table")}"),
            ("cluster", report.Text("cluster")), ("region", report.Text("region")), ("as of", report.Text("time")),
            .. report.Items("unchecked").Select(static problem => ("not checked", Cell.Of(problem))),
        ]);
        TextTable.AppendItems(output, report.Items("tables"), ["table", "rows", "bytes"]);
        TextTable.AppendItems(output, report.Items("nodes"), ["node", "region", "zone", "has"]);
        TextTable.AppendItems(output, report.Items("backups"), [new("backup", "name"), "location", "time"]);
    }

    private string KeyOf(CliSession session) =>
        string.Join(',', session.Get(_key).Select(static word => $"'{word.Replace("'", "''", StringComparison.Ordinal)}'"));

    private string PathOf(CliSession session, string[] below, string? at = null) =>
        RestPath.WithQuery(session.Get(_table).Path(["tenant", .. below]), ("key", KeyOf(session)), ("at", at));

    private Command Show() => cli.New(
        "show", "count its rows, and list the nodes and backups that have them",
        session => session.AnswerAsync(RestRequest.Get(PathOf(session, [])).Within(s_timeout), Print), _table, _key);

    private Command Move()
    {
        var region = new Option<string>("--to") { Description = "the new region", HelpName = "REGION", Required = true };
        return cli.New("move", "move it to another region", async session =>
        {
            var request = RestRequest.Post(PathOf(session, ["move"]), JsonText.Object(("region", session.Get(region))))
                .Within(TimeSpan.FromMilliseconds(ExecuteSql.TimeoutMsMax));
            if (session.PrintsCurl(request))
            {
                return;
            }

            var moving = session.SendOnceAsync(request);
            if (await Task.WhenAny(moving, Task.Delay(s_briefMove, session.Cancellation)) != moving)
            {
                session.WriteMessage("The move continues, also without this command. 'geo ops list' shows its progress.");
            }

            await moving;
            session.WriteMessage($"The tenant is in {session.Get(region)}.");
        }, _table, _key, region);
    }

    private Command Export()
    {
        var at = CommandFactory.Text("--at", "TIME", "an earlier moment, as a version or an RFC 3339 time");
        return cli.New("export", "print all its rows as of one moment, as JSON lines", async session =>
        {
            var request = RestRequest.Get(PathOf(session, ["export"], session.Get(at))).Within(s_timeout);
            if (!session.PrintsCurl(request))
            {
                using var lines = new StreamReader((await session.RepeatAsync(request with { IsForStream = true })).Stream!);
                while (await ReadLineAsync(lines, session.Cancellation) is { } line)
                {
                    session.Output.WriteLine(line);
                }
            }
        }, _table, _key, at);
    }

    private static async Task<string?> ReadLineAsync(StreamReader lines, CancellationToken cancellation)
    {
        try
        {
            return await lines.ReadLineAsync(cancellation);
        }
        catch (IOException)
        {
            throw new CommandFailedException(ExitCodes.Failed, "the connection broke, so the output is incomplete; export again");
        }
    }

    private Command Follow() => ChangesCommand.Make(
        cli, "follow", "print the changes of its rows as they are committed; Ctrl-C ends it",
        session => (session.Get(_table).Path("tenant", "changes"), KeyOf(session)), _table, _key);

    private Command Restore()
    {
        var at = CommandFactory.Text("--at", "TIME", "the moment, as a version or an RFC 3339 time");
        at.Required = true;
        return cli.New("restore", "give it the rows that it had at an earlier time", session => session.AnswerAsync(
            RestRequest.Post(PathOf(session, ["restore"]), JsonText.Object(("at", session.Get(at)))).Within(s_timeout),
            static (output, done) => output.WriteLine(
                $"Restored: {done.Text("inserted")} rows inserted, {done.Text("updated")} updated, {done.Text("deleted")} deleted.")),
            _table, _key, at);
    }
}
