namespace OrleansGeo.Api.Postgres;

/// <summary>The shares of a connection in the memory of its node. Its statements and its open transaction have their own.</summary>
internal sealed class ConnectionMemory(NodeMemory node, object? caller) : IDisposable
{
    // The bytes as they arrive, and their strings with two bytes for each character.
    private const int MessageCopies = 3;

    private readonly MemoryShare _inTransit = node.OpenBrief(caller);
    private long _receivedBytes;

    /// <summary>The share of the prepared statements, portals, cursors and settings.</summary>
    public MemoryShare Kept { get; } = node.OpenKept(caller);

    /// <summary>Counts a message, of which only the header may have arrived. Returns an error if it must be refused.</summary>
    /// <param name="pendingBytes">The memory of earlier messages that wait for their execution.</param>
    /// <param name="messageBytes">The length of the message.</param>
    /// <param name="mayRefuse">False for a message that adds nothing, such as Sync.</param>
    public GeoError? Receive(long pendingBytes, int messageBytes, bool mayRefuse)
    {
        var bytes = pendingBytes + ((long)MessageCopies * messageBytes);
        var refusal = mayRefuse ? _inTransit.Set(bytes) : null;
        _receivedBytes = refusal is null ? bytes : pendingBytes;
        _inTransit.Record(_receivedBytes);
        return refusal;
    }

    /// <summary>Counts rows that are to be written. Their statement was granted this memory, so they are never refused.</summary>
    public void AddAnswer(long bytes) => _inTransit.Record(_inTransit.Bytes + bytes);

    /// <summary>Stops counting the answers, because they are written.</summary>
    public void ForgetAnswers() => _inTransit.Record(_receivedBytes);

    public void Dispose()
    {
        _inTransit.Dispose();
        Kept.Dispose();
    }
}
