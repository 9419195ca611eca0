using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for operations, which move data or work on an index in the background.</summary>
internal static class OperationCommands
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Creates <c>geo ops</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var id = new Argument<string>("ID") { Description = "id of the operation, as 'geo ops list' shows it" };
        return CommandFactory.Group("ops", "operations, which move data or build indexes in the background",
            cli.New("list", "list the operations that run or ended within a day", static session => session.AnswerAsync(
                RestRequest.Get(RestPath.Of("operations")), PrintList)),
            cli.New("show", "show an operation and its progress", session => session.AnswerAsync(
                RestRequest.Get(PathOf(session.Get(id))), Print), id),
            Steer(cli, "pause", "pause an operation; data still moves where a survival goal requires it"),
            Steer(cli, "resume", "continue a paused operation"),
            Steer(cli, "cancel", "revert the change of an operation"),
            cli.New(
                "wait", "wait until an operation has ended; fails if the operation does",
                async session => await FollowAsync(session, await session.SendAsync(RestRequest.Get(PathOf(session.Get(id))))), id),
            cli.New(
                "left-behind", "list the writes that returned nodes have and the ranges rebuilt by an operation lack",
                session => ListLeftBehindAsync(session, session.Get(id)), id));
    }

    /// <summary>Creates the option of commands that start an operation.</summary>
    public static Option<bool> Wait() => new("--wait") { Description = "wait until the operation has ended" };

    /// <summary>Sends a change that starts an operation, and shows the operation.</summary>
    public static async Task BeginAsync(
        CliSession session, RestRequest change, Option<bool> wait, string hint = "The change is in force. To wait for its data")
    {
        if (change.Json == "{}")
        {
            throw CommandFailedException.Usage("no option says what to change; --help lists them");
        }

        if (!session.Get(wait))
        {
            var begun = await session.AnswerAsync(change, Print);
            if (begun is not null && !session.IsJson && begun.Json.Text("state") == "running")
            {
                session.WriteMessage($"{hint}: geo ops wait {begun.Json.Text("id")}");
            }
        }
        else if (!session.PrintsCurl(change))
        {
            await FollowAsync(session, await PollAsync(session, await session.SendAsync(change)));
        }
    }

    private static string PathOf(string id, params IEnumerable<string> below) => RestPath.Of(["operations", id, .. below]);

    private static Command Steer(CommandFactory cli, string verb, string description)
    {
        var id = new Argument<string>("ID") { Description = "id of the operation, as 'geo ops list' shows it" };
        return cli.New(verb, description, session => session.AnswerAsync(
            RestRequest.Post(PathOf(session.Get(id), verb)), Print), id);
    }

    // The operation continues during an outage, and so does the wait.
    private static Task<RestReply> PollAsync(CliSession session, RestReply operation) =>
        session.RepeatAsync(RestRequest.Get(PathOf(operation.Json.Text("id"))));

    private static async Task FollowAsync(CliSession session, RestReply reply)
    {
        using var progress = new ProgressLine(session.Host);
        while (true)
        {
            var operation = reply.Json;
            if (operation.Text("state") is "done" or "cancelled" or "failed")
            {
                progress.Clear();
                session.Show(reply, Print);
                if (operation.Text("state") == "failed")
                {
                    throw new CommandFailedException(ExitCodes.Failed, $"the operation failed: {FailureOf(operation)}");
                }

                return;
            }

            progress.Show($"{operation.Text("state")}: {Progress(operation)}. {operation.Text("waits")}");
            await Task.Delay(s_interval, session.Host.Time, session.Cancellation);
            reply = await PollAsync(session, reply);
        }
    }

    private static async Task ListLeftBehindAsync(CliSession session, string id)
    {
        string? page = null;
        do
        {
            var isFirst = page is null;
            var request = RestRequest.Get(RestPath.WithQuery(PathOf(id, "left-behind"), ("page", page)));
            var reply = await session.AnswerAsync(request, (output, root) => PrintLeftBehind(output, root, isFirst));
            page = reply is not null && reply.Json.Has("next") ? reply.Json.Text("next") : null;
        }
        while (page is not null);
    }

    private static void PrintLeftBehind(TextWriter output, JsonElement page, bool isFirst) => TextTable.WriteItems(
        output, page.Items("rows"),
        ["table", "key", "node", "version", new("row", static row => row.Has("row") ? row.Text("row") : "deleted")], hasHeader: isFirst);

    private static void PrintList(TextWriter output, JsonElement root) =>
        TextTable.WriteItems(output, root.Items("operations"), ["id", "state", "begun", new("progress", Progress), "what"]);

    private static void Print(TextWriter output, JsonElement operation) => TextTable.WriteGivenPairs(output,
    [
        ("id", operation.Text("id")), ("what", operation.Text("what")), ("state", operation.Text("state")),
        ("begun", operation.Text("begun")), ("progress", Progress(operation)), ("ended", operation.Text("ended")),
        ("waits", operation.Text("waits")),
        .. operation.Items("lost").Select(DescribeLost),
        .. operation.Items("startedAnew").SelectMany(DescribeRebuilt),
        ("failure", FailureOf(operation)),
        .. operation.Has("erasure") ? DescribeErasure(operation.GetProperty("erasure")) : [],
        .. operation.Has("index") ? operation.GetProperty("index").Items("findings").Select(DescribeFinding) : [],
    ]);

    private static (string, string) DescribeLost(JsonElement lost) =>
        ("no quorum", $"range {lost.Text("range")} of {lost.Text("table")}: {lost.Text("gone")} of {lost.Text("voters")} do not answer");

    private static IEnumerable<(string, string)> DescribeRebuilt(JsonElement range) =>
    [
        ("rebuilt", $"range {range.Text("range")} of {range.Text("table")}, complete up to {TimeOr(range, "completeUpTo")}; "
            + $"later writes up to {range.Text("at")} may be missing"),
        .. range.Items("leftBehind").Select(static left =>
            ("left behind", $"{left.Text("node")} returned with {left.Text("writes")} writes that the range lacks")),
    ];

    private static IEnumerable<(string, string)> DescribeErasure(JsonElement erasure) =>
    [
        .. erasure.Items("backups").Select(static backup => ("in backup", $"{backup.Text("location")}/{backup.Text("name")}")),
        .. erasure.Items("remains").Select(static remains => ("not erased", Cell.Of(remains))),
    ];

    private static (string, string) DescribeFinding(JsonElement finding) =>
        (finding.Text("fault"), finding.Text("key") + (finding.Text("other") is { Length: > 0 } key ? $" and {key}" : ""));

    private static string FailureOf(JsonElement operation) =>
        (operation.Has("index") ? operation.GetProperty("index") : operation).Text("failure");

    private static string TimeOr(JsonElement range, string member) => range.Has(member) ? range.Text(member) : "an unknown time";

    private static string Progress(JsonElement operation) => operation.Has("index")
        ? $"{operation.GetProperty("index").Text("examined")} rows"
        : operation.Text("kind") == "erase" ? $"{(operation.Has("examined") ? operation.Text("examined") : "0")} rows deleted"
        : $"{operation.Text("rangesDone")} of {operation.Text("ranges")} ranges"
            + (operation.Has("examined") ? $", {operation.Text("examined")} rows" : "");
}
