using OrleansGeo.Hosting;

namespace OrleansGeo.Tests.Unit.Network;

/// <summary>The schedulers of a node and of its gateway, on real threads.</summary>
public sealed class PartnerSchedulerTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SerialTaskScheduler _node;
    private readonly SerialTaskScheduler _gateway;

    public PartnerSchedulerTests()
    {
        _node = new(failure => _done.TrySetException(failure));
        _gateway = _node.CreatePartner();
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private Task Done => _done.Task.WaitAsync(s_timeout, Cancellation);

    [Fact]
    public async Task Both_work_at_the_same_time()
    {
        using var met = new Barrier(2);
        _node.Post(_ => met.SignalAndWait(s_timeout, Cancellation), null);
        _gateway.Post(
            _ =>
            {
                Assert.True(met.SignalAndWait(s_timeout, Cancellation));
                _done.SetResult();
            },
            null);
        await Done;
    }

    [Fact]
    public async Task One_that_becomes_idle_passes_its_thread_to_the_other()
    {
        _gateway.Post(
            _ => _node.Post(
                thread =>
                {
                    Assert.Same(thread, Thread.CurrentThread);
                    _done.SetResult();
                },
                Thread.CurrentThread),
            null);
        await Done;
    }

    [Fact]
    public async Task One_with_more_work_wakes_the_other()
    {
        using var hasRun = new ManualResetEventSlim();
        _gateway.Post(
            _ =>
            {
                _node.Post(_ => hasRun.Set(), null);
                _gateway.Post(
                    _ =>
                    {
                        Assert.True(hasRun.Wait(s_timeout, Cancellation));
                        _done.SetResult();
                    },
                    null);
            },
            null);
        await Done;
    }

    [Fact]
    public async Task The_state_of_the_node_has_one_user_at_a_time_and_no_work_is_lost()
    {
        const int Users = 4, Rounds = 3_000;
        var (visits, uses, users) = (new NodeVisits(_gateway, _node), 0, 0);
        var all = Enumerable.Range(0, Users).Select(_ => Task.Factory.StartNew(UseAsync, Cancellation, default, _gateway).Unwrap());

        await Task.WhenAll(all).WaitAsync(s_timeout, Cancellation);

        Assert.Equal(4 * Users * Rounds, uses);

        async Task UseAsync()
        {
            for (var i = 0; i < Rounds; i++)
            {
                var own = Task.Factory.StartNew(Use, Cancellation, default, _node);
                await visits.AskAsync(0, _ => Task.FromResult(Use()));
                var sent = visits.SendAsync(0, _ => Task.FromResult(Use()));
                visits.StopAndRead(0, _ => Use());
                await Task.WhenAll(own, sent);
            }
        }

        int Use()
        {
            Assert.Equal(1, Interlocked.Increment(ref users));
            Thread.Yield();
            uses++;
            return Interlocked.Decrement(ref users);
        }
    }

    [Fact]
    public async Task The_node_works_between_holds_that_follow_each_other()
    {
        var pieces = 0;
        _node.Post(Work, null);
        _gateway.Post(
            _ =>
            {
                while (pieces < 100 * SerialTaskScheduler.DrainMax && !Cancellation.IsCancellationRequested)
                {
                    _node.Hold();
                    Thread.Yield();
                    _node.Release();
                }

                _node.Stop();
                _done.SetResult();
            },
            null);
        await Done;

        void Work(object? state)
        {
            pieces++;
            _node.Post(Work, null);
        }
    }

    [Fact]
    public async Task A_halt_waits_for_a_gateway_that_uses_the_node_and_admits_no_further_call()
    {
        _gateway.Post(
            _ =>
            {
                _node.Hold();
                var halted = _node.HaltAsync();
                Assert.False(halted.Wait(TimeSpan.FromMilliseconds(20), Cancellation));
                _node.Release();
                Assert.False(_node.TryHold());
                _ = halted.ContinueWith(_ => _done.SetResult(), TaskScheduler.Default);
            },
            null);
        await Done;
    }
}
