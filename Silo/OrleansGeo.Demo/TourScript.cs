using System.Diagnostics;
using System.Security.Cryptography;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>
/// Uses every kind of table of <see cref="Movr"/> from every region. Compares the predicted cost of each request with its latency and the
/// round trips that it reports. Then the primary region crashes, and the other regions repeat the requests.
/// </summary>
/// <param name="stage">The cluster, which must have the database.</param>
/// <param name="client">The client.</param>
/// <param name="output">Receives the report.</param>
/// <param name="samples">The number of requests for each median.</param>
public sealed class TourScript(IOutageStage stage, DemoClient client, DemoOutput output, int samples = 7)
{
    private static readonly TimeSpan s_retryTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeLimit = TimeSpan.FromMinutes(3);

    private readonly IReadOnlyList<TourStep> _steps = TourStep.All(
        Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4)),
        region => region == stage.Nodes[0].Region ? stage.Nodes.First(node => node.Region != region).Region : stage.Nodes[0].Region);

    private long _made;

    /// <summary>Runs the tour. Returns true if every request that must survive the crash did, and no write was lost.</summary>
    /// <exception cref="DemoFailedException">The tour took too long.</exception>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(s_timeLimit);
        try
        {
            return await WalkAsync(limit.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new DemoFailedException($"The tour did not finish within {s_timeLimit.TotalMinutes:F0} minutes.");
        }
    }

    private async Task<bool> WalkAsync(CancellationToken stop)
    {
        var home = stage.Nodes[0].Region;
        OutageNode[] all = [.. stage.Nodes.DistinctBy(static node => node.Region)];
        output.Line("Every kind of table, from every region. POST /v1/explain predicts the latency; Geo-Rtt reports the round trips.");
        Report(await MeasureAsync(all, stop), null);

        OutageNode[] left = [.. all.Where(node => node.Region != home)];
        TourLoop[] loops = [.. left.SelectMany(node => _steps.Select(step => new TourLoop(client, node, step, Next(1_000_000))))];
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = loops.Select(loop => loop.RunAsync(ending.Token)).ToArray();
        await UntilAsync(() => loops.All(static loop => loop.Meter.HasAcknowledged), stop);
        output.Line($"Now {home} crashes, which led most of the ranges.");
        Array.ForEach(loops, static loop => loop.Meter.Watch(OutageMeter.Now));
        await stage.BreakAsync(new(OutageFaultKind.CrashRegion, home), stop);
        var died = OutageMeter.Now;
        await UntilAsync(() => loops.All(loop => loop.Meter.HasAcknowledgedSince(died)), stop);
        await Task.Delay(s_settleTime, stop);
        var outages = loops.ToDictionary(static loop => (loop.Step, loop.Region), static loop => loop.Meter.Read(OutageMeter.Now));
        await Scripts.StopAsync(ending, running);

        output.Line("Other regions have taken over. The same requests again, with the longest outage of each:");
        Report(await MeasureAsync(left, stop), outages);
        var lost = 0;
        foreach (var loop in loops)
        {
            lost += await loop.LostAsync(stop);
        }

        output.Line("Now everything is repaired.");
        await stage.RepairAsync(stop);
        return CheckResults(loops.Where(loop => !loop.Meter.HasAcknowledgedSince(died)), lost);
    }

    private long Next(long many) => Interlocked.Add(ref _made, many) - many;

    // One step at a time, from all regions concurrently.
    private async Task<List<TourRow>> MeasureAsync(OutageNode[] nodes, CancellationToken stop)
    {
        var rows = new List<TourRow>();
        foreach (var step in _steps)
        {
            rows.AddRange(await Task.WhenAll(nodes.Select(node => MeasureAsync(step, node, stop))));
        }

        return rows;
    }

    private async Task<TourRow> MeasureAsync(TourStep step, OutageNode node, CancellationToken stop)
    {
        Task<RestReply> SendAsync(TourRequest request) => request.SendAsync(client, node.Address, s_timeout, stop);
        var plan = await MeasureOneAsync(step, node, request => request.ExplainAsync(client, node.Address, s_timeout, stop), stop);

        // The first request finds the leader.
        await MeasureOneAsync(step, node, SendAsync, stop);
        var taken = new List<(RestReply Reply, double Ms)>();
        for (var i = 0; i < samples; i++)
        {
            taken.Add(await MeasureOneAsync(step, node, SendAsync, stop));
        }

        var (reply, ms) = taken.OrderBy(static sample => sample.Ms).ElementAt(samples / 2);
        var predicted = plan.Reply.Json.GetProperty("ms");
        return new(
            step, node.Region, predicted.ValueKind == System.Text.Json.JsonValueKind.Number ? predicted.GetDouble() : null, ms,
            reply.RoundTrips ?? 0, step.Make(node.Region, 0).Column is null ? reply.StalenessMs : null);
    }

    // Each attempt is a new request. Only the latency of the successful one counts.
    private async Task<(RestReply Reply, double Ms)> MeasureOneAsync(
        TourStep step, OutageNode node, Func<TourRequest, Task<RestReply>> send, CancellationToken stop)
    {
        for (var first = OutageMeter.Now; ; await Task.Delay(LoadLoop.RetryAfter, stop))
        {
            var began = Stopwatch.GetTimestamp();
            var reply = await send(step.Make(node.Region, Next(1)));
            if (reply.Kind == ReplyKind.Acknowledged)
            {
                return (reply, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }

            if (OutageMeter.Now - first > s_retryTime)
            {
                throw new DemoFailedException($"{step.What}, {step.Table}, in {node.Region} returns {reply.Status}: {reply.Body}");
            }
        }
    }

    private static async Task UntilAsync(Func<bool> condition, CancellationToken stop)
    {
        for (var from = OutageMeter.Now; !condition() && OutageMeter.Now - from < s_retryTime;)
        {
            await Task.Delay(LoadLoop.RetryAfter, stop);
        }
    }

    private void Report(List<TourRow> rows, Dictionary<(TourStep, string), (TimeSpan Longest, bool IsOpen)>? outages)
    {
        string[] columns = ["operation", "table", "called in", "predicted", "p50", "round trips", "staleness"];
        output.Table(outages is null ? columns : [.. columns, "outage"], rows.Select(row => (IReadOnlyList<string>)
        [
            row.Step.What, row.Step.Table, row.Region, row.PredictedMs is { } predicted ? $"{predicted:F0} ms" : "?", $"{row.Ms:F1} ms",
            $"{row.RoundTrips}", row.StalenessMs is { } staleness ? $"{staleness:F0} ms" : "-",
            .. outages is null ? Array.Empty<string>() : [$"{outages[(row.Step, row.Region)].Longest.TotalSeconds:F2} s"],
        ]));
        output.Line($"{rows.Count(static row => row.IsAsPredicted)} of {rows.Count} took at most 15% + 3 ms more than predicted.");
        output.Line();
    }

    private bool CheckResults(IEnumerable<TourLoop> stuck, int lost)
    {
        var complaints = stuck.Select(static loop => $"{loop.Step.What}, {loop.Step.Table}, in {loop.Region} did not recover").ToList();
        complaints.AddRange(lost == 0 ? [] : [$"{lost} acknowledged writes are LOST"]);
        complaints.ForEach(complaint => output.Line($"FAILED: {complaint}"));
        output.Line(complaints.Count == 0
            ? "All requests recovered by themselves while the region was down, and no write was lost."
            : $"{complaints.Count} checks failed.");
        return complaints.Count == 0;
    }
}

/// <summary>A row of the tour's table.</summary>
/// <param name="Step">The step.</param>
/// <param name="Region">The region of the client.</param>
/// <param name="PredictedMs">The predicted latency; null if a distance between regions was not known.</param>
/// <param name="Ms">The measured median.</param>
/// <param name="RoundTrips">The round trips between regions, as reported by the reply.</param>
/// <param name="StalenessMs">The maximum age of the data that was read; null for a write.</param>
public sealed record TourRow(TourStep Step, string Region, double? PredictedMs, double Ms, int RoundTrips, double? StalenessMs)
{
    /// <summary>Whether the median, REST included, is at most 15% + 3 ms above the prediction.</summary>
    public bool IsAsPredicted => PredictedMs is { } predicted && Ms <= (predicted * 1.15) + 3;
}
