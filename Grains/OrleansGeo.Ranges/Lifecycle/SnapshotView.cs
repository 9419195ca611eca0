using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// One snapshot that a node sends. It holds a view of storage from when it was taken, so its parts fit together whatever is written
/// meanwhile. Parts are read beside the node's thread, several at a time: on a busy node, each change of threads takes milliseconds.
/// </summary>
internal sealed class SnapshotView : IDisposable
{
    private const int PartsPerReadMax = 16;
    private const int BytesPerReadMax = 1 << 20;

    private readonly Node _node;
    private readonly SnapshotSenderEffect.Open _asked;
    private readonly RangeDescriptor _descriptor;
    private readonly Term _term;
    private readonly IStorageSnapshot _storage;
    private readonly StorageBounds[] _stretches;
    private Queue<SnapshotPart> _read = [];

    /// <summary>Takes a snapshot of a replica. Call it between turns, when storage holds exactly what is applied.</summary>
    public SnapshotView(Node node, RangeReplica replica, SnapshotSenderEffect.Open asked)
    {
        (_node, _asked, _descriptor) = (node, asked, replica.Descriptor!);
        (Index, _term) = (replica.Applied, replica.Core.TermAt(replica.Applied));
        var stretches = ReplicatedSpaces.Of(_descriptor.Span);
        _stretches = _descriptor.Configuration.IsWitness(asked.To) ? [] : stretches;
        _storage = node.Storage.OpenSnapshot(stretches[0].Start, stretches[^1].End);
        foreach (var (before, after) in stretches.Zip(stretches.Skip(1)))
        {
            _storage.Release(before.End, after.Start);
        }
    }

    public NodeId To => _asked.To;

    public RangeId Range => _asked.Range;

    public LogIndex Index { get; }

    public bool IsReading { get; private set; }

    /// <summary>True if parts were read and not taken yet.</summary>
    public bool HasParts => _read.Count > 0;

    /// <summary>Reads pairs until a budget of bytes is used. True if everything after the given key was read.</summary>
    public static bool Read(IOrderedCursor cursor, ReadOnlySpan<byte> after, List<(byte[] Key, byte[] Value)> pairs, ref long budget)
    {
        cursor.SeekAtOrAfter(after);
        if (cursor.IsValid && cursor.Key.SequenceEqual(after))
        {
            cursor.MoveNext();
        }

        for (; cursor.IsValid; cursor.MoveNext())
        {
            if (budget <= 0)
            {
                return false;
            }

            budget -= cursor.Key.Length + cursor.Value.Length;
            pairs.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
        }

        return true;
    }

    /// <summary>Takes the part after a position; null if it was not read yet.</summary>
    public SnapshotPart? TakePart(ReadOnlySpan<byte> position)
    {
        if (_read.TryDequeue(out var part) && position.SequenceEqual(part.After))
        {
            return part;
        }

        _read.Clear();
        return null;
    }

    /// <summary>Reads the parts after a position for <see cref="TakePart"/>.</summary>
    public async Task ReadAsync(byte[] after)
    {
        DetachedCursor[] cursors =
        [
            .. _stretches.Where(stretch => after.AsSpan().SequenceCompareTo(stretch.End) < 0)
                .Select(stretch => _storage.OpenDetachedCursor(stretch.Start, stretch.End)),
        ];
        IsReading = true;
        _read = await _node.RunBesideAsync(() =>
        {
            try
            {
                return PartsOf(cursors, after);
            }
            finally
            {
                Array.ForEach(cursors, static cursor => cursor.Dispose());
            }
        });
        IsReading = false;
    }

    public void Dispose() => _storage.Dispose();

    private Queue<SnapshotPart> PartsOf(DetachedCursor[] cursors, byte[] after)
    {
        var (parts, bytes) = (new Queue<SnapshotPart>(), 0L);
        SnapshotPart part;
        do
        {
            parts.Enqueue(part = PartOf(cursors, after));
            (after, bytes) = (part.Next, bytes + part.Bytes);
        }
        while (!part.IsLast && parts.Count < PartsPerReadMax && bytes < BytesPerReadMax);
        return parts;
    }

    private SnapshotPart PartOf(DetachedCursor[] cursors, byte[] after)
    {
        var pairs = new List<(byte[] Key, byte[] Value)>();
        var budget = (long)_node.Options.SnapshotChunkBytes;
        var isLast = Array.TrueForAll(cursors, cursor => cursor.Use(opened => Read(opened, after, pairs, ref budget)));
        (byte[], byte[])[] read = [.. pairs];
        return new()
        {
            Range = Range,
            Snapshot = _asked.Snapshot,
            Index = Index,
            Term = _term,
            Descriptor = _descriptor,
            After = after,
            Pairs = read,
            IsLast = isLast,
            Checksum = SnapshotPart.ChecksumOf(read),
        };
    }
}
