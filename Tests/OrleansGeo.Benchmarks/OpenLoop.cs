using System.Diagnostics;
using OrleansGeo.Hosting;

namespace OrleansGeo.Benchmarks;

/// <summary>
/// Sends requests at a fixed rate, whether earlier ones were answered or not. A latency counts from the time when the request was due, so a
/// pause delays every request that falls into it.
/// </summary>
/// <param name="perSecond">The rate.</param>
/// <param name="warmup">The time before the measurement.</param>
/// <param name="duration">The measured time.</param>
/// <param name="otherTime">Returns the processor time so far of other processes.</param>
internal sealed class OpenLoop(int perSecond, TimeSpan warmup, TimeSpan duration, Func<TimeSpan>? otherTime = null)
{
    /// <summary>Repeats a request. The request gets its number and a random generator.</summary>
    public async Task<LoadResult> RunAsync(Func<int, Prng, Task> request)
    {
        var first = (int)(warmup.TotalSeconds * perSecond);
        var answers = new Task<int>[first + (int)(duration.TotalSeconds * perSecond)];
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timers = new PreciseTimers(TimeProvider.System, sent.SetException);
        var (began, prng) = (timers.NowMicros, new Prng(1));
        timers.At(began, Send, 0);
        await Task.Delay(warmup);
        var (cpu, other, allocated) = (Environment.CpuUsage.TotalTime, otherTime?.Invoke() ?? default, GC.GetTotalAllocatedBytes());
        var measured = Stopwatch.GetTimestamp();
        await sent.Task;
        var seconds = Stopwatch.GetElapsedTime(measured).TotalSeconds;
        (cpu, other) = (Environment.CpuUsage.TotalTime - cpu, (otherTime?.Invoke() ?? default) - other);
        int[] micros = [.. (await Task.WhenAll(answers)).Skip(first).Order()];
        return new(micros.Length, seconds, seconds + warmup.TotalSeconds, cpu.TotalSeconds, GC.GetTotalAllocatedBytes() - allocated, micros)
        {
            ServerCpuSeconds = other.TotalSeconds,
        };

        long DueMicros(int number) => began + (number * 1_000_000L / perSecond);

        void Send(object? state)
        {
            var number = (int)state!;
            answers[number] = TimeAsync(number);
            if (number + 1 < answers.Length)
            {
                timers.At(DueMicros(number + 1), Send, number + 1);
            }
            else
            {
                sent.SetResult();
            }
        }

        async Task<int> TimeAsync(int number)
        {
            await request(number, prng);
            return (int)(timers.NowMicros - DueMicros(number));
        }
    }
}
