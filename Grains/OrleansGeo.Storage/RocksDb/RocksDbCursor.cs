using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>A native iterator, limited to its bounds.</summary>
internal sealed unsafe class RocksDbCursor : IOrderedCursor
{
    // One system call for many blocks.
    private const int ReadAheadBytes = 128 << 10;
    private readonly RocksDbEngine _engine;
    private readonly bool _isEmpty;
    private readonly NativeIterator _iterator;
    private bool _isValid;

    // Readers ask for the key of a position several times.
    private byte* _key;
    private int _keyLength;

    internal RocksDbCursor(
        RocksDbEngine engine, NativeHandle db, nint snapshot, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, bool isBulk,
        HandleCount count)
    {
        _engine = engine;
        _isEmpty = start.SequenceCompareTo(end) >= 0;
        var options = RocksDbNative.ReadOptionsCreate();
        RocksDbNative.ReadOptionsVerifyChecksums(options, 1);
        if (isBulk)
        {
            RocksDbNative.ReadOptionsFillCache(options, 0);
            RocksDbNative.ReadOptionsReadAhead(options, ReadAheadBytes);
        }

        if (snapshot != 0)
        {
            RocksDbNative.ReadOptionsSnapshot(options, snapshot);
        }

        _iterator = new(db, options, start, end, count);
    }

    public bool IsValid => _isValid;

    public ReadOnlySpan<byte> Key
    {
        get
        {
            ThrowIfNotPositioned();
            return new(_key, _keyLength);
        }
    }

    public ReadOnlySpan<byte> Value
    {
        get
        {
            ThrowIfNotPositioned();
            nuint length;
            var bytes = RocksDbNative.IteratorValue(_iterator.Value, &length);
            return new(bytes, (int)length);
        }
    }

    public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
    {
        if (IsOutOfUse())
        {
            return false;
        }

        fixed (byte* bytes = Pinnable(key))
        {
            RocksDbNative.IteratorSeek(_iterator.Value, bytes, (nuint)key.Length);
        }

        return UpdateIsValid();
    }

    public bool SeekBefore(ReadOnlySpan<byte> key)
    {
        if (IsOutOfUse())
        {
            return false;
        }

        var target = key.SequenceCompareTo(_iterator.End) > 0 ? _iterator.End : key;
        fixed (byte* bytes = Pinnable(target))
        {
            RocksDbNative.IteratorSeekForPrevious(_iterator.Value, bytes, (nuint)target.Length);
        }

        return UpdateIsValid() && (!Key.SequenceEqual(target) || MovePrevious());
    }

    public bool MoveNext()
    {
        if (IsOutOfUse() || !_isValid)
        {
            return false;
        }

        RocksDbNative.IteratorNext(_iterator.Value);
        return UpdateIsValid();
    }

    public bool MovePrevious()
    {
        if (IsOutOfUse() || !_isValid)
        {
            return false;
        }

        RocksDbNative.IteratorPrevious(_iterator.Value);
        return UpdateIsValid();
    }

    public void Dispose()
    {
        _isValid = false;
        _iterator.Dispose();
        _engine.Forget(this);
    }

    // Some parts of RocksDB do not accept a null pointer with length zero.
    private static ReadOnlySpan<byte> Pinnable(ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? s_nothing : bytes;

    private static readonly byte[] s_nothing = [0];

    private bool UpdateIsValid()
    {
        _isValid = RocksDbNative.IteratorValid(_iterator.Value) != 0;
        if (_isValid)
        {
            nuint length;
            _key = RocksDbNative.IteratorKey(_iterator.Value, &length);
            _keyLength = (int)length;
        }
        else
        {
            byte* error = null;
            RocksDbNative.IteratorError(_iterator.Value, &error);
            _engine.ThrowOnRead(error);
        }

        return _isValid;
    }

    private bool IsOutOfUse()
    {
        _engine.ThrowIfUnusable();
        ObjectDisposedException.ThrowIf(_iterator.IsClosed, this);
        return _isEmpty;
    }

    private void ThrowIfNotPositioned()
    {
        if (!_isValid)
        {
            throw new InvalidOperationException("The cursor is not positioned on a pair.");
        }
    }
}
