using System.Collections.Concurrent;
using System.Diagnostics;
using OrleansGeo.Requests;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>
/// Adds a region to a database and drops it again, while clients read and write a table of each kind. Reports the latency of requests
/// before and during the changes, and whether requests were rejected or writes lost. Then an empty table changes its locality.
/// </summary>
/// <param name="stage">The cluster, of which three regions are used.</param>
/// <param name="client">The client.</param>
/// <param name="output">Receives the report.</param>
/// <param name="calm">The minimum duration of each phase.</param>
public sealed class RegionsScript(IOutageStage stage, DemoClient client, DemoOutput output, TimeSpan calm)
{
    private const string Database = "/v1/databases/growth";

    private static readonly (string Name, string Locality)[] s_tables =
        [("orders", """{"type":"regional"}"""), ("rates", """{"type":"global"}"""), ("visits", """{"type":"regional-by-row"}""")];

    private static readonly string[] s_phases = ["before", "region added", "region dropped"];

    private static readonly bool[] s_writes = [true, false];

    private volatile int _phase;

    /// <summary>Runs the script. Returns true if no request was rejected and no write was lost.</summary>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        OutageNode[] nodes = [.. stage.Nodes.DistinctBy(static node => node.Region)];
        var (callers, guest) = (nodes[..2], nodes[2].Region);
        await PrepareAsync(callers, stop);
        PacedLoop[] loops =
        [
            .. s_tables.SelectMany(table => callers.SelectMany(node => s_writes.Select(writes =>
                new PacedLoop(client, node, $"{Database}/tables/{table.Name}", table.Name, writes, () => _phase)))),
        ];
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = loops.Select(loop => loop.RunAsync(ending.Token)).ToArray();
        await Task.Delay(calm, stop);
        await ChangeAsync(1, HttpMethod.Put, $"{Database}/regions/{guest}", stop);
        await ChangeAsync(2, HttpMethod.Delete, $"{Database}/regions/{guest}", stop);
        await Scripts.StopAsync(ending, running);

        Report(loops);
        var lost = 0;
        foreach (var loop in loops)
        {
            lost += await loop.LostAsync(stop);
        }

        await MoveEmptyTableAsync(callers[1].Region, stop);
        var refused = loops.Sum(static loop => loop.Refused);
        output.Line(refused + lost == 0
            ? "No request was rejected, and no write was lost."
            : $"FAILED: {refused} requests were rejected, and {lost} acknowledged writes are lost.");
        return refused + lost == 0;
    }

    private async Task PrepareAsync(OutageNode[] callers, CancellationToken stop)
    {
        await client.CreateDatabaseAsync(stage.Url, "growth", [.. callers.Select(static node => node.Region)], "zone", stop);
        foreach (var (name, locality) in s_tables.Append(("empty", s_tables[0].Locality)))
        {
            await client.CreateAsync(stage.Url, $"{Database}/tables", $$"""
                {"name":"{{name}}","locality":{{locality}},"primaryKey":["id"],
                 "columns":[{"name":"id","type":"string"},{"name":"n","type":"int64"}]}
                """, stop);
        }
    }

    private async Task ChangeAsync(int phase, HttpMethod method, string path, CancellationToken stop)
    {
        var time = Stopwatch.GetTimestamp();
        output.Line(Curl.Line(method, stage.Url, path, null));
        _phase = phase;
        await FollowAsync(await client.RepeatAsync(method, stage.Url, path, null, stop), stop);
        var took = Stopwatch.GetElapsedTime(time);
        output.Line($"  done after {took.TotalSeconds:F1} s");
        await Task.Delay(took < calm ? calm - took : TimeSpan.Zero, stop);
    }

    private async Task FollowAsync(RestReply begun, CancellationToken stop)
    {
        var path = $"/v1/operations/{begun.Json.GetProperty("id").GetString()}";
        while ((await client.RepeatAsync(HttpMethod.Get, stage.Url, path, null, stop)).Json.GetProperty("state").GetString() != "done")
        {
            await Task.Delay(LoadLoop.RetryAfter, stop);
        }
    }

    private async Task MoveEmptyTableAsync(string region, CancellationToken stop)
    {
        var time = Stopwatch.GetTimestamp();
        var body = $$$"""{"locality":{"type":"regional","region":"{{{region}}}"}}""";
        await FollowAsync(await client.RepeatAsync(HttpMethod.Patch, stage.Url, $"{Database}/tables/empty", body, stop), stop);
        output.Line($"An empty table moved to {region} in {Stopwatch.GetElapsedTime(time).TotalSeconds:F2} s.");
    }

    private void Report(PacedLoop[] loops)
    {
        output.Line("p50 and p99 in ms from the first attempt to the reply, and the number of retries:");
        output.Table(
            ["operation", "table", "called in", .. s_phases],
            loops.Select(loop => (IReadOnlyList<string>)
            [
                loop.Writes ? "write" : "read", loop.Table, loop.Region,
                .. s_phases.Select((_, phase) => TextOf(loop.Samples.Where(sample => sample.Phase == phase))),
            ]));
        var all = loops.SelectMany(static loop => loop.Samples);
        output.Line("All: " + string.Join(", ", s_phases.Select((name, phase) =>
            $"{name} {TextOf(all.Where(sample => sample.Phase == phase))}")));
    }

    private static string TextOf(IEnumerable<PacedSample> samples)
    {
        var sorted = samples.OrderBy(static sample => sample.Ms).ToArray();
        return sorted.Length == 0 ? "-"
            : $"{sorted[sorted.Length / 2].Ms:F0} / {sorted[sorted.Length * 99 / 100].Ms:F0}, "
                + $"{sorted.Sum(static sample => sample.Retries)}";
    }
}

