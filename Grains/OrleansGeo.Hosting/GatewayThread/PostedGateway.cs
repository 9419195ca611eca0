using System.Diagnostics;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>A gateway with a scheduler of its own, for its node. Each call is posted, so the node never waits for the gateway.</summary>
internal sealed class PostedGateway(INodeGateway gateway, NodeScheduler scheduler, NodeScheduler node, NodeClock clock) : INodeGateway
{
    /// <summary>Test builds only: an operation is executed however long it has waited for the gateway.</summary>
    public const string BugNeverExpires = "threads.posted-operations-never-expire";

    /// <summary>So many operations may wait for the gateway.</summary>
    public const int WaitingMax = 10_000;

    // The node has checked the age of a request when it arrived. After a long pause, the record of its first attempt may be gone.
    private const long WaitMicrosMax = 10_000_000;

    private static readonly Task<RangeOutcome> s_overloaded =
        Task.FromResult<RangeOutcome>(new RangeOutcome.Overloaded("operations waiting for the gateway"));

    private readonly RepeatedWork _jobs = new(scheduler);
    private readonly RepeatedWork _localJobs = new(scheduler);
    private readonly RepeatedWork _statistics = new(scheduler);
    private int _waiting;

    public void RunJobs() => _jobs.Post(gateway.RunJobs);

    public void RunLocalJobs() => _localJobs.Post(gateway.RunLocalJobs);

    public void AddStatistics(NodeStatistics ofNode, Action<NodeStatistics> publish) =>
        _statistics.Post(() => gateway.AddStatistics(ofNode, publish));

    public Task<bool> RefreshSystemAsync() => AskAsync(gateway, static gateway => gateway.RefreshSystemAsync());

    public Task<RangeOutcome> AnswerAsync(RangeId home, RangeOperation operation, Activity? span)
    {
        if (Volatile.Read(ref _waiting) >= WaitingMax)
        {
            return s_overloaded;
        }

        Interlocked.Increment(ref _waiting);
        return AskAsync(clock.Mono(), posted =>
        {
            Interlocked.Decrement(ref _waiting);
            return clock.Mono().MicrosSince(posted) > WaitMicrosMax && !PlantedBug.Is(BugNeverExpires)
                ? s_overloaded
                : gateway.AnswerAsync(home, operation, span);
        });
    }

    private Task<T> AskAsync<TState, T>(TState state, Func<TState, Task<T>> ask)
    {
        var call = new PostedCall<TState, T>(state, ask);
        scheduler.PostFor(node, static call => ((IPostedCall)call!).Begin(), call);
        return call.Task;
    }

    // Background work that is asked for regularly. While it waits, the newest request replaces the earlier one.
    private sealed class RepeatedWork(NodeScheduler scheduler)
    {
        private Action? _work;

        public void Post(Action work)
        {
            if (Interlocked.Exchange(ref _work, work) is null)
            {
                scheduler.Post(static self => ((RepeatedWork)self!).Run(), this);
            }
        }

        private void Run()
        {
            using var background = scheduler.EnterBackground();
            Interlocked.Exchange(ref _work, null)!();
        }
    }
}
