using Xunit.Sdk;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The waits and time limits of all tests.</summary>
public sealed class WaitingTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_moment = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_wait_returns_the_first_expected_state()
    {
        var reads = 0;
        Assert.Equal(3, await Eventually.GetAsync("it is 3", () => Task.FromResult(++reads), static read => read >= 3, clock: new Clock()));
    }

    [Fact]
    public async Task A_wait_at_its_limit_names_the_condition_and_the_last_state()
    {
        var failure = await Assert.ThrowsAsync<FailException>(() => Eventually.GetAsync(
            "n1 leads", static () => Task.FromResult("n2"), static leader => leader == "n1", clock: new Clock()));
        Assert.EndsWith("120 s have passed while waiting until n1 leads; last state: n2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancelled_test_names_the_condition_even_if_its_read_hangs()
    {
        var wait = Eventually.HoldsAsync("n7 answers", static () => new TaskCompletionSource<bool>().Task);
        Assert.Contains("n7 answers", Eventually.Pending);
        TestContext.Current.CancelCurrentTest();
        var failure = await Assert.ThrowsAsync<FailException>(() => wait);
        Assert.Contains("cancelled while waiting until n7 answers", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_renewed_test_has_its_whole_time_again()
    {
        var watchdog = new TestWatchdog(s_limit);
        watchdog.Begin("seeds", "Seeds", s_limit, static () => { });
        watchdog.Advance(s_limit);
        watchdog.Renew("seeds");
        watchdog.Advance(s_limit);
        Assert.True(watchdog.End("seeds"));
    }

    [Fact]
    public async Task A_test_beyond_its_limit_is_cancelled_and_fails()
    {
        var (watchdog, cancelled) = (new TestWatchdog(s_limit), new TaskCompletionSource());
        watchdog.Begin("slow", "Slow", s_limit, cancelled.SetResult);
        Assert.Null(watchdog.Advance(s_limit));
        watchdog.Begin("fast", "Fast", s_limit, static () => { });
        Assert.Null(watchdog.Advance(s_moment));
        await cancelled.Task.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal((false, true), (watchdog.End("slow"), watchdog.End("fast")));
    }

    [Fact]
    public void A_test_that_ignores_its_cancellation_ends_the_run()
    {
        var watchdog = new TestWatchdog(s_limit);
        watchdog.Begin("1", "Endless", s_limit, static () => { });
        Assert.Null(watchdog.Advance(s_limit + s_moment));
        Assert.StartsWith("Endless has exceeded", watchdog.Advance(TestWatchdog.Grace), StringComparison.Ordinal);
    }

    [Fact]
    public void A_fixture_that_never_ends_ends_the_run()
    {
        var watchdog = new TestWatchdog(s_limit);
        watchdog.Begin("1", "Last", s_limit, static () => { });
        watchdog.End("1");
        Assert.Null(watchdog.Advance(s_limit));
        Assert.Contains("after Last", watchdog.Advance(s_moment), StringComparison.Ordinal);
    }

    [Fact]
    public void The_build_gives_test_projects_the_time_limit() =>
        Assert.True(typeof(WaitingTests).Assembly.IsDefined(typeof(TimeLimitAttribute), inherit: false));

    private sealed class Clock : IWaitClock
    {
        public TimeSpan Now { get; private set; }

        public Task PauseAsync(TimeSpan time) => Task.FromResult(Now += time);
    }
}