/// <summary>The measurement of a request that succeeded.</summary>
/// <param name="Phase">The phase of the script in which the request began.</param>
/// <param name="Ms">The time from the first attempt to the reply, in milliseconds.</param>
/// <param name="Retries">The number of retries.</param>
public readonly record struct PacedSample(int Phase, double Ms, int Retries);

/// <summary>
/// A client that writes a few rows of a table, or reads other rows that do not change. It sends one request at a time and retries where
/// that is allowed.
/// </summary>
public sealed class PacedLoop(DemoClient client, OutageNode node, string path, string table, bool writes, Func<int> phase)
{
    private const int Rows = 20;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(50);
    private readonly ConcurrentDictionary<int, long> _written = [];
    private readonly string _run = Guid.NewGuid().ToString("N");

    /// <summary>The name of the table.</summary>
    public string Table => table;

    /// <summary>The region of the client.</summary>
    public string Region => node.Region;

    /// <summary>True if the client writes; false if it reads.</summary>
    public bool Writes => writes;

    /// <summary>The requests that succeeded.</summary>
    public ConcurrentQueue<PacedSample> Samples { get; } = [];

    /// <summary>The number of requests that were rejected permanently.</summary>
    public int Refused { get; private set; }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (var row = 0; row < Rows && !writes; row++)
        {
            await client.RepeatAsync(HttpMethod.Put, node.Address, PathOf(row), """{"n":0}""", stop);
        }

        for (var number = 1L; ; number++)
        {
            await AskAsync(number, stop);
            await Task.Delay(s_pace, stop);
        }
    }

    /// <summary>Returns the number of acknowledged writes that were lost.</summary>
    public async Task<int> LostAsync(CancellationToken stop)
    {
        var lost = 0;
        foreach (var (row, number) in writes ? _written : [])
        {
            var reply = await client.FindAsync(node.Address, PathOf(row), stop);
            lost += reply?.Json.GetProperty("n").GetInt64() >= number ? 0 : 1;
        }

        return lost;
    }

    private string PathOf(int row) => $"{path}/rows/{node.Region}-{(writes ? "written" : "read")}-{row}";

    private async Task AskAsync(long number, CancellationToken stop)
    {
        var (row, at, began) = ((int)(number % Rows), phase(), Stopwatch.GetTimestamp());
        (string, string)[] headers = [("Idempotency-Key", $"{_run}-{number}"), ("Geo-Region", node.Region)];
        for (var retries = 0; ; retries++)
        {
            var sending = writes
                ? client.SendAsync(HttpMethod.Put, node.Address, PathOf(row), $$"""{"n":{{number}}}""", s_timeout, stop, headers)
                : client.SendAsync(HttpMethod.Get, node.Address, PathOf(row), null, s_timeout, stop);
            var reply = await sending;
            if (reply.Kind == ReplyKind.Acknowledged)
            {
                _written[row] = number;
                Samples.Enqueue(new(at, Stopwatch.GetElapsedTime(began).TotalMilliseconds, retries));
                return;
            }

            if (!RetryPolicy.IsRepeated(reply.Error!))
            {
                Refused++;
                return;
            }

            await Task.Delay(LoadLoop.RetryAfter, stop);
        }
    }
}
