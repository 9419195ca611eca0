namespace OrleansGeo.Hosting;

/// <summary>Writes of one turn to one node, which travel in one call to the grain of a range.</summary>
internal sealed class SharedCall(NodeRecord to, RangeId range, RequestKind kind)
{
    // A call is sent and decoded in one piece. Only its last write may take it above this size.
    private const int BytesMax = 256 << 10;
    private const int WriteOverheadBytes = 128;

    // The parts of a large transaction would hold the thread of the receiver, and they wait for each other there.
    private const int IntentsMax = 32;

    private readonly List<RangeRequest> _requests = [];
    private readonly List<Task> _callers = [];
    private long _bytes;

    public NodeRecord To => to;

    public RangeId Range => range;

    public RequestKind Kind => kind;

    public IReadOnlyList<RangeRequest> Requests => _requests;

    public bool IsFull => _bytes >= BytesMax;

    /// <summary>Returns the rows of an operation that may share a call; none for other operations.</summary>
    public static ImmutableArray<KeyWrite> WritesOf(RangeOperation operation) => operation.Unwrapped switch
    {
        RangeOperation.Write { Run: null } write => write.Writes,
        RangeOperation.WriteIntents { Writes.Length: <= IntentsMax, IsHeavy: false } intents => intents.Writes,
        _ => [],
    };

    /// <summary>Adds a write.</summary>
    /// <param name="request">The write.</param>
    /// <param name="caller">Completes when its caller no longer waits.</param>
    public void Add(RangeRequest request, Task caller)
    {
        _requests.Add(request);
        _callers.Add(caller);
        _bytes += WriteOverheadBytes;
        foreach (var write in WritesOf(request.Operation))
        {
            _bytes += write.Bytes;
        }

        if (request.Operation.Unwrapped is RangeOperation.WriteIntents intents)
        {
            AddKeys(intents.Stage?.Keys ?? intents.UnstagedKeys);
            _bytes += (intents.Cleanup?.Count ?? 0) * WriteOverheadBytes;
            foreach (var commit in intents.Cleanup?.Commits ?? [])
            {
                AddKeys(commit.Keys);
            }
        }
    }

    /// <summary>Completes when no caller waits any more.</summary>
    public Task WhenAbandonedAsync() => Task.WhenAll(_callers);

    private void AddKeys(ImmutableArray<Key> keys)
    {
        foreach (var key in keys)
        {
            _bytes += key.Length;
        }
    }
}
