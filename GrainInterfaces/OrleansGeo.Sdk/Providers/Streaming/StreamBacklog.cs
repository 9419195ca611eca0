using OrleansGeo.Primitives;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A row of a queue, without its data.</summary>
internal readonly record struct QueueEntry(HlcTimestamp Version, Guid Id, long Queue, int Size);

/// <summary>
/// Limits the batches of a queue that are in memory, for each stream. The further rows of a stream wait here as keys, in their order. So a
/// stream whose subscriber fails takes little from the others.
/// </summary>
internal sealed class StreamBacklog(TimeProvider time)
{
    private const int StreamBytesMax = 4 << 20;

    // Above the first limit, a stream begins with little memory, and earns more with each batch that is done.
    // Above the second, no stream gets a batch.
    private const int SharedBytesMax = 16 << 20;
    private const int BytesMax = 256 << 20;
    private const int FirstBytes = 8 << 10;

    // The objects of a batch beside its data.
    private const int BatchBytes = 1 << 10;

    private readonly Dictionary<StreamId, StreamState> _streams = [];
    private readonly HashSet<StreamState> _withWaiting = [];
    private long _heldBytes;

    /// <summary>The number of rows that wait.</summary>
    public int Waiting { get; private set; }

    /// <summary>The size of all rows that wait or are held.</summary>
    public long Bytes { get; private set; }

    public bool IsFull => _heldBytes >= BytesMax;

    /// <summary>Returns the rows that have waited and that their streams can take now.</summary>
    public IEnumerable<(QueueEntry Entry, StreamId Stream)> FindReady()
    {
        foreach (var stream in _withWaiting.Where(stream => time.GetElapsedTime(stream.PausedAt) >= stream.Pause))
        {
            var held = stream.HeldBytes;
            foreach (var entry in stream.Waiting.TakeWhile(_ => HasRoom(stream, held)))
            {
                held += CostOf(entry);
                yield return (entry, stream.Id);
            }
        }
    }

    /// <summary>Puts a new row behind those of its stream.</summary>
    public void Add(StreamId id, QueueEntry entry)
    {
        var stream = _streams.TryGetValue(id, out var known) ? known : _streams[id] = new(id);
        stream.Waiting.Enqueue(entry);
        _withWaiting.Add(stream);
        (Waiting, Bytes) = (Waiting + 1, Bytes + CostOf(entry));
    }

    /// <summary>True if a row is the first one that waits in its stream, and the stream can take it.</summary>
    public bool IsNext(StreamId id, QueueEntry entry) => _streams[id] is var stream && stream.Waiting.Peek() == entry
        && HasRoom(stream, stream.HeldBytes) && time.GetElapsedTime(stream.PausedAt) >= stream.Pause;

    /// <summary>Counts the first row that waits in a stream as held, until it is released.</summary>
    public void Hold(StreamId id)
    {
        var stream = _streams[id];
        var cost = CostOf(stream.Waiting.Dequeue());
        (stream.HeldBytes, _heldBytes, Waiting) = (stream.HeldBytes + cost, _heldBytes + cost, Waiting - 1);
        if (stream.Waiting.Count == 0)
        {
            _withWaiting.Remove(stream);
        }
    }

    public void Release(StreamId id, QueueEntry entry)
    {
        var (stream, cost) = (_streams[id], CostOf(entry));
        (stream.HeldBytes, _heldBytes, Bytes) = (stream.HeldBytes - cost, _heldBytes - cost, Bytes - cost);
        stream.EarnedBytes += cost;
        if (stream is { HeldBytes: 0, Waiting.Count: 0 })
        {
            _streams.Remove(id);
        }
    }

    /// <summary>Lets a stream take no row for a time.</summary>
    public void Pause(StreamId id, TimeSpan pause) => (_streams[id].PausedAt, _streams[id].Pause) = (time.GetTimestamp(), pause);

    private static long CostOf(QueueEntry entry) => entry.Size + BatchBytes;

    private bool HasRoom(StreamState stream, long held) =>
        !IsFull && held < StreamBytesMax && (_heldBytes < SharedBytesMax || held < FirstBytes + stream.EarnedBytes);

    private sealed class StreamState(StreamId id)
    {
        public StreamId Id => id;

        public Queue<QueueEntry> Waiting { get; } = [];

        public long HeldBytes { get; set; }

        public long EarnedBytes { get; set; }

        public long PausedAt { get; set; }

        public TimeSpan Pause { get; set; } = TimeSpan.MinValue;
    }
}
