using OrleansGeo.Hosting;

namespace OrleansGeo.Tests.Hosting;

public sealed class TurnProfilerTests
{
    [Fact]
    public async Task A_long_turn_is_named_after_its_method()
    {
        var reported = new TaskCompletionSource<LongTurn>(TaskCreationOptions.RunContinuationsAsynchronously);
        var scheduler = new SerialTaskScheduler(static failure => Assert.Fail(failure.ToString()))
        {
            Profiler = new(turn => _ = turn.Work == $"{nameof(TurnProfilerTests)}.{nameof(SpinAsync)}" && reported.TrySetResult(turn)),
        };
        scheduler.Post(static state => _ = SpinAsync(), null);
        var turn = await reported.Task.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(turn.Processor >= LongTurn.Limit, $"{turn}");
    }

    private static async Task SpinAsync()
    {
        await Task.Yield();
        var until = BootTimeProvider.ThreadNanos() + (2 * (long)LongTurn.Limit.TotalNanoseconds);
        while (BootTimeProvider.ThreadNanos() < until)
        {
            Thread.SpinWait(100);
        }
    }
}
