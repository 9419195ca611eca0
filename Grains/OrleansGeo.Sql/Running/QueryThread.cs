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
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _continuations = new();
    private Func<Task>? _call;
    private bool _staysOnNode = isLight;

    /// <summary>Runs a query to its end. Call it on the node's thread.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> query)
    {
        Task<T> running = null!;
        Post(_ => running = query(), null);
        while ((_staysOnNode ? RunPiece() : await host.ScanBesideAsync(RunPiece)) is { } call)
        {
            await call();
        }

        Invariant.Holds(running.IsCompleted);
        return await running;
    }

    /// <summary>Runs work on the node's thread. The query must await the result before it calls again.</summary>
    public Task<T> OnNodeAsync<T>(Func<Task<T>> work)
    {
        Invariant.Holds(_call is null);
        var answer = new TaskCompletionSource<T>();
        _call = async () =>
        {
            try
            {
                var result = await work();
                Post(_ => answer.SetResult(result), null);
            }
            catch (Exception failure)
            {
                Post(_ => answer.SetException(failure), null);
            }
        };
        return answer.Task;
    }

    /// <summary>Continues beside the node's thread, because the query is more work than its plan has shown.</summary>
    public Task LeaveNodeAsync() => _staysOnNode ? OnNodeAsync(() => Task.FromResult(_staysOnNode = false)) : Task.CompletedTask;

    public override void Post(SendOrPostCallback d, object? state) => _continuations.Enqueue((d, state));

    public override SynchronizationContext CreateCopy() => this;

    // Returns what the query waits for; null if it has ended.
    private Func<Task>? RunPiece()
    {
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            _call = null;
            while (_continuations.TryDequeue(out var next))
            {
                next.Callback(next.State);
            }

            return _call;
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }
}
