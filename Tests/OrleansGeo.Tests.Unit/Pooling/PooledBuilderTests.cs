using System.Runtime.CompilerServices;
using OrleansGeo.Pooling;

namespace OrleansGeo.Tests.Unit.Pooling;

public sealed class PooledBuilderTests
{
    private readonly QueueContext _context = new();

    [Fact]
    public void A_caller_in_the_same_context_continues_at_once()
    {
        var (first, second) = (new TaskCompletionSource<int>(), new TaskCompletionSource<int>());
        var (one, other) = (_context.Run(() => CallAsync(first.Task)), _context.Run(() => CallAsync(second.Task)));

        _context.Run(() => second.TrySetResult(20) && first.TrySetResult(10));

        Assert.Equal((11, 21, 0), (ResultOf(one), ResultOf(other), _context.Queued));
    }

    [Fact]
    public void A_caller_in_another_context_continues_in_its_own()
    {
        var (source, callers) = (new TaskCompletionSource<int>(), new QueueContext());
        var caller = callers.Run(() => AwaitAsync(_context.Run(() => IncrementAsync(source.Task))));

        _context.Run(() => source.TrySetResult(1));

        Assert.Equal((false, 1), (caller.IsCompleted, callers.Queued));
        callers.Drain();
        Assert.Equal(2, ResultOf(caller));
    }

    [Fact]
    public void An_exception_reaches_the_caller_and_not_the_next_call()
    {
        var (failure, failing, next) = (new FormatException(), new TaskCompletionSource<int>(), new TaskCompletionSource<int>());
        var (early, late) = (_context.Run(() => CallAsync(Task.FromException<int>(failure))), _context.Run(() => CallAsync(failing.Task)));
        _context.Run(() => failing.TrySetException(failure));
        var later = _context.Run(() => CallAsync(next.Task));
        _context.Run(() => next.TrySetResult(1));

        Assert.Equal((failure, failure, 2), (early.Exception?.InnerException, late.Exception?.InnerException, ResultOf(later)));
    }

    [Fact]
    public void A_method_keeps_its_ambient_values_to_itself()
    {
        var (ambient, source) = (new AsyncLocal<int>(), new TaskCompletionSource<int>());
        var caller = _context.Run(() => AwaitAsync(KeepAsync(ambient, source.Task)));

        _context.Run(() => source.TrySetResult(0));

        Assert.Equal((7, 0), (ResultOf(caller), ambient.Value));
    }

    [Fact]
    public void A_detached_method_frees_its_state_at_its_end_also_after_an_exception()
    {
        var (ended, bytes) = (new List<int>(10), new long[6]);
        for (var i = 0; i < bytes.Length; i++)
        {
            var pause = new Pause();
            var before = GC.GetAllocatedBytesForCurrentThread();
            _ = AddAsync(ended, i, pause);
            bytes[i] = GC.GetAllocatedBytesForCurrentThread() - before;
            pause.End!();
        }

        Assert.Equal([0, 1, 3, 4, 5], ended);
        Assert.Equal([0, 0, 0, 0, 0], bytes[1..]);
    }

    [Fact]
    public void Detached_methods_that_wait_at_the_same_time_keep_their_own_state()
    {
        var (ended, first, second) = (new List<int>(), new Pause(), new Pause());
        _ = CopyAsync(1, first);
        _ = CopyAsync(2, second);

        second.End!();
        _ = CopyAsync(3, second);
        first.End!();
        second.End();

        Assert.Equal([2, 1, 3], ended);

        async Detached CopyAsync(int value, Pause pause)
        {
            await pause;
            ended.Add(value);
        }
    }

    private static async Detached AddAsync(List<int> ended, int value, Pause pause)
    {
        await pause;
        ended.Add(value == 2 ? throw new FormatException() : value);
    }

    private static int? ResultOf(Task<int> task) => task.IsCompletedSuccessfully ? task.Result : null;

    private static async Task<int> CallAsync(Task<int> value) => await IncrementAsync(value);

    private static async Task<int> AwaitAsync(ValueTask<int> running) => await running;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> IncrementAsync(Task<int> value) => await value + 1;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<int> KeepAsync(AsyncLocal<int> ambient, Task pause)
    {
        ambient.Value = 7;
        await pause;
        return ambient.Value;
    }

    // Unlike a task, it allocates nothing for its continuation.
    private sealed class Pause : INotifyCompletion
    {
        public Action? End { get; private set; }

        public bool IsCompleted { get; }

        public Pause GetAwaiter() => this;

        public void OnCompleted(Action continuation) => End = continuation;

        public void GetResult() => End = null;
    }

    private sealed class QueueContext : SynchronizationContext
    {
        private readonly Queue<(SendOrPostCallback Callback, object? State)> _posted = new();

        public int Queued => _posted.Count;

        public override void Post(SendOrPostCallback d, object? state) => _posted.Enqueue((d, state));

        public T Run<T>(Func<T> work)
        {
            var outer = Current;
            SetSynchronizationContext(this);
            try
            {
                return work();
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }

        public void Drain()
        {
            while (_posted.TryDequeue(out var next))
            {
                next.Callback(next.State);
            }
        }
    }
}
