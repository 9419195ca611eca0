using System.Diagnostics;

namespace OrleansGeo.Benchmarks;

/// <summary>The result of a load during the measured time. Latencies are exact, without buckets.</summary>
internal sealed record LoadResult(
    long Operations, double Seconds, double LoadSeconds, double CpuSeconds, long AllocatedBytes, int[] SortedMicros)
{
    /// <summary>The processor time of other processes, such as servers.</summary>
    public double ServerCpuSeconds { get; init; }

    public double PerSecond => Operations / Seconds;

    public double CpuMicrosPerOperation => CpuSeconds * 1e6 / Operations;

    public double AllocatedPerOperation => (double)AllocatedBytes / Operations;

    public double Micros(double share) =>
        SortedMicros.Length == 0 ? 0 : SortedMicros[Math.Min(SortedMicros.Length - 1, (int)Math.Ceiling(SortedMicros.Length * share) - 1)];
}

/// <summary>Closed-loop clients: each waits for an answer before its next request. An unexpected answer ends the run.</summary>
/// <param name="clients">The number of clients.</param>
/// <param name="warmup">The time before the measurement.</param>
/// <param name="duration">The measured time.</param>
/// <param name="serverTime">Returns the processor time so far of other processes.</param>
internal sealed class ClosedLoop(int clients, TimeSpan warmup, TimeSpan duration, Func<TimeSpan>? serverTime = null)
{
    private readonly List<int>[] _micros = [.. Enumerable.Range(0, clients).Select(_ => new List<int>(1024))];
    private volatile bool _measures;
    private volatile bool _ends;

    /// <summary>Repeats a request. The request gets the number and the random generator of the client.</summary>
    public async Task<LoadResult> RunAsync(Func<int, Prng, Task> request)
    {
        var tasks = Enumerable.Range(0, clients).Select(client => Task.Run(() => ClientAsync(client, request))).ToArray();
        await UntilAsync(warmup, tasks);
        using var process = Process.GetCurrentProcess();
        var serverCpu = serverTime?.Invoke() ?? default;
        var cpu = process.TotalProcessorTime;
        var allocated = GC.GetTotalAllocatedBytes();
        var clock = Stopwatch.StartNew();
        _measures = true;
        await UntilAsync(duration, tasks);
        _measures = false;
        var seconds = clock.Elapsed.TotalSeconds;
        process.Refresh();
        var cpuSeconds = (process.TotalProcessorTime - cpu).TotalSeconds;
        serverCpu = (serverTime?.Invoke() ?? default) - serverCpu;
        allocated = GC.GetTotalAllocatedBytes() - allocated;
        _ends = true;
        await Task.WhenAll(tasks);
        int[] all = [.. _micros.SelectMany(static micros => micros)];
        Array.Sort(all);
        return new(all.Length, seconds, seconds + warmup.TotalSeconds, cpuSeconds, allocated, all)
        {
            ServerCpuSeconds = serverCpu.TotalSeconds,
        };
    }

    private async Task ClientAsync(int client, Func<int, Prng, Task> request)
    {
        var prng = new Prng((ulong)client + 1);
        var micros = _micros[client];
        while (!_ends)
        {
            var asked = Stopwatch.GetTimestamp();
            await request(client, prng);
            if (_measures)
            {
                micros.Add((int)Stopwatch.GetElapsedTime(asked).TotalMicroseconds);
            }
        }
    }

    // A failed client ends the run immediately.
    private static async Task UntilAsync(TimeSpan duration, Task[] clients) =>
        await await Task.WhenAny([Task.Delay(duration), .. clients]);
}
