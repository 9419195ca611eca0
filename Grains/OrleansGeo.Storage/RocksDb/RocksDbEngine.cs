using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// An <see cref="IStorageEngine"/> on RocksDB: one column family and a write-ahead log of our own. A write reaches the page cache before it
/// returns, so it survives a crash of the process. A sync makes it durable.
/// </summary>
public sealed unsafe partial class RocksDbEngine : IStorageEngine
{
    // When a store is opened, the log is read into tables of at most this size.
    private const long RecoveryBytes = 256L << 20;
    private const int EmptyBatchBytes = 12;

    private readonly HandleCount _count;
    private readonly NativeHandle _db;
    private readonly NativeHandle _readOptions;
    private readonly NativeHandle _writeOptions;
    private readonly NativeHandle _flushOptions;
    private readonly SyncedMark _mark;
    private readonly SyncThread _syncs;
    private readonly RocksDbBatchEncoder _encoder;
    private readonly RecentWriteSample _recent;
    private readonly SpaceReserve _reserve;
    private readonly StoreCheck _check;
    private readonly StorePurge _purge;
    // Never enumerated to make a decision. Objects that are left when the engine is disposed are disposed with it.
    private readonly HashSet<IDisposable> _children = new(ReferenceEqualityComparer.Instance);
    private readonly Lock _childrenGate = new();
    private Exception? _failure;
    private bool _disposed;

    private RocksDbEngine(
        string folder, RocksDbOptions options, NativeHandle db, string compression, OpenLog log, SpaceReserve reserve, HandleCount count)
    {
        Folder = folder;
        _reserve = reserve;
        _count = count;
        _db = db;
        _log = log.Log;
        _mark = log.Mark;
        _options = options;
        _readOptions = new(RocksDbNative.ReadOptionsCreate(), static (_, value) => RocksDbNative.ReadOptionsDestroy(value), count);
        RocksDbNative.ReadOptionsVerifyChecksums(_readOptions.Value, 1);
        _writeOptions = new(RocksDbNative.WriteOptionsCreate(), static (_, value) => RocksDbNative.WriteOptionsDestroy(value), count);
        RocksDbNative.WriteOptionsDisableLog(_writeOptions.Value, 1);
        _flushOptions = new(RocksDbNative.FlushOptionsCreate(), static (_, value) => RocksDbNative.FlushOptionsDestroy(value), count);
        _runs = new(folder, db, compression, options.RunFileBytes, count);
        _memtables = new(db, count);
        _encoder = new(new RangeDeletes(db, count), _memtables);
        _recent = new(options.WriteBufferBytes * 3);
        _young = new(
            options.LogKeys is { } keys ? new(keys, HighestStored, _log.AddYoung) : null,
            [.. options.ShortLivedKeys.Select(space => new ShortLivedValues(space, _log.AddYoung))]);
        _bulk = new(new(options.BulkFileBytes), options.MayBeYoung, _log.AddYoung);
        _bulkFiles = new(_bulk, new(options.BulkFileBytes), _runs, this);
        _syncs = new("storage sync", SyncNow);
        _check = new(folder, db, _log, ThrowIfUnusable, FailAsDamaged);
        _purge = new(this, db, _log, _bulkFiles);
    }

    /// <summary>The folder with the files of the store.</summary>
    public string Folder { get; }

    public Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>Gets the duration of each sync, on the thread that waits for the disk. It must return quickly.</summary>
    public Action<TimeSpan>? SyncEnded { get => _syncs.Ended; set => _syncs.Ended = value; }

    /// <summary>The number of write-ahead log segments that must not be overwritten yet.</summary>
    public int LogSegments => _log.UsedCount;

    /// <summary>The number of bytes written in these segments.</summary>
    public long LogBytes => _log.UsedBytes;

    /// <summary>The number of log entries that are only in these segments.</summary>
    internal long YoungLogEntries => _young.Logs?.Count ?? 0;

    internal bool HasClosedMemtables => _closedMemtables.Count > 0;

    /// <summary>The number of native objects of this engine that are alive; 0 after it was disposed.</summary>
    public int OpenHandles => _count.Open;

