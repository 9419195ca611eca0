using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Owns an iterator, with the options and the bounds to which it refers. Each read of a row opens one, and an object with a finalizer is
/// expensive, so the three share one handle.
/// </summary>
internal sealed unsafe class NativeIterator : NativeHandle
{
    private readonly nint _options;
    private readonly byte* _bounds;
    private readonly int _startLength;
    private readonly int _endLength;

    /// <summary>Opens an iterator from start up to, not including, end. It takes ownership of the read options.</summary>
    internal NativeIterator(NativeHandle db, nint options, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, HandleCount count)
        : base(0, static (_, iterator) => RocksDbNative.IteratorDestroy(iterator), count, db)
    {
        (_options, _startLength, _endLength) = (options, start.Length, end.Length);
        _bounds = (byte*)NativeMemory.Alloc((nuint)(start.Length + end.Length + 1));
        start.CopyTo(new Span<byte>(_bounds, start.Length));
        end.CopyTo(new Span<byte>(_bounds + start.Length, end.Length));
        RocksDbNative.ReadOptionsLowerBound(options, _bounds, (nuint)start.Length);
        RocksDbNative.ReadOptionsUpperBound(options, _bounds + start.Length, (nuint)end.Length);
        SetHandle(RocksDbNative.CreateIterator(db.Value, options));
    }

    /// <summary>The upper bound. It is valid until the iterator is disposed.</summary>
    internal ReadOnlySpan<byte> End => new(_bounds + _startLength, _endLength);

    internal void SeekToStart() => RocksDbNative.IteratorSeek(Value, _bounds, (nuint)_startLength);

    protected override bool ReleaseHandle()
    {
        var released = base.ReleaseHandle();
        RocksDbNative.ReadOptionsDestroy(_options);
        NativeMemory.Free(_bounds);
        return released;
    }
}
