using OrleansGeo.GrainInterfaces.Streams;

namespace OrleansGeo.Grains;

/// <summary>The shares of a client's stream in the memory of its node: for the running requests, and for the unsent responses.</summary>
internal sealed class StreamMemory(NodeMemory node, object caller)
{
    // The decoded request with two bytes for each character, and its encoded rows.
    private const int RequestCopies = 3;

    // A client that does not take its responses must not fill the memory of the others.
    private const long UnsentBytesMax = 64L << 20;

    private readonly MemoryShare _requests = node.OpenBrief(caller);
    private readonly MemoryShare _unsent = node.OpenBrief(caller);
    private readonly Lock _unsentLock = new();

    /// <summary>Counts a request, and returns false if it does not fit. The caller holds one lock for this and both kinds of end.</summary>
    public bool TryBegin(int bytes) => _unsent.Bytes <= UnsentBytesMax && _requests.Grow((long)RequestCopies * bytes) is null;

    public void End(int bytes) => _requests.Record(Math.Max(0, _requests.Bytes - ((long)RequestCopies * bytes)));

    /// <summary>Releases the share of the requests when the stream ends, also of one that could not begin.</summary>
    public void EndAll() => _requests.Dispose();

    /// <summary>Counts the responses that the client has not taken. They cannot be refused, but further requests can.</summary>
    public void CountUnsent(FrameConnection connection)
    {
        lock (_unsentLock)
        {
            _unsent.Record(connection.IsClosed ? 0 : connection.UnsentBytes);
        }
    }
}
