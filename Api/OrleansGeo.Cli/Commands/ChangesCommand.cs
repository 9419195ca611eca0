using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that prints the changes of rows. When its node fails, it continues on the next one without a gap.</summary>
internal static class ChangesCommand
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(15); // A node sends a sign of life every second.

    /// <summary>Creates <c>geo changes</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var source = new Argument<string>("SOURCE") { Description = "a table as DATABASE.TABLE, or a database for all its tables" };
        return Make(
            cli, "changes", "print the changes of rows as they are committed; Ctrl-C ends it",
            session => (PathOf(session.Get(source)), null), source);

        static string PathOf(string name) => TableName.Parse(name)?.Path("changes") ?? RestPath.Of("databases", name, "changes");
    }

    /// <summary>Creates a command for a feed, given its path and the key of its tenant, if any.</summary>
    public static Command Make(
        CommandFactory cli, string name, string description, Func<CliSession, (string Path, string? Key)> sourceOf, params Symbol[] symbols)
    {
        var start = new Option<string>("--start") { Description = "now (the default); rows: first all rows; or a version or a time" };
        var cursor = new Option<string>("--cursor") { Description = "continue after the event that had this cursor" };
        var until = new Option<string>("--until") { Description = "end when all changes up to now, a version or a time are printed" };
        var before = new Option<bool>("--before") { Description = "also print each row as it was before" };
        return cli.New(name, description, async session =>
        {
            var (path, key) = sourceOf(session);
            var position = new Position { Cursor = session.Get(cursor) };
            while (true)
            {
                var request = RestRequest.Get(RestPath.WithQuery(
                    path, ("key", key), ("start", session.Get(start)), ("cursor", position.Cursor), ("until", session.Get(until)),
                    ("before", session.Get(before) ? "true" : null))).With("Accept", "application/x-ndjson");
                if (session.PrintsCurl(request) || (await FollowAsync(session, request, position) && session.Get(until) is not null))
                {
                    return;
                }

                await Task.Delay(s_pause, session.Host.Time, session.Cancellation);
            }
        }, [.. symbols, start, cursor, until, before]);
    }

    // Returns true if the node has ended the stream without a problem. After a problem, the next request gets its status.
    private static async Task<bool> FollowAsync(CliSession session, RestRequest request, Position position)
    {
        using var lines = new StreamReader((await session.RepeatAsync(request with { IsForStream = true })).Stream!);
        try
        {
            while (await ReadLineAsync(session, lines) is { } line)
            {
                var item = JsonElement.Parse(line);
                position.Cursor = item.Text("cursor");
                if (item.Text("event") == "problem")
                {
                    return false;
                }

                if (session.IsJson || item.Text("event") is "change" or "drop")
                {
                    session.Output.WriteLine(session.IsJson ? line : Describe(item));
                    await session.Output.FlushAsync(session.Cancellation);
                }
            }

            return true;
        }
        catch (Exception ended) when (ended is HttpIOException or HttpRequestException or OperationCanceledException or JsonException)
        {
            session.Cancellation.ThrowIfCancellationRequested();
            session.WriteMessage("The node does not answer any more; continuing after the last event.");
            return false;
        }
    }

    private static async Task<string?> ReadLineAsync(CliSession session, StreamReader lines)
    {
        using var silence = new CancellationTokenSource(s_silenceMax, session.Host.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation, silence.Token);
        try
        {
            return await lines.ReadLineAsync(stop.Token);
        }
        catch (IOException broken)
        {
            // Unlike an error of the output, which must end the command.
            throw new HttpRequestException(broken.Message, broken);
        }
    }

    private static string Describe(JsonElement change)
    {
        var time = change.GetProperty("timestamp").GetDateTimeOffset().ToLocalTime();
        if (change.Text("event") == "drop")
        {
            return $"{time:HH:mm:ss.fff}  drop     {change.Text("table")}";
        }

        var row = change.GetProperty("row") is { ValueKind: JsonValueKind.Object } after ? after : change.GetProperty("key");
        var before = change.TryGetProperty("before", out var was) && was.ValueKind == JsonValueKind.Object ? $"  was {was}" : "";
        return $"{time:HH:mm:ss.fff}  {change.Text("operation"),-7}  {change.Text("table")}  {row}{before}";
    }

    private sealed class Position
    {
        public string? Cursor { get; set; }
    }
}
