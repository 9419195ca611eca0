using System.Collections.Concurrent;
using System.Text.Json;
using OrleansGeo.Demo;
using OrleansGeo.Rest;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>
/// Records what clients write to a demo that is killed repeatedly, and which writes were acknowledged. Each node has a closed-loop client.
/// It writes rows with unique keys, and after every few rows it updates its counter, which is a single row.
/// </summary>
internal sealed class KillLoad(DemoClient client)
{
    public const int Nodes = 9;
    private const int RowsPerCount = 4;
    private const int RangesMax = 12;
    private static readonly string[] s_tables = ["/v1/databases/zonal/tables/kv", "/v1/databases/regional/tables/kv"];
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // The highest number that was attempted for each table and key, and the highest acknowledged one.
    private readonly ConcurrentDictionary<(string Table, string Key), long> _attempted = [];
    private readonly ConcurrentDictionary<(string Table, string Key), long> _acknowledged = [];
    private readonly long[] _numbers = new long[Nodes + 1];
    private int _acknowledgements;
    private int _changes;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The number of rows with an acknowledged write.</summary>
    public int Rows => _acknowledged.Count;

    /// <summary>The number of splits and leader transfers.</summary>
    public int Changes => _changes;

    /// <summary>Creates a table with each goal, unless it exists from before a kill.</summary>
    public async Task PrepareAsync(DemoProcess demo)
    {
        foreach (var (name, more) in new[] { ("zonal", ""), ("regional", ""","survive":"region" """) })
        {
            await client.CreateAsync(
                demo.At(1), "/v1/databases",
                $$"""{"name":"{{name}}","primaryRegion":"us-east1","regions":["us-east1","us-west1","europe-west1"]{{more}}}""",
                Cancellation);
            await client.CreateAsync(
                demo.At(1), $"/v1/databases/{name}/tables",
                """{"name":"kv","columns":[{"name":"k","type":"string"},{"name":"n","type":"int64"}],"primaryKey":["k"]}""", Cancellation);
        }
    }

    /// <summary>Runs the clients until a number of further writes was acknowledged, and kills the demo while all clients work.</summary>
    public async Task RunAndKillAsync(DemoProcess demo, int acknowledgements, Prng prng)
    {
        using var killed = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        _acknowledgements = 0;
        Task[] clients =
        [
            .. Enumerable.Range(1, Nodes).Select(node => WriteAsync(demo, node, killed.Token)), ChurnAsync(demo, prng, killed.Token),
        ];
        await demo.UntilAsync("the load went on", () => Task.FromResult(Volatile.Read(ref _acknowledgements) >= acknowledgements));
        await demo.KillAsync();
        await killed.CancelAsync();
        await Task.WhenAll(clients);
    }

    /// <summary>
    /// Returns the rows that differ from the acknowledged writes, using strong reads through a node. The list is empty if no write was
    /// lost.
    /// </summary>
    public async Task<List<string>> LostAsync(DemoProcess demo, int node)
    {
        var found = new Dictionary<(string, string), long>();
        foreach (var table in s_tables)
        {
            await ReadAsync(demo.At(node), table, found);
        }

        var lost = _acknowledged.Where(row => !found.TryGetValue(row.Key, out var number) || number < row.Value)
            .Select(row => $"{row.Key}: {row.Value} was acknowledged, found {(found.TryGetValue(row.Key, out var n) ? n : "nothing")}");
        var invented = found.Where(row => !_attempted.TryGetValue(row.Key, out var number) || row.Value > number)
            .Select(row => $"{row.Key}: {row.Value} was never written");
        return [.. lost, .. invented];
    }

    private async Task ReadAsync(Uri node, string table, Dictionary<(string, string), long> found)
    {
        for (string? page = ""; page is not null;)
        {
            var reply = await client.RepeatAsync(HttpMethod.Get, node, $"{table}/rows?limit=1000{page}", null, Cancellation);
            foreach (var row in reply.Json.GetProperty("rows").EnumerateArray())
            {
                found.Add((table, row.GetProperty("key")[0].GetString()!), row.GetProperty("row").GetProperty("n").GetInt64());
            }

            page = reply.Json.GetProperty("next").GetString() is { } next ? $"&page={Uri.EscapeDataString(next)}" : null;
        }
    }

    private async Task WriteAsync(DemoProcess demo, int node, CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested)
            {
                var number = ++_numbers[node];
                var table = s_tables[number % s_tables.Length];
                await PutAsync(demo.At(node), table, $"{node}-{number}", number, stop);
                if (number % RowsPerCount == 0)
                {
                    await PutAsync(demo.At(node), s_tables[0], $"count-{node}", number, stop);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Killed.
        }
    }

    private async Task PutAsync(Uri node, string table, string key, long number, CancellationToken stop)
    {
        _attempted[(table, key)] = number;
        var reply = await client.SendAsync(HttpMethod.Put, node, $"{table}/rows/{key}", $$"""{"n":{{number}}}""", s_timeout, stop);
        if (reply.Kind == ReplyKind.Acknowledged)
        {
            _acknowledged[(table, key)] = number;
            Interlocked.Increment(ref _acknowledgements);
        }
        else
        {
            await Task.Delay(LoadLoop.RetryAfter, stop);
        }
    }

    // Continuously splits ranges and transfers leaders, so that a kill can interrupt these too. Failures are ignored.
    private async Task ChurnAsync(DemoProcess demo, Prng prng, CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested)
            {
                var reply = await client.SendAsync(HttpMethod.Get, demo.At(1), "/v1/ranges", null, s_timeout, stop);
                if (reply.Kind == ReplyKind.Acknowledged)
                {
                    var (path, body) = Change(reply.Json, prng);
                    var done = await client.SendAsync(HttpMethod.Post, demo.At(1), path, body, s_timeout, stop);
                    _changes += done.Kind == ReplyKind.Acknowledged ? 1 : 0;
                }

                await Task.Delay(100, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Killed.
        }
    }

    private static (string Path, string? Body) Change(JsonElement listing, Prng prng)
    {
        var ranges = listing.GetProperty("ranges").EnumerateArray()
            .Where(range => range.GetProperty("table").GetString() != "system").ToArray();
        var range = ranges[prng.Below(ranges.Length)];
        var path = $"/v1/ranges/{range.GetProperty("id").GetInt64()}";
        if (ranges.Length < RangesMax && prng.Chance(0.5))
        {
            return ($"{path}/split", null);
        }

        var replicas = range.GetProperty("replicas").EnumerateArray().ToArray();
        var node = replicas[prng.Below(replicas.Length)].GetProperty("node").GetString();
        return ($"{path}/transfer-leader", $$"""{"node":"{{node}}"}""");
    }
}
