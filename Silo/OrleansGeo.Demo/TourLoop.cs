using System.Collections.Concurrent;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>
/// Repeats one kind of request from one region during a fault. Measures the outage, and checks that acknowledged writes are not lost.
/// </summary>
public sealed class TourLoop(DemoClient client, OutageNode node, TourStep step, long from)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(50);
    private readonly ConcurrentDictionary<string, TourRequest> _written = [];

    /// <summary>The request that is repeated.</summary>
    public TourStep Step => step;

    /// <summary>The region of the client.</summary>
    public string Region => node.Region;

    /// <summary>Measures the outages of this loop.</summary>
    public OutageMeter Meter { get; } = new();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (var number = from; ; number++)
        {
            var request = step.Make(node.Region, number);
            var reply = await request.SendAsync(client, node.Address, s_timeout, stop);
            if (reply.Kind == ReplyKind.Acknowledged)
            {
                Meter.Acknowledged(OutageMeter.Now);
                if (request.Column is not null)
                {
                    _written[request.RowOf(reply)] = request;
                }
            }

            await Task.Delay(reply.Kind == ReplyKind.Acknowledged ? s_pace : LoadLoop.RetryAfter, stop);
        }
    }

    /// <summary>Returns how many acknowledged rows are missing or have an older value.</summary>
    public async Task<int> LostAsync(CancellationToken stop)
    {
        var lost = 0;
        await Parallel.ForEachAsync(_written, stop, async (row, cancellation) =>
        {
            var reply = await client.FindAsync(node.Address, row.Key, cancellation);
            Interlocked.Add(ref lost, reply is not null && row.Value.IsIn(reply.Json) ? 0 : 1);
        });
        return lost;
    }
}
