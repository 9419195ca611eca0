using System.Globalization;
using OrleansGeo.Hosting;

namespace OrleansGeo.Tests.Unit.Network;

/// <summary>The threads that read the rows of long scans.</summary>
public sealed class LowPriorityThreadTests
{
    private const int NicenessMax = 19;

    [Fact]
    public async Task A_long_read_has_a_lower_priority_than_its_node()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has a niceness for each thread");
        var scheduler = new SerialTaskScheduler(static _ => { });

        Assert.Equal(
            Math.Min(NicenessMax, Niceness() + LowPriorityThreads.Niceness), await scheduler.ScanWithLowPriorityAsync(Niceness));
    }

    [Fact]
    public async Task A_thread_with_the_usual_priority_queues_the_continuation()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has a niceness for each thread");
        using var isAwaited = new SemaphoreSlim(0);
        var cancellation = TestContext.Current.CancellationToken;

        var continuation = LowPriorityThreads.RunAsync(() => isAwaited.Wait(Timeout.Infinite, cancellation))
            .ContinueWith(static _ => Niceness(), cancellation, TaskContinuationOptions.None, new InlineScheduler());
        isAwaited.Release();

        Assert.Equal(Niceness(), await continuation);
    }

    [Fact]
    public async Task Failures_reach_their_callers_and_end_no_thread()
    {
        for (var i = 0; i <= Environment.ProcessorCount; i++)
        {
            await Assert.ThrowsAsync<IOException>(static () => LowPriorityThreads.RunAsync<int>(static () => throw new IOException()));
        }

        Assert.Equal(7, await LowPriorityThreads.RunAsync(static () => 7));
    }

    // It is the 19th field. The second, the name of the thread, is in brackets and can contain spaces.
    private static int Niceness() =>
        int.Parse(File.ReadAllText("/proc/thread-self/stat").Split(") ")[^1].Split(' ')[16], CultureInfo.InvariantCulture);

    private sealed class InlineScheduler : TaskScheduler
    {
        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task>? GetScheduledTasks() => null;
    }
}