    /// <summary>
    /// Opens or creates the store in a folder and locks it. Throws <see cref="StorageUnavailableException"/> if the native library is
    /// missing, or if the folder is in use or cannot be used. Throws <see cref="StorageCorruptException"/> if the store is damaged or lacks
    /// synced writes, or if damage was found earlier (see <see cref="DamagedStore"/>).
    /// </summary>
    public static RocksDbEngine Open(string folder, RocksDbOptions? options = null)
    {
        options ??= new();
        RocksDbLibrary.Load(options.LibraryNames);
        var full = Path.GetFullPath(folder);
        DurableFolder.Create(full);
        DamagedStore.ThrowIfMarked(full);
        try
        {
            return OpenFolder(full, options);
        }
        catch (StorageCorruptException damage)
        {
            DamagedStore.Mark(full, damage.Message);
            throw;
        }
    }

    private static RocksDbEngine OpenFolder(string full, RocksDbOptions options)
    {
        var count = new HandleCount();
        var reserve = SpaceReserve.Open(full, options.ReserveBytes);
        var (db, compression) = NativeDatabase.Open(full, options, count);
        try
        {
            var engine = new RocksDbEngine(full, options, db, compression, OpenLog.Of(full, options, db), reserve, count);
            try
            {
                engine.Recover();
                return engine;
            }
            catch
            {
                engine.Dispose();
                throw;
            }
        }
        catch (Exception reason) when (reason is IOException or UnauthorizedAccessException)
        {
            db.Dispose();
            throw new StorageUnavailableException($"The folder {full} cannot be opened as a store: {reason.Message}", reason);
        }
        catch
        {
            db.Dispose();
            throw;
        }
    }

    public bool TryGet(ReadOnlySpan<byte> key, out byte[] value)
    {
        ThrowIfUnusable();
        if (_young.Find(key) is { } found)
        {
            value = found.AsSpan().ToArray();
            return true;
        }

        if (_young.Logs?.Holds(key) == true)
        {
            StoreYoung();
        }

        return TryGet(_readOptions, _bulk.View, key, out value);
    }

