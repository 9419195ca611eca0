namespace OrleansGeo.Hosting;

/// <summary>Writes of one turn to one node, which travel in one call to the grain of a range.</summary>
internal sealed class SharedCall(NodeRecord to, RangeId range, RequestKind kind)
{
    // A call is sent and decoded in one piece. Only its last write may take it above this size.
    private const int BytesMax = 256 << 10;
    private const int WriteOverheadBytes = 128;

    // The parts of a large transaction would hold the thread of the receiver, and they wait for each other there.
    private const int IntentsMax = 32;

    private readonly List<NodeMessage> _requests = [];
    private readonly List<Task> _callers = [];
    private readonly Dictionary<long, TaskCompletionSource<CallResult>> _results = [];
    private long _bytes;

    public NodeRecord To => to;

    public RangeId Range => range;

    public RequestKind Kind => kind;

    public IReadOnlyList<NodeMessage> Requests => _requests;

    public bool IsFull => _bytes >= BytesMax;

    /// <summary>Returns the rows of an operation that may share a call; none for other operations.</summary>
    public static ImmutableArray<KeyWrite> WritesOf(RangeOperation operation) => operation.Unwrapped switch
    {
        RangeOperation.Write { Run: null } write => write.Writes,
        RangeOperation.WriteIntents { Writes.Length: <= IntentsMax, IsHeavy: false } intents => intents.Writes,
        _ => [],
    };

    /// <summary>Adds a write, and returns its result. That never completes if the reply arrives as a message of its own.</summary>
    /// <param name="request">The write.</param>
    /// <param name="caller">Completes when its caller no longer waits.</param>
    public Task<CallResult> Add(RangeRequest request, Task caller)
    {
        var result = new TaskCompletionSource<CallResult>();
        _requests.Add(request);
        _callers.Add(caller);
        _results.Add(request.CallId, result);
        _bytes += WriteOverheadBytes;
        foreach (var write in WritesOf(request.Operation))
        {
            _bytes += write.Bytes;
        }

        if (request.Operation.Unwrapped is RangeOperation.WriteIntents intents)
        {
            _bytes += BytesOf(intents.Stage?.Keys ?? []) + ((intents.Cleanup?.Count ?? 0) * WriteOverheadBytes)
                + (intents.Cleanup?.Commits.Sum(static commit => BytesOf(commit.Keys)) ?? 0);
        }

        return result.Task;
    }

    /// <summary>Completes when no caller waits any more.</summary>
    public Task WhenAbandonedAsync() => Task.WhenAll(_callers);

    public void Complete(long call, CallResult result) => _results.GetValueOrDefault(call)?.TrySetResult(result);

    public void CompleteAll(CallResult result)
    {
        foreach (var waiting in _results.Values)
        {
            waiting.TrySetResult(result);
        }
    }

    private static long BytesOf(ImmutableArray<Key> keys) => keys.Sum(static key => (long)key.Length);
}
