using System.Runtime.CompilerServices;

namespace OrleansGeo.Sql.Reading;

/// <summary>
/// Runs a query beside the gateway's thread, in short pieces, so that no query can delay other requests. The query and the gateway take
/// turns: a piece ends when the query asks the gateway for something, and the next begins with the answer. So the two share nothing at any
/// moment, and the simulator runs the same code on its one thread.
/// </summary>
/// <param name="host">The node.</param>
/// <param name="isLight">
/// The query is so little work that the gateway's thread runs its pieces, until <see cref="LeaveGatewayAsync"/>.
/// </param>
internal sealed class QueryThread(IGatewayHost host, bool isLight) : SynchronizationContext
{
    private Queue<(SendOrPostCallback Callback, object? State)>? _continuations;
    private SynchronizationContext? _outer;
    private IGatewayCall? _call;
    private bool _staysOnGateway = isLight;

    private interface IGatewayCall
    {
        bool HasFailed { get; }

        ValueTask RunAsync();
    }

    /// <summary>The request whose deadline follows the progress of the query beside the gateway's thread; null for none.</summary>
    public RequestState? Prolonged { get; init; }

    /// <summary>Measures each <see cref="ReadAsync{T}"/>; null if the query reads no rows itself.</summary>
    public IReadMeter? Meter { get; set; }

    /// <summary>Runs a query to its end. Call it on the gateway's thread.</summary>
    /// <exception cref="StoreFailedException">An allocation of the query has failed.</exception>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<T> RunAsync<TState, T>(TState state, Func<TState, ValueTask<T>> query)
    {
        ValueTask<T> running;
        if (_staysOnGateway)
        {
            running = Begin(state, query);
        }
        else
        {
            running = await BeginBesideAsync(state, query);
        }

        for (var call = _call; call is not null; call = _call)
        {
            await call.RunAsync();
            (_staysOnGateway ? null : Prolonged)?.Deadline.Prolong();
            if (_staysOnGateway)
            {
                RunPiece();
            }
            else if (call.HasFailed)
            {
                // A query that was refused memory must release it now. The queries before it in the queue would allocate more.
                await host.RunBesideAsync(RunPiece);
            }
            else
            {
                await host.ScanBesideAsync(RunPiece);
            }
        }

        Invariant.Holds(running.IsCompleted);
        try
        {
            return await running;
        }
        catch (OutOfMemoryException)
        {
            // No query commits, so its transaction can fail as after any other error.
            throw new StoreFailedException(NodeMemory.AllocationFailed);
        }
    }

    /// <summary>Runs work on the gateway's thread. The query must await the result before it calls again.</summary>
    public Task<T> OnGatewayAsync<T>(Func<Task<T>> work) => CallAsync(work, static work => new ValueTask<T>(work()));

    /// <summary>Does the same. While the gateway's thread runs the query, work that ends at once does not end the piece.</summary>
    public ValueTask<T> OnGatewayAsync<TState, T>(TState state, Func<TState, ValueTask<T>> work)
    {
        if (!_staysOnGateway)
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

    /// <summary>Reads rows on the gateway's thread. They are charged to the query before they wait for its next piece.</summary>
    public Task<T> ReadAsync<T>(Func<Task<T>> read) =>
        CallAsync((Meter, read), static call => MeasureAsync(call.Meter, call.read, static read => new ValueTask<T>(read())));

    /// <summary>Does the same, and does not end the piece if it need not.</summary>
    public ValueTask<T> ReadAsync<TState, T>(TState state, Func<TState, ValueTask<T>> read) =>
        OnGatewayAsync((Meter, state, read), static call => MeasureAsync(call.Meter, call.state, call.read));

    /// <summary>Continues beside the gateway's thread, because the query is more work than its plan has shown.</summary>
    public Task LeaveGatewayAsync() =>
        _staysOnGateway ? OnGatewayAsync(() => Task.FromResult(_staysOnGateway = false)) : Task.CompletedTask;

    public override void Post(SendOrPostCallback d, object? state) => (_continuations ??= new()).Enqueue((d, state));

    public override SynchronizationContext CreateCopy() => this;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<T> MeasureAsync<TState, T>(IReadMeter? meter, TState state, Func<TState, ValueTask<T>> read)
    {
        meter?.BeginRead();
        try
        {
            return await read(state);
        }
        finally
        {
            meter?.EndRead();
        }
    }

    private Task<T> CallAsync<TState, T>(TState state, Func<TState, ValueTask<T>> work)
    {
        Invariant.Holds(_call is null);
        var call = new GatewayCall<TState, T>(this, state, work);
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
    private IGatewayCall? RunPiece()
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
    private sealed class GatewayCall<TState, T>(QueryThread thread, TState state, Func<TState, ValueTask<T>> work)
        : TaskCompletionSource<T>, IGatewayCall
    {
        private T? _result;

        public bool HasFailed { get; private set; }

        [AsyncMethodBuilder(typeof(PooledBuilder))]
        public async ValueTask RunAsync()
        {
            try
            {
                _result = await work(state);
                HasFailed = _result is GeoError;
                thread.Post(static call => ((GatewayCall<TState, T>)call!).Complete(), this);
            }
            catch (Exception failure)
            {
                HasFailed = true;
                thread.Post(failure => SetException((Exception)failure!), failure);
            }
        }

        private void Complete() => SetResult(_result!);
    }
}
