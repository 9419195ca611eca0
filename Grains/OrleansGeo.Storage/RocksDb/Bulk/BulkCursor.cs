using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>Shows the pairs of RocksDB together with some bulk puts, which replace those with the same key.</summary>
/// <param name="engine">The engine.</param>
/// <param name="stored">The cursor of RocksDB.</param>
/// <param name="pieces">The bulk puts within its bounds, in order.</param>
internal sealed class BulkCursor(RocksDbEngine engine, IOrderedCursor stored, BulkPiece[] pieces) : IOrderedCursor
{
    // Both sides stand on their first key at or after the position, or if the cursor moves back, on their last one at or before it.
    private int _piece = -1;
    private int _index;
    private bool _movesBack;
    private bool _isOnPiece;
    private bool _isDisposed;

    public bool IsValid => _isOnPiece || stored.IsValid;

    public ReadOnlySpan<byte> Key => _isOnPiece ? pieces[_piece][_index].Key : stored.Key;

    public ReadOnlySpan<byte> Value => _isOnPiece ? pieces[_piece][_index].Value : stored.Value;

    public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
    {
        // The key may be that of the stored cursor, which is valid only until that moves.
        ((_piece, _index), _movesBack) = (new BulkView(pieces).PositionOf(key), false);
        stored.SeekAtOrAfter(key);
        return Choose();
    }

    public bool SeekBefore(ReadOnlySpan<byte> key)
    {
        ((_piece, _index), _movesBack) = (new BulkView(pieces).PositionOf(key), true);
        StepInPieces();
        stored.SeekBefore(key);
        return Choose();
    }

    public bool MoveNext() => IsUsable() && (!_movesBack || SeekAtOrAfter(Key.ToArray())) && Step();

    public bool MovePrevious() => IsUsable() && (_movesBack ? Step() : SeekBefore(Key.ToArray()));

    public void Dispose()
    {
        (_isOnPiece, _isDisposed) = (false, true);
        stored.Dispose();
    }

    private bool IsUsable()
    {
        engine.ThrowIfUnusable();
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        return IsValid;
    }

    private bool Step()
    {
        if (!_isOnPiece || (stored.IsValid && stored.Key.SequenceEqual(Key)))
        {
            _ = _movesBack ? stored.MovePrevious() : stored.MoveNext();
        }

        if (_isOnPiece)
        {
            StepInPieces();
        }

        return Choose();
    }

    private void StepInPieces() => (_piece, _index) = _movesBack
        ? _index > 0 ? (_piece, _index - 1) : (_piece - 1, _piece > 0 ? pieces[_piece - 1].Count - 1 : 0)
        : _index + 1 < pieces[_piece].Count ? (_piece, _index + 1) : (_piece + 1, 0);

    private bool Choose()
    {
        _isOnPiece = _piece >= 0 && _piece < pieces.Length;
        if (_isOnPiece && stored.IsValid)
        {
            var order = pieces[_piece][_index].Key.SequenceCompareTo(stored.Key);
            _isOnPiece = _movesBack ? order >= 0 : order <= 0;
        }

        return IsValid;
    }
}
