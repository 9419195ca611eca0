using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Lets the pieces of a gateway use their node, which has another scheduler. If the node is idle, a piece executes its call itself, so a
/// local read needs no change of threads. Used on the gateway's scheduler.
/// </summary>
internal sealed class NodeVisits
{
    private static readonly Action<object?> s_beginAll = static calls => ((List<IPostedCall>)calls!).ForEach(static call => call.Begin());

    private readonly NodeScheduler _gateway;
    private readonly NodeScheduler _node;
    private readonly Action _endPiece;
    private List<IPostedCall>? _ofPiece;
    private List<IPostedCall>? _ofRound;
    private bool _holdsUntilEnd;

    public NodeVisits(NodeScheduler gateway, NodeScheduler node) => (_gateway, _node, _endPiece) = (gateway, node, EndPiece);

    /// <summary>
    /// Calls the node, as its own work. If it is busy, this call and the further ones of the piece become one piece of the node, in their
    /// order. The task completes at once, or in a later piece of the gateway.
    /// </summary>
    public Task<T> AskAsync<TState, T>(TState state, Func<TState, Task<T>> ask)
    {
        if (_ofPiece is not null || _holdsUntilEnd || !TryHold())
        {
            return PostWithPieceAsync(state, ask);
        }

        Task<T> answer;
        try
        {
            using var visit = _node.BeginVisit();
            answer = ask(state);
        }
        finally
        {
            _node.Release();
        }

        return answer.IsCompleted ? answer : ReturnAsync(answer);
    }

    /// <summary>
    /// Does the same for a call that the node only sends. It waits for the other requests of the gateway's round, so that they share their
    /// messages.
    /// </summary>
    public Task<T> SendAsync<TState, T>(TState state, Func<TState, Task<T>> send)
    {
        if (_gateway.BulkCaller is not null)
        {
            return PostWithPieceAsync(state, send);
        }

        if (_ofRound is null)
        {
            _gateway.Post(static visits => ((NodeVisits)visits!).EndRound(), this);
        }

        return AddAsync(_ofRound ??= [], state, send);
    }

    /// <summary>Reads the state of the node, unless that would have to wait.</summary>
    public bool TryRead<TState, T>(TState state, Func<TState, T> read, out T result)
    {
        if (!_holdsUntilEnd && !TryHold())
        {
            result = default!;
            return false;
        }

        try
        {
            result = read(state);
            return true;
        }
        finally
        {
            if (!_holdsUntilEnd)
            {
                _node.Release();
            }
        }
    }

    /// <summary>Reads the state of the node. A busy node is stopped until the end of this piece, so the piece waits only once.</summary>
    public T StopAndRead<TState, T>(TState state, Func<TState, T> read)
    {
        if (TryRead(state, read, out var result))
        {
            return result;
        }

        HoldUntilEnd();
        return read(state);
    }

    /// <summary>Stops the node until the end of this piece. Call it once in a piece.</summary>
    public void HoldUntilEnd()
    {
        _node.Hold();
        _holdsUntilEnd = true;
        _gateway.AtEndOfPiece(_endPiece);
    }

    // The state of a task must not change during a piece of the gateway.
    private static async Task<T> ReturnAsync<T>(Task<T> answer) => await answer;

    private static Task<T> AddAsync<TState, T>(List<IPostedCall> calls, TState state, Func<TState, Task<T>> ask)
    {
        var call = new PostedCall<TState, T>(state, ask, SynchronizationContext.Current);
        calls.Add(call);
        return call.Task;
    }

    private Task<T> PostWithPieceAsync<TState, T>(TState state, Func<TState, Task<T>> ask)
    {
        _gateway.AtEndOfPiece(_endPiece);
        return AddAsync(_ofPiece ??= [], state, ask);
    }

    private bool TryHold()
    {
        Invariant.Holds(_gateway.IsCurrent);
        return _node.TryHold();
    }

    private void EndPiece()
    {
        if (_ofPiece is not null)
        {
            _node.PostFor(_gateway, s_beginAll, _ofPiece);
            _ofPiece = null;
        }

        if (_holdsUntilEnd)
        {
            _holdsUntilEnd = false;
            _node.Release();
        }
    }

    private void EndRound()
    {
        _node.Post(s_beginAll, _ofRound);
        _ofRound = null;
    }
}
