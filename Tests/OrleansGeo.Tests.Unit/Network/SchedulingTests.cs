using OrleansGeo.Hosting;
using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Unit.Network;

public sealed class SchedulingTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Posts_and_tasks_run_in_order()
    {
        var scheduler = NewScheduler(out _);
        var seen = new List<int>();
        var done = NewSignal();
        scheduler.Post(
            _ =>
            {
                for (var i = 0; i < 1000; i++)
                {
                    var n = i;
                    if (i % 2 == 0)
                    {
                        scheduler.Post(_ => seen.Add(n), null);
                    }
                    else
                    {
                        _ = Task.Factory.StartNew(() => seen.Add(n), Cancellation, TaskCreationOptions.None, scheduler);
                    }
                }

                scheduler.Post(_ => done.SetResult(), null);
            },
            null);
        await done.Task.WaitAsync(s_timeout, Cancellation);
        Assert.Equal(Enumerable.Range(0, 1000), seen);
    }

    [Fact]
    public async Task An_idle_node_borrows_the_thread_of_a_request_but_not_its_context()
    {
        var scheduler = NewScheduler(out _);
        var ambient = new AsyncLocal<string> { Value = "of the caller" };
        using var isCalling = new ThreadLocal<bool>();

        // The node is idle only some time after its last work, so a request may still be queued.
        var (isBorrowed, seen) = (false, (string?)"nothing");
        while (!isBorrowed)
        {
            var (answer, later) = (NewSignal(), new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously));
            isBorrowed = await Task.Run(() =>
            {
                (isCalling.Value, var ranHere) = (true, false);
                scheduler.RunRequest(this, Answer, null, answer.Task);
                isCalling.Value = false;
                return ranHere;

                void Answer(object? state)
                {
                    (ranHere, seen) = (isCalling.Value, ambient.Value);
                    scheduler.Post(_ => later.SetResult(isCalling.Value), null);
                    answer.SetResult();
                }
            });
            Assert.False(await later.Task.WaitAsync(s_timeout, Cancellation), "the caller has waited for work after its answer");
            Assert.Null(seen);
            Cancellation.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task A_caller_that_never_waits_cannot_keep_the_work_on_its_thread()
    {
        var scheduler = NewScheduler(out _);
        var longest = await Task.Run(async () =>
        {
            var (inSuccession, most) = (0, 0);
            for (var i = 0; i < 1000; i++)
            {
                var (answer, caller, ranOn) = (NewSignal(), Thread.CurrentThread, default(Thread));
                scheduler.RunRequest(this, _ => (ranOn, _) = (Thread.CurrentThread, answer.TrySetResult()), null, answer.Task);
                inSuccession = answer.Task.IsCompleted && ranOn == caller ? inSuccession + 1 : 0;
                most = Math.Max(most, inSuccession);
                await answer.Task;
            }

            return most;
        });
        Assert.InRange(longest, 0, 32);
    }

    [Fact]
    public void The_longest_turn_is_forgotten_after_two_periods()
    {
        var longest = new RecentMaximum(period: 10);
        Assert.Equal([5, 7, 7, 7, 3, 1], new long[] { Add(5, 0), Add(7, 9), Add(3, 10), Add(1, 19), Add(1, 20), Add(1, 30) });

        long Add(long value, long now)
        {
            longest.Add(value, now);
            return longest.Value;
        }
    }

    [Fact]
    public async Task Work_beside_the_scheduler_neither_blocks_it_nor_exceeds_its_threads()
    {
        var scheduler = new SerialTaskScheduler(static failure => Assert.Fail(failure.ToString()), besideThreads: 1);
        using var release = new ManualResetEventSlim();
        var (started, continued) = (NewSignal(), NewSignal());
        var isBlocked = true;
        var first = scheduler.RunBesideAsync(() =>
        {
            started.SetResult();
            var isReleased = release.Wait(s_timeout, Cancellation);
            isBlocked = false;
            return isReleased && !scheduler.IsCurrent;
        });
        var second = scheduler.RunBesideAsync(() => isBlocked);
        await started.Task.WaitAsync(s_timeout, Cancellation);
        scheduler.Post(_ => continued.SetResult(), null);
        await continued.Task.WaitAsync(s_timeout, Cancellation);
        release.Set();
        Assert.Equal((true, false), (await first, await second));
    }

    [Fact]
    public void The_pool_has_threads_for_requests_while_all_scans_run()
    {
        new SerialTaskScheduler(static failure => Assert.Fail(failure.ToString()), besideThreads: 5).ReservePoolThreads();

        ThreadPool.GetMinThreads(out var workers, out _);
        Assert.InRange(workers, Environment.ProcessorCount + 10, int.MaxValue);
    }

    [Fact]
    public async Task Work_of_many_threads_does_not_overlap_and_is_not_lost()
    {
        var scheduler = NewScheduler(out _);
        var inside = 0;
        var overlaps = 0;
        var count = 0;
        var done = NewSignal();
        var producers = Enumerable.Range(0, 4).Select(_ => Task.Run(
            () =>
            {
                for (var i = 0; i < 20_000; i++)
                {
                    scheduler.Post(
                        _ =>
                        {
                            overlaps += Interlocked.Exchange(ref inside, 1);
                            if (++count == 80_000)
                            {
                                done.SetResult();
                            }

                            Volatile.Write(ref inside, 0);
                        },
                        null);
                }
            },
            Cancellation));
        await Task.WhenAll(producers);
        await done.Task.WaitAsync(s_timeout, Cancellation);
        Assert.Equal(0, overlaps);
    }

    [Fact]
    public async Task An_await_returns_to_the_scheduler()
    {
        var scheduler = NewScheduler(out _);
        var fromPost = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var fromTask = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Post(_ => _ = Leave(fromPost), null);
        _ = Task.Factory.StartNew(() => Leave(fromTask), Cancellation, TaskCreationOptions.None, scheduler).Unwrap();
        Assert.True(await fromPost.Task.WaitAsync(s_timeout, Cancellation));
        Assert.True(await fromTask.Task.WaitAsync(s_timeout, Cancellation));

        async Task Leave(TaskCompletionSource<bool> result)
        {
            await Task.Run(static () => { }, Cancellation);
            var afterAwait = scheduler.IsCurrent;
            var continued = await Task.CompletedTask.ContinueWith(
                _ => scheduler.IsCurrent, Cancellation, TaskContinuationOptions.None, TaskScheduler.Current);
            result.SetResult(afterAwait && continued && ReferenceEquals(NodeScheduler.Running, scheduler));
        }
    }

    [Fact]
    public async Task An_exception_in_a_post_is_reported_and_later_work_runs()
    {
        var scheduler = NewScheduler(out var thrown);
        var done = NewSignal();
        scheduler.Post(_ => throw new InvalidOperationException("one"), null);
#pragma warning disable MA0147 // This test is about exceptions in async void methods.
        scheduler.Post(
            async _ =>
            {
                await Task.Yield();

                // The exception of an async void method is posted too. The inner post runs after it.
                scheduler.Post(_ => scheduler.Post(_ => done.SetResult(), null), null);
                throw new InvalidOperationException("two");
            },
            null);
#pragma warning restore MA0147
        await done.Task.WaitAsync(s_timeout, Cancellation);
        Assert.Equal(["one", "two"], thrown.Select(e => e.Message));
    }

    [Fact]
    public async Task Nothing_runs_after_a_stopped_scheduler()
    {
        var scheduler = NewScheduler(out _);
        var ran = false;
        var done = NewSignal();
        scheduler.Post(
            _ =>
            {
                scheduler.Post(_ => ran = true, null);
                scheduler.Stop();
                scheduler.Post(_ => ran = true, null);
                done.SetResult();
            },
            null);
        await done.Task.WaitAsync(s_timeout, Cancellation);
        var other = NewScheduler(out _);
        var barrier = NewSignal();
        other.Post(_ => barrier.SetResult(), null);
        await barrier.Task.WaitAsync(s_timeout, Cancellation);
        Assert.False(ran);
        Assert.Equal(0, scheduler.Waiting);
    }

    [Fact]
    public async Task Halt_completes_when_the_running_work_has_ended()
    {
        await NewScheduler(out _).HaltAsync().WaitAsync(s_timeout, Cancellation);

        var scheduler = NewScheduler(out _);
        var began = NewSignal();
        using var release = new ManualResetEventSlim();
        scheduler.Post(
            _ =>
            {
                began.SetResult();
                release.Wait();
            },
            null);
        await began.Task.WaitAsync(s_timeout, Cancellation);
        var halted = scheduler.HaltAsync();
        var wasEarly = halted.IsCompleted;
        release.Set();
        await halted.WaitAsync(s_timeout, Cancellation);
        Assert.False(wasEarly);
    }

    [Fact]
    public async Task Tasks_from_other_threads_run_on_the_scheduler()
    {
        var scheduler = NewScheduler(out _);
        Assert.False(scheduler.IsCurrent);
        var here = Environment.CurrentManagedThreadId;
        var task = new Task<(bool, int)>(() => (scheduler.IsCurrent, Environment.CurrentManagedThreadId));
        task.RunSynchronously(scheduler);
        var (current, thread) = await task;
        Assert.True(current);
        Assert.NotEqual(here, thread);
    }

    [Fact]
    public async Task Precise_timers_fire_in_order_and_never_early()
    {
        using var timers = new PreciseTimers(BootTimeProvider.Instance, static e => Assert.Fail(e.ToString()));
        var fired = new List<(int Order, long Lateness)>();
        var done = NewSignal();
        var start = timers.NowMicros;

        // Many timers in quick succession would reveal one that fires instead of its neighbor.
        int[] delaysMicros = [60_000, 500, 500, 0, 2_000, 100, 15_000, .. Enumerable.Range(0, 500).Select(i => 20_000 + (i * 50))];
        for (var i = 0; i < delaysMicros.Length; i++)
        {
            var (order, due) = (i, start + delaysMicros[i]);
            timers.At(
                due,
                _ =>
                {
                    fired.Add((order, timers.NowMicros - due));
                    if (fired.Count == delaysMicros.Length)
                    {
                        done.SetResult();
                    }
                },
                null);
        }

        await done.Task.WaitAsync(s_timeout, Cancellation);
        Assert.All(fired, f => Assert.True(f.Lateness >= 0, $"{f.Lateness} us"));
        Assert.True(fired.FindIndex(f => f.Order == 1) < fired.FindIndex(f => f.Order == 2), "equal due times keep the order given");
        Assert.Equal(0, fired[^1].Order);
    }

    [Fact]
    public async Task A_timer_that_throws_does_not_stop_the_others()
    {
        var thrown = NewSignal();
        using var timers = new PreciseTimers(BootTimeProvider.Instance, _ => thrown.SetResult());
        var done = NewSignal();
        timers.At(timers.NowMicros, _ => throw new InvalidOperationException(), null);
        timers.At(timers.NowMicros + 1000, _ => done.SetResult(), null);
        await thrown.Task.WaitAsync(s_timeout, Cancellation);
        await done.Task.WaitAsync(s_timeout, Cancellation);
    }

    [Fact]
    public void Boot_time_is_monotonic()
    {
        var time = BootTimeProvider.Instance;
        var last = time.GetTimestamp();
        for (var i = 0; i < 100_000; i++)
        {
            var now = time.GetTimestamp();
            Assert.True(now >= last);
            last = now;
        }

        // CLOCK_BOOTTIME includes all time of the monotonic clock and also suspended time.
        if (BootTimeProvider.CountsSuspendedTime)
        {
            Assert.True(time.GetTimestamp() >= TimeProvider.System.GetTimestamp() - TimeProvider.System.TimestampFrequency);
        }
    }

    private static SerialTaskScheduler NewScheduler(out List<Exception> thrown)
    {
        var list = new List<Exception>();
        thrown = list;
        return new(list.Add);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
