using System.CommandLine;
using System.Net.ServerSentEvents;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that prints what changes in the cluster, until the user stops it.</summary>
internal static class WatchCommand
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(45); // A node sends a sign of life every 15 s.
    private static readonly RestRequest s_events =
        new(HttpMethod.Get, RestPath.Of("events")) { Timeout = s_silenceMax, IsForStream = true };

    /// <summary>Creates <c>geo watch</c>.</summary>
    public static Command Make(CommandFactory cli) => cli.New(
        "watch", "print what changes: nodes that stop or return, new leaders, what can be lost; Ctrl-C ends it", async session =>
        {
            while (!session.PrintsCurl(s_events))
            {
                // A stream ends with its node. The next node that answers continues.
                await PrintAsync(session, await session.RepeatAsync(s_events));
                await Task.Delay(s_pause, session.Host.Time, session.Cancellation);
            }
        });

    private static async Task PrintAsync(CliSession session, RestReply reply)
    {
        var hasBegun = false;
        await foreach (var item in ReadAsync(session, reply))
        {
            // The first sign of life tells which node answers.
            if (item.EventType == "alive" && hasBegun)
            {
                continue;
            }

            hasBegun |= item.EventType == "alive";
            using var change = JsonDocument.Parse(item.Data);
            var time = change.RootElement.GetProperty("at").GetDateTimeOffset().ToLocalTime();
            session.Output.WriteLine(session.IsJson ? item.Data : $"{time:HH:mm:ss}  {change.RootElement.Text("text")}");
            await session.Output.FlushAsync(session.Cancellation);
        }
    }

    private static async IAsyncEnumerable<SseItem<string>> ReadAsync(CliSession session, RestReply reply)
    {
        using var silence = new CancellationTokenSource(s_silenceMax, session.Host.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation, silence.Token);
        await using var stream = reply.Stream!;
        await using var items = SseParser.Create(stream).EnumerateAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        while (await HasNextAsync(session, items))
        {
            silence.CancelAfter(s_silenceMax);
            yield return items.Current;
        }
    }

    private static async Task<bool> HasNextAsync(CliSession session, IAsyncEnumerator<SseItem<string>> items)
    {
        try
        {
            return await items.MoveNextAsync();
        }
        catch (Exception ended) when (ended is IOException or HttpRequestException or OperationCanceledException)
        {
            session.Cancellation.ThrowIfCancellationRequested();
            session.WriteMessage("The node does not answer any more.");
            return false;
        }
    }
}