    public IOrderedCursor OpenCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        StoreYoungOf(start, end);
        return OpenCursor(0, _bulk.View, start, end);
    }

    public DetachedCursor OpenDetachedCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, bool isBulk)
    {
        ThrowIfUnusable();
        StoreYoungOf(start, end);
        return OpenDetachedCursor(0, _bulk.View, start, end, isBulk);
    }

    public IStorageSnapshot OpenSnapshot(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        StoreYoungOf(start, end);
        return Own(new RocksDbSnapshot(this, _db, _bulk.View.In(start, end), _count));
    }

    public void Write(WriteBatch batch)
    {
        ThrowIfUnusable();
        if (batch.IsEmpty)
        {
            return;
        }

        if (batch.Runs() is { } runs)
        {
            WriteWithRuns(batch, runs);
            return;
        }

        Log(batch);
        Apply(_bulk.Take(batch, _log.LastSection));
        StoreSomeYoung(batch);
        _bulkFiles.Advance();
    }

    public ValueTask SyncAsync() =>
        Unusable() is { } problem ? ValueTask.FromException(problem) : new(_syncs.SyncAsync());

    public long EstimateBytes(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        if (start.SequenceCompareTo(end) >= 0)
        {
            return 0;
        }

        byte* error = null;
        ulong inMemory = 0;
        var inFiles = RocksDbNative.ApproximateSize(_db.Value, start, end, &error);
        ThrowOnRead(error);
        // The data in memory was written last, so the latest samples show how it is distributed.
        _ = RocksDbNative.PropertyInt(_db.Value, "rocksdb.cur-size-all-mem-tables", &inMemory);
        GC.KeepAlive(this);
        return (long)inFiles + _recent.Estimate(start, end, (long)inMemory) + _bulk.View.In(start, end).Sum(static one => one.Bytes);
    }

    public StorageSpace? MeasureSpace()
    {
        ThrowIfUnusable();
        StorageSpace space;
        try
        {
            space = _reserve.Adjust();
        }
        catch (Exception reason) when (reason is IOException or UnauthorizedAccessException)
        {
            throw Fail($"The free space of {Folder} cannot be measured: {reason.Message}");
        }

        ulong errors = 0;
        if (RocksDbNative.PropertyInt(_db.Value, "rocksdb.background-errors", &errors) != 0 || errors == 0)
        {
            return space;
        }

        // RocksDB tells the reason only to a write. A batch of zeros has no operations.
        if (TryWrite(stackalloc byte[EmptyBatchBytes]) is { } text && RocksDbError.IsDamage(text))
        {
            throw FailBy("A compaction of", text);
        }

        // After a failed write of a table, RocksDB compacts nothing until it is reopened. That needs free space, which is available again
        // now.
        if (space.FreeBytes >= RecoveryBytes)
        {
            throw Fail($"The store in {Folder} could not write a table, probably because the disk was full. Restart the node.");
        }

        return space;
    }

    public IReadOnlyList<StoragePart> ListParts() => _check.ListParts();

    public Task<bool> VerifyAsync(StoragePart part) => _check.VerifyAsync(part);

    public void ReclaimSpace()
    {
        // Compaction begins when the first level has a few tables. The next segment may need space.
        if (MeasureSpace() is { } space && space.FreeBytes >= 2 * _options.SegmentBytes && _memtableBytes > 0)
        {
            RollNow();
        }
    }

    public IEnumerable<string> Purge() => _purge.Run();

    public void Dispose()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        _syncs.Dispose();
        _purge.Dispose();
        foreach (var child in ListChildren())
        {
            child.Dispose();
        }

        _bulkFiles.Dispose();
        _runs.Dispose();
        _flushOptions.Dispose();
        _writeOptions.Dispose();
        _readOptions.Dispose();
        _db.Dispose();
        _log.Dispose();
        _mark.Dispose();
    }

    internal bool TryGet(NativeHandle readOptions, BulkView bulk, ReadOnlySpan<byte> key, out byte[] value)
    {
        if (bulk.TryGet(key, out value!))
        {
            return true;
        }

        byte* error = null;
        nint slice;
        fixed (byte* bytes = key)
        {
            slice = RocksDbNative.GetPinned(_db.Value, readOptions.Value, bytes, (nuint)key.Length, &error);
        }

        if (slice == 0)
        {
            ThrowOnRead(error);
            GC.KeepAlive(this);
            value = [];
            return false;
        }

        _count.Add(1);
        nuint length;
        var source = RocksDbNative.PinnedValue(slice, &length);
        value = new ReadOnlySpan<byte>(source, (int)length).ToArray();
        RocksDbNative.PinnedDestroy(slice);
        _count.Add(-1);
        GC.KeepAlive(this);
        return true;
    }

    internal IOrderedCursor OpenCursor(nint snapshot, BulkView bulk, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) =>
        WithBulk(OpenStoredCursor(snapshot, start, end), bulk.In(start, end));

    internal DetachedCursor OpenDetachedCursor(
        nint snapshot, BulkView bulk, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, bool isBulk) =>
        Own(new DetachedCursor(WithBulk(new(this, _db, snapshot, start, end, isBulk, _count), bulk.In(start, end)), Forget));

    internal void Forget(IDisposable child)
    {
        lock (_childrenGate)
        {
            _children.Remove(child);
        }
    }

    internal void ThrowIfUnusable()
    {
        if (Unusable() is { } problem)
        {
            throw problem;
        }
    }

    internal void ThrowOnRead(byte* error)
    {
        if (RocksDbError.Take(error) is { } text)
        {
            throw FailBy("A read from", text);
        }
    }

    internal IDisposable[] ListChildren()
    {
        lock (_childrenGate)
        {
            return [.. _children];
        }
    }

    private RocksDbCursor OpenStoredCursor(nint snapshot, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) =>
        Own(new RocksDbCursor(this, _db, snapshot, start, end, isBulk: false, _count));

    private T Own<T>(T child)
        where T : IDisposable
    {
        lock (_childrenGate)
        {
            _children.Add(child);
            return child;
        }
    }

    internal StorageFailedException Fail(string message)
    {
        var failure = new StorageFailedException(message);
        Interlocked.CompareExchange(ref _failure, failure, null);
        return failure;
    }

    internal Exception FailBy(string action, string error) => RocksDbError.IsDamage(error)
        ? FailAsDamaged($"The store in {Folder} is damaged: {error}")
        : Fail($"{action} the store in {Folder} failed: {error}");

    // A reader that ignores the exception cannot hide the damage: the next call of the owner fails too.
    private StorageCorruptException FailAsDamaged(string message)
    {
        var damage = new StorageCorruptException(message);
        DamagedStore.Mark(Folder, message);
        Interlocked.CompareExchange(ref _failure, damage, null);
        return damage;
    }

    private Exception? Unusable() =>
        Failure is StorageCorruptException damage ? new StorageCorruptException(damage.Message, damage)
        : Failure is { } failure ? new StorageFailedException(failure.Message, failure)
        : _disposed ? new ObjectDisposedException(nameof(RocksDbEngine))
        : null;
}
