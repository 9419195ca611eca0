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

    /// <summary>The delay before a client retries a request.</summary>
    public static TimeSpan RetryAfter { get; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The kind of request.</summary>
    public LoadKind Kind => kind;

    /// <summary>Measures the outages of this loop.</summary>
    public OutageMeter Meter { get; } = new();

    /// <summary>The number of requests that were certainly not executed.</summary>
    public int Failed { get; private set; }

    /// <summary>The number of requests with an unknown outcome.</summary>
    public int Unknown { get; private set; }

    /// <summary>The number of strong reads that missed a write acknowledged before they began. Must be 0.</summary>
    public int Missed { get; private set; }

    /// <summary>Runs until it is cancelled. Read the numbers of requests only afterwards.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (var number = 1; ; number++)
        {
            while (!await TryAsync(number, stop))
            {
                await Task.Delay(RetryAfter, stop);
            }

            await Task.Delay(s_pace, stop);
        }
    }

    private async Task<bool> TryAsync(int number, CancellationToken stop)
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

    private void Count(RestReply reply, int number, int seen)
    {
        switch (reply.Kind)
        {
            case ReplyKind.Acknowledged:
                Meter.Acknowledged(OutageMeter.Now);
                if (kind == LoadKind.Write)
                {
                    log.LastAcknowledged = number;
                }
                else if (kind == LoadKind.StrongRead && reply.Json.GetProperty("value").GetInt64() != seen)
                {
                    Missed++;
                }

                break;
            case ReplyKind.Failed when reply.Status == 404 && kind == LoadKind.StrongRead:
                // A strong read only asks for acknowledged rows, so the row must exist.
                Missed++;
                break;
            case ReplyKind.Failed:
                Failed++;
                break;
            default:
                Unknown++;
                break;
        }
    }

    private string PathOf(int number) => $"{table}/rows/{log.RowPath}/{number}";
}

/// <summary>Records the acknowledged writes of one region to one table.</summary>
public sealed class LoadLog(string run, string region, string table)
{
    /// <summary>A name that is unique to this run, region and table.</summary>
    public string Name => $"{run}-{table}-{region}";

    /// <summary>The prefix of the keys of the rows, as a path.</summary>
    public string RowPath => $"{run}/{region}";

    /// <summary>The region of the writer.</summary>
    public string Region => region;

    /// <summary>The number of the last acknowledged row. All earlier rows were acknowledged too. Row 0 exists from the start.</summary>
    public int LastAcknowledged { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
