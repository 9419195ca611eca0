using System.Collections.Concurrent;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>The kind of request that a loop repeats.</summary>
public enum LoadKind
{
    /// <summary>Writes rows, each with a new key.</summary>
    Write,

    /// <summary>Makes strong reads of the row whose write was acknowledged last in this region.</summary>
    StrongRead,

    /// <summary>Reads a row from a local replica, however old.</summary>
    StaleRead,
}

/// <summary>A client in a closed loop: sends one request at a time, and retries a failed request after 20 ms.</summary>
public sealed class LoadLoop(DemoClient client, Uri node, string table, LoadKind kind, LoadLog log)
{
    // A short timeout per attempt, so that a request to a node that has failed is soon retried.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    // Eighteen loops share the machine with nine nodes. The loops measure outages, not throughput.
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(10);

    private int _failed;
    private int _unknown;
    private int _missed;

    /// <summary>The delay before a client retries a request.</summary>
    public static TimeSpan RetryAfter { get; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The kind of request.</summary>
    public LoadKind Kind => kind;

    /// <summary>Measures the outages of this loop.</summary>
    public OutageMeter Meter { get; } = new();

    /// <summary>The number of requests that were certainly not executed.</summary>
    public int Failed => Volatile.Read(ref _failed);

    /// <summary>The number of requests with an unknown outcome.</summary>
    public int Unknown => Volatile.Read(ref _unknown);

    /// <summary>The number of strong reads that missed a write acknowledged before they began. Must be 0.</summary>
    public int Missed => Volatile.Read(ref _missed);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            for (var number = 1L; ; number++)
            {
                while (!await TryAsync(number, stop))
                {
                    await Task.Delay(RetryAfter, stop);
                }

                await Task.Delay(s_pace, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped.
        }
    }

    private async Task<bool> TryAsync(long number, CancellationToken stop)
    {
        var seen = log.LastAcknowledged;
        var reply = kind switch
        {
            LoadKind.Write => await client.SendAsync(
                HttpMethod.Put, node, PathOf(number), $$"""{"value":{{number}}}""", s_timeout, stop,
                ("Idempotency-Key", $"{log.Name}-{number}")),
            LoadKind.StrongRead => await client.SendAsync(HttpMethod.Get, node, PathOf(seen), null, s_timeout, stop),
            _ => await client.SendAsync(
                HttpMethod.Get, node, PathOf(0), null, s_timeout, stop, ("Geo-Consistency", "bounded;max-ms=3600000")),
        };
        Count(reply, number, seen);
        return reply.Kind == ReplyKind.Acknowledged;
    }

    private void Count(RestReply reply, long number, long seen)
    {
        switch (reply.Kind)
        {
            case ReplyKind.Acknowledged:
                Meter.Acknowledged(OutageMeter.Now);
                if (kind == LoadKind.Write)
                {
                    log.Acknowledge(number);
                }
                else if (kind == LoadKind.StrongRead && reply.Json.GetProperty("value").GetInt64() != seen)
                {
                    Interlocked.Increment(ref _missed);
                }

                break;
            case ReplyKind.Failed:
                // A strong read only asks for acknowledged rows, so the row must exist.
                Interlocked.Increment(ref reply.Status == 404 && kind == LoadKind.StrongRead ? ref _missed : ref _failed);
                break;
            default:
                Interlocked.Increment(ref _unknown);
                break;
        }
    }

    private string PathOf(long number) => $"{table}/rows/{log.RowPath}/{number}";
}

/// <summary>Records the acknowledged writes of one region to one table.</summary>
public sealed class LoadLog(string run, string region, string table)
{
    private readonly ConcurrentDictionary<long, byte> _acknowledged = [];
    private long _last;

    /// <summary>A name that is unique to this run, region and table.</summary>
    public string Name => $"{run}-{table}-{region}";

    /// <summary>The prefix of the keys of the rows, as a path.</summary>
    public string RowPath => $"{run}/{region}";

    /// <summary>The region of the writer.</summary>
    public string Region => region;

    /// <summary>The number of the last acknowledged row. Row 0 exists from the start.</summary>
    public long LastAcknowledged => Interlocked.Read(ref _last);

    /// <summary>The numbers of all acknowledged rows.</summary>
    public IReadOnlyCollection<long> All => [.. _acknowledged.Keys.Order()];

    /// <summary>Records an acknowledged row. The numbers of a loop ascend.</summary>
    public void Acknowledge(long number)
    {
        _acknowledged[number] = 0;
        Interlocked.Exchange(ref _last, number);
    }
}
