using System.Runtime.CompilerServices;

namespace OrleansGeo.Sql;

/// <summary>
/// Runs a query beside the node's thread, in short pieces, so that no query can delay consensus. The query and the node take turns: a piece
/// ends when the query asks the node for something, and the next begins with the answer. So the two share nothing at any moment, and the
/// simulator runs the same code on its one thread.
/// </summary>
/// <param name="host">The node.</param>
/// <param name="isLight">The query is so little work that the node's thread runs its pieces, until <see cref="LeaveNodeAsync"/>.</param>
internal sealed class QueryThread(IGatewayHost host, bool isLight) : SynchronizationContext
{
    private Queue<(SendOrPostCallback Callback, object? State)>? _continuations;
    private SynchronizationContext? _outer;
    private INodeCall? _call;
    private bool _staysOnNode = isLight;

    private interface INodeCall
    {
        ValueTask RunAsync();
    }

    /// <summary>The request whose deadline follows the progress of the query beside the node's thread; null for none.</summary>
    public RequestState? Prolonged { get; init; }

    /// <summary>Runs a query to its end. Call it on the node's thread.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<T> RunAsync<TState, T>(TState state, Func<TState, ValueTask<T>> query)
    {
        var running = _staysOnNode ? Begin(state, query) : await BeginBesideAsync(state, query);
        for (var call = _call; call is not null; call = _staysOnNode ? RunPiece() : await host.ScanBesideAsync(RunPiece))
        {
            await call.RunAsync();
            (_staysOnNode ? null : Prolonged)?.Prolong();
        }

        Invariant.Holds(running.IsCompleted);
        return await running;
    }

    /// <summary>Runs work on the node's thread. The query must await the result before it calls again.</summary>
    public Task<T> OnNodeAsync<T>(Func<Task<T>> work) => CallAsync(work, static work => new ValueTask<T>(work()));

    /// <summary>Does the same. While the node's thread runs the query, work that ends at once does not end the piece.</summary>
    public ValueTask<T> OnNodeAsync<TState, T>(TState state, Func<TState, ValueTask<T>> work)
    {
        if (!_staysOnNode)
        {
            return new(CallAsync(state, work));
        }

        SetSynchronizationContext(_outer);
        try
        {
            var result = work(state);
            return result.IsCompleted ? result : new(CallAsync(result, static running => running));
        }
        finally
        {
            SetSynchronizationContext(this);
        }
    }

    /// <summary>Continues beside the node's thread, because the query is more work than its plan has shown.</summary>
    public Task LeaveNodeAsync() => _staysOnNode ? OnNodeAsync(() => Task.FromResult(_staysOnNode = false)) : Task.CompletedTask;

    public override void Post(SendOrPostCallback d, object? state) => (_continuations ??= new()).Enqueue((d, state));

    public override SynchronizationContext CreateCopy() => this;

    private Task<T> CallAsync<TState, T>(TState state, Func<TState, ValueTask<T>> work)
    {
        Invariant.Holds(_call is null);
        var call = new NodeCall<TState, T>(this, state, work);
        _call = call;
        return call.Task;
    }

    private Task<ValueTask<T>> BeginBesideAsync<TState, T>(TState state, Func<TState, ValueTask<T>> query) =>
        host.ScanBesideAsync(() => Begin(state, query));

    // Runs the first piece.
    private ValueTask<T> Begin<TState, T>(TState state, Func<TState, ValueTask<T>> query)
    {
        _outer = Current;
        SetSynchronizationContext(this);
        try
        {
            var running = query(state);
            RunContinuations();
            return running;
        }
        finally
        {
            SetSynchronizationContext(_outer);
        }
    }

    private void RunContinuations()
    {
        while (_continuations is not null && _continuations.TryDequeue(out var next))
        {
            next.Callback(next.State);
        }
    }

    // Returns what the query waits for; null if it has ended.
    private INodeCall? RunPiece()
    {
        _outer = Current;
        SetSynchronizationContext(this);
        try
        {
            _call = null;
            RunContinuations();

            return _call;
        }
        finally
        {
            SetSynchronizationContext(_outer);
        }
    }

    // Its task completes in the next piece of the query.
    private sealed class NodeCall<TState, T>(QueryThread thread, TState state, Func<TState, ValueTask<T>> work)
        : TaskCompletionSource<T>, INodeCall
    {
        private T? _result;

        [AsyncMethodBuilder(typeof(PooledBuilder))]
        public async ValueTask RunAsync()
        {
            try
            {
                _result = await work(state);
                thread.Post(static call => ((NodeCall<TState, T>)call!).Complete(), this);
            }
            catch (Exception failure)
            {
                thread.Post(failure => SetException((Exception)failure!), failure);
            }
        }

        private void Complete() => SetResult(_result!);
    }
}
