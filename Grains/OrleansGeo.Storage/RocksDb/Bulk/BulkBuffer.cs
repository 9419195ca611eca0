using System.Runtime.InteropServices;
using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// The bulk puts that are in the write-ahead log but not in RocksDB. Each is the newest write of its key, because a later write removes it
/// from here. So readers prefer it to what RocksDB has, and RocksDB may get it at any time.
/// </summary>
/// <param name="limits">The sizes.</param>
/// <param name="mayBeYoung">True if a span may have keys that other parts keep out of RocksDB.</param>
/// <param name="countYoung">Counts pieces by section.</param>
internal sealed class BulkBuffer(
    BulkLimits limits, Func<ReadOnlySpan<byte>, ReadOnlySpan<byte>, bool> mayBeYoung, Action<long, int> countYoung)
{
    /// <summary>Test builds only: a buffered pair stays although a later write has replaced or deleted it.</summary>
    public const string BugKeepsReplaced = "bulk.keeps-replaced-pairs";

    // In the order of their keys. They do not overlap.
    private readonly List<BulkPiece> _pieces = [];
    private readonly SortedList<long, BulkLoad> _loads = [];
    private readonly WriteBatch _rest = new();
    private long _lastNumber;

    internal long Bytes { get; private set; }

    internal bool IsEmpty => _pieces.Count == 0;

    /// <summary>The loads that have pieces, or were given up recently.</summary>
    internal IList<BulkLoad> Loads => _loads.Values;

    /// <summary>Valid until the next change.</summary>
    internal BulkView View => new(CollectionsMarshal.AsSpan(_pieces));

    /// <summary>Takes the bulk puts of a batch that fit. Returns the other operations, which are valid until the next call.</summary>
    internal WriteBatch Take(WriteBatch batch, long section)
    {
        if (batch.BulkSpans.Count == 0)
        {
            RemoveWritten(batch.Encoded);
            return batch;
        }

        _rest.Clear();
        var next = 0;
        foreach (var span in batch.BulkSpans)
        {
            Leave(batch.Encoded[next..span.Start]);
            next = TryAdd(batch.Encoded, span, section) ? span.End : span.Start;
        }

        Leave(batch.Encoded[next..]);
        return _rest;
    }

    /// <summary>Returns the pieces of a load, in the order of their keys.</summary>
    internal List<BulkPiece> PiecesOf(BulkLoad load) => _pieces.FindAll(piece => piece.Load == load.Id);

    internal List<BulkPiece> PiecesOfSection(long section) => _pieces.FindAll(piece => piece.Section == section);

    /// <summary>True unless a piece was removed or divided.</summary>
    internal bool Contains(BulkPiece piece) =>
        View.PositionOf(piece.FirstKey).Piece is var at && at < _pieces.Count && _pieces[at] == piece;

    /// <summary>Removes a piece that RocksDB has now.</summary>
    internal void Remove(BulkPiece piece) => RemoveAt(View.PositionOf(piece.FirstKey).Piece);

    /// <summary>Removes the pairs from start up to, not including, end.</summary>
    internal void RemoveRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (View.PositionOf(start).CompareTo(View.PositionOf(end)) < 0)
        {
            for (var (first, after) = (DivideAt(start), DivideAt(end)); after > first; after--)
            {
                RemoveAt(after - 1);
            }
        }
    }

    /// <summary>Counts a pass for each load, and forgets those without pieces that may try again.</summary>
    internal void CountPass()
    {
        foreach (var load in _loads.Values.ToArray())
        {
            load.CountPass();
            ForgetIfUnused(load);
        }
    }

    private void Leave(ReadOnlySpan<byte> operations)
    {
        RemoveWritten(operations);
        _rest.Append(operations);
    }

    private void RemoveWritten(ReadOnlySpan<byte> operations)
    {
        for (var each = new WriteBatch.Enumerator(operations); !IsEmpty && !PlantedBug.Is(BugKeepsReplaced) && each.MoveNext();)
        {
            var operation = each.Current;
            if (operation.Kind == WriteKind.DeleteRange)
            {
                RemoveRange(operation.Key, operation.Value);
            }
            else if (operation.Kind is WriteKind.Put or WriteKind.Delete && View.HasAny(operation.Key, operation.Key))
            {
                RemoveRange(operation.Key, [.. operation.Key, 0]);
            }
        }
    }

    private bool TryAdd(ReadOnlySpan<byte> batch, BulkSpan span, long section)
    {
        var first = WriteBatch.Operation.AtStartOf(batch[span.Start..]).Key;
        var last = WriteBatch.Operation.AtStartOf(batch[span.Last..]).Key;

        // A small piece of a load is taken too. In a memtable, it would be in the way of the file.
        var isWanted = _loads.TryGetValue(span.Load, out var load) ? !load.IsGivenUp : span.End - span.Start >= limits.FirstPieceBytesMin;
        if (!isWanted || Bytes >= limits.BufferBytes || _pieces.Count >= BulkLimits.PiecesMax || mayBeYoung(first, [.. last, 0]))
        {
            return false;
        }

        if (View.HasAny(first, last))
        {
            load?.NoteSetback();
            return false;
        }

        Insert(DivideAt(first), BulkPiece.Of(batch[span.Start..span.End], span, section, ++_lastNumber));
        _loads[span.Load].NoteGrowth();
        return true;
    }

    // Returns the position of the first piece at or after the key.
    private int DivideAt(ReadOnlySpan<byte> key)
    {
        var (at, index) = View.PositionOf(key);
        if (index == 0)
        {
            return at;
        }

        var whole = _pieces[at];
        Insert(at + 1, whole.Slice(0, index));
        Insert(at + 2, whole.Slice(index, whole.Count));
        RemoveAt(at);
        return at + 1;
    }

    private void Insert(int at, BulkPiece piece)
    {
        _pieces.Insert(at, piece);
        _loads.TryAdd(piece.Load, new(piece.Load));
        Count(piece, 1);
    }

    private void RemoveAt(int at)
    {
        var piece = _pieces[at];
        _pieces.RemoveAt(at);
        Count(piece, -1);
        ForgetIfUnused(_loads[piece.Load]);
    }

    private void ForgetIfUnused(BulkLoad load)
    {
        if (load is { Bytes: 0, IsGivenUp: false })
        {
            _loads.Remove(load.Id);
        }
    }

    private void Count(BulkPiece piece, int sign)
    {
        Bytes += sign * piece.Bytes;
        _loads[piece.Load].Bytes += sign * piece.Bytes;
        countYoung(piece.Section, sign);
    }
}
