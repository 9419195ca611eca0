using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Cli.Commands;

/// <summary>The commands of <c>geo sessions</c>.</summary>
internal static class SessionCommands
{
    private const int QueryCharsMax = 60;

    /// <summary>Creates the commands.</summary>
    public static Command Make(CommandFactory cli)
    {
        var database = new Option<string?>("--database") { Description = "only in this database", HelpName = "DATABASE", Recursive = true };
        return CommandFactory.Group(
            "sessions", "connections, open transactions and running requests", database,
            List("list", "list the sessions, with who waits for whom", PrintSessions),
            List("locks", "list the locks of tables, advisory locks, and the rows for which a session waits", PrintLocks),
            End("cancel", "cancel the running statement or request of a session"),
            End("terminate", "end a session, which rolls its transaction back and releases its locks"));

        string PathOf(CliSession session, params string[] below) =>
            RestPath.Of([.. session.Get(database) is { } name ? ["databases", name] : Array.Empty<string>(), "sessions", .. below]);

        Command List(string verb, string description, Action<TextWriter, JsonElement> print) => cli.New(verb, description, async session =>
        {
            var reply = await session.AnswerAsync(RestRequest.Get(PathOf(session)), print);
            foreach (var missing in reply is null || session.IsJson ? [] : reply.Json.Items("missing"))
            {
                session.WriteMessage($"The list lacks {missing.Text("node")} in {missing.Text("region")}: {missing.Text("reason")}");
            }
        });

        Command End(string verb, string description)
        {
            var pid = new Argument<string>("PID") { Description = "id of the session, as 'geo sessions list' shows it" };
            return cli.New(verb, description, session => session.AnswerAsync(
                RestRequest.Post(PathOf(session, session.Get(pid), verb)),
                (output, ended) => output.WriteLine($"Session {ended.Text("pid")} was {ended.Text("state")}, and was told to {verb}.")),
                pid);
        }
    }

    private static void PrintSessions(TextWriter output, JsonElement root) => TextTable.WriteItems(
        output, root.Items("sessions"),
        [
            "pid", "node", "database", new("client", ClientOf), "state", new("for", static one => AgeOf(one, "stateMs")),
            new("waits for", WaitOf), new("query", QueryOf),
        ]);

    private static void PrintLocks(TextWriter output, JsonElement root) => TextTable.WriteItems(
        output, root.Items("locks"),
        [
            "pid", "database", new("object", ObjectOf), "kind", "mode",
            new("state", static one => one.Has("waitedMs") ? $"awaited for {AgeOf(one, "waitedMs")}" : "granted"),
        ]);

    private static string AgeOf(JsonElement item, string member) => AmountText.Age(item.Number(member)!.Value / 1_000);

    private static string ClientOf(JsonElement session) =>
        ((string[])["application", "key", "kind"]).Select(member => session.Text(member)).First(static text => text.Length > 0);

    private static string ObjectOf(JsonElement one) => one.Text(one.Has("table") ? "table" : "number");

    private static string WaitOf(JsonElement session)
    {
        if (!session.Has("waitsFor"))
        {
            return "";
        }

        var (awaited, holders) = (session.GetProperty("waitsFor"), string.Join(", ", session.Items("blockedBy").Select(Cell.Of)));
        return $"{holders} ({awaited.Text("kind")}{(awaited.Text("kind") == "row" ? " of" : "")} {ObjectOf(awaited)})".TrimStart();
    }

    private static string QueryOf(JsonElement session) =>
        session.Text("query") is { Length: > QueryCharsMax } query ? $"{query[..QueryCharsMax]}..." : session.Text("query");
}
