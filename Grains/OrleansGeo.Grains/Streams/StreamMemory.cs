using OrleansGeo.GrainInterfaces.Streams;

namespace OrleansGeo.Grains;

/// <summary>The shares of a client's stream in the memory of its node: for the running requests, and for the unsent responses.</summary>
internal sealed class StreamMemory(NodeMemory node, object caller)
{
    // The decoded request with two bytes for each character, and its encoded rows.
    private const int RequestCopies = 3;

    private readonly MemoryShare _requests = node.OpenBrief(caller);
    private readonly MemoryShare _unsent = node.OpenBrief(caller);
    private readonly Lock _unsentLock = new();

    /// <summary>Counts a request, and returns false if it does not fit. Calls of this and of <see cref="End"/> must not overlap.</summary>
    public bool TryBegin(int bytes) => _requests.Grow((long)RequestCopies * bytes) is null;

    public void End(int bytes) => _requests.Record(_requests.Bytes - ((long)RequestCopies * bytes));

    /// <summary>Counts the responses that the client has not taken. They cannot be refused, but further large reads are.</summary>
    public void CountUnsent(FrameConnection connection)
    {
        lock (_unsentLock)
        {
            _unsent.Record(connection.IsClosed ? 0 : connection.UnsentBytes);
        }
    }
}
