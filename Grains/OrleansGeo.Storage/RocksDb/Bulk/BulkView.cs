using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>Searches pieces that are in the order of their keys, and do not overlap.</summary>
internal readonly ref struct BulkView(ReadOnlySpan<BulkPiece> pieces)
{
    private readonly ReadOnlySpan<BulkPiece> _pieces = pieces;

    /// <summary>Finds the first pair at or after a key. If there is none, the piece is the one after the last.</summary>
    internal (int Piece, int Index) PositionOf(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _pieces.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _pieces[middle].LastKey.SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return (low, low == _pieces.Length || _pieces[low].FirstKey.SequenceCompareTo(key) >= 0 ? 0 : _pieces[low].CountBelow(key));
    }

    /// <summary>True if there is a key from one up to and including another.</summary>
    internal bool HasAny(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last) =>
        PositionOf(first) is var (piece, index) && piece < _pieces.Length && _pieces[piece][index].Key.SequenceCompareTo(last) <= 0;

    internal bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value)
    {
        var (piece, index) = PositionOf(key);
        value = piece < _pieces.Length && _pieces[piece][index].Key.SequenceEqual(key) ? _pieces[piece][index].Value.ToArray() : null;
        return value is not null;
    }

    /// <summary>Returns the pairs from start up to, not including, end.</summary>
    internal BulkPiece[] In(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        var (from, to) = (PositionOf(start), PositionOf(end));
        if (from.CompareTo(to) >= 0)
        {
            return [];
        }

        var within = _pieces[from.Piece..(to.Index == 0 ? to.Piece : to.Piece + 1)].ToArray();
        within[^1] = to.Index == 0 ? within[^1] : within[^1].Slice(0, to.Index);
        within[0] = within[0].Slice(from.Index, within[0].Count);
        return within;
    }
}
