using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>A native snapshot, the read options that refer to it, and the bulk puts that RocksDB did not have then.</summary>
internal sealed class RocksDbSnapshot : IStorageSnapshot
{
    private readonly RocksDbEngine _engine;
    private readonly NativeHandle _snapshot;
    private readonly NativeHandle _options;
    private BulkPiece[] _bulk;

    internal RocksDbSnapshot(RocksDbEngine engine, NativeHandle db, BulkPiece[] bulk, HandleCount count)
    {
        (_engine, _bulk) = (engine, bulk);
        _snapshot = new(
            RocksDbNative.CreateSnapshot(db.Value), static (owner, value) => RocksDbNative.ReleaseSnapshot(owner, value), count, db);
        _options = new(RocksDbNative.ReadOptionsCreate(), static (_, value) => RocksDbNative.ReadOptionsDestroy(value), count, _snapshot);
        RocksDbNative.ReadOptionsVerifyChecksums(_options.Value, 1);
        RocksDbNative.ReadOptionsSnapshot(_options.Value, _snapshot.Value);
    }

    public bool TryGet(ReadOnlySpan<byte> key, out byte[] value)
    {
        ThrowIfUnusable();
        return _engine.TryGet(_options, new(_bulk), key, out value);
    }

    public IOrderedCursor OpenCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        return _engine.OpenCursor(_snapshot.Value, new(_bulk), start, end);
    }

    public DetachedCursor OpenDetachedCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        return _engine.OpenDetachedCursor(_snapshot.Value, new(_bulk), start, end, isBulk: true);
    }

    public void Release(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        var view = new BulkView(_bulk);
        _bulk = _bulk is [.., var last] ? [.. view.In([], start), .. view.In(end, [.. last.LastKey, 0])] : [];
    }

    public void Dispose()
    {
        _options.Dispose();
        _snapshot.Dispose();
        _engine.Forget(this);
    }

    private void ThrowIfUnusable()
    {
        _engine.ThrowIfUnusable();
        ObjectDisposedException.ThrowIf(_snapshot.IsClosed, this);
    }
}
