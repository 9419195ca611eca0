using OrleansGeo.Primitives;

namespace OrleansGeo.Storage;

/// <summary>
/// The ordered key-value store of a node. Keys are compared as unsigned bytes. Only one thread may call it at a time, except that a sync,
/// a <see cref="DetachedCursor"/> and an <see cref="ISortedRunWriter"/> may run in parallel with reads and writes.
/// <para>
/// A write is atomic and immediately visible to all later reads. It is durable only when a <see cref="SyncAsync"/> that began after it has
/// completed. After a crash the store contains every batch up to some point in the order of writing, no part of a later batch, and at least
/// everything that was synced.
/// </para>
/// <para>
/// After a failed write or sync the engine stays failed: every later call throws <see cref="StorageFailedException"/>. Nothing is retried,
/// because after a failed fsync the kernel may drop the pages and report success for the next one (Rebello et al., ATC 2020).
/// An engine with files also stays failed after it has found damage, and throws <see cref="StorageCorruptException"/>.
/// </para>
/// </summary>
public interface IStorageEngine : IOrderedReader, IDisposable
{
    /// <summary>Applies the operations of a batch in order. The caller may clear and reuse the batch afterwards.</summary>
    void Write(WriteBatch batch);

    /// <summary>Completes when all writes made before this call are durable. Calls made during a sync share the next one.</summary>
    ValueTask SyncAsync();

    /// <summary>
    /// Opens a view of the keys from start up to, not including, end, as they are now. Later writes do not change it. Reads outside the
    /// bounds are undefined. Dispose it soon, because it prevents old data from being freed.
    /// </summary>
    IStorageSnapshot OpenSnapshot(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end);

    /// <summary>Opens a cursor for another thread. A bulk cursor reads ahead, and does not push other data out of a cache.</summary>
    DetachedCursor OpenDetachedCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, bool isBulk) => new(OpenCursor(start, end));

    /// <summary>Begins a run with the new content of the keys from start up to, not including, end. It may be of any size.</summary>
    ISortedRunWriter CreateRun(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end);

    /// <summary>
    /// True if a batch with the run can be written now without a long wait. Otherwise the engine prepares for it in the background; call
    /// it again soon. It affects only speed.
    /// </summary>
    bool PrepareFor(SortedRun run);

    /// <summary>
    /// Stores a part of the <see cref="WriteBatch.PutInBulk">bulk puts</see> that the engine has in memory, of loads that have paused. Call
    /// it about twice a second. It affects only speed and memory.
    /// </summary>
    void StoreIdleLoads()
    {
    }

    /// <summary>Estimates the bytes of the pairs in a span, including memory. Cheap, and wrong by up to some tens of percent.</summary>
    long EstimateBytes(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end);

    /// <summary>
    /// Measures the disk space that the store can still use; null if there is no limit. Call it regularly: an engine with a reserve
    /// releases it here when the disk fills up.
    /// </summary>
    StorageSpace? MeasureSpace();

    /// <summary>
    /// Frees the disk space of deleted data in the background, even if little is written. Call it every few seconds while the disk is
    /// nearly full, and only then, because it slows down writes.
    /// </summary>
    void ReclaimSpace();

    /// <summary>
    /// Removes from all files of the store what was deleted or replaced before the call. It rewrites them in the background. Each step
    /// returns what it waits for; take the next one a little later. Run one purge at a time.
    /// </summary>
    IEnumerable<string> Purge() => [];

    /// <summary>
    /// True while the engine's background work lags far behind the writes. Bulk writers should pause then, or soon every write has to wait.
    /// </summary>
    bool IsBehind { get; }

    /// <summary>Lists the parts in which the store keeps its data now.</summary>
    IReadOnlyList<StoragePart> ListParts() => [];

    /// <summary>
    /// Reads a part on another thread, and throws <see cref="StorageCorruptException"/> if it does not match its checksums. Call it for one
    /// part at a time. False if the part was not read, for example because the store has replaced it.
    /// </summary>
    Task<bool> VerifyAsync(StoragePart part) => Task.FromResult(false);

    /// <summary>The reason why the engine failed, or null while it works.</summary>
    Exception? Failure { get; }
}

/// <summary>The space on the disk of an <see cref="IStorageEngine"/>. Other programs may use the same disk.</summary>
/// <param name="FreeBytes">The bytes that can still be written.</param>
/// <param name="TotalBytes">The size of the disk.</param>
public readonly record struct StorageSpace(long FreeBytes, long TotalBytes);

/// <summary>A part of an <see cref="IStorageEngine"/> that can be verified by itself, such as a file.</summary>
/// <param name="Name">Its name in the store.</param>
/// <param name="Bytes">Its size.</param>
public readonly record struct StoragePart(string Name, long Bytes);

/// <summary>A view of an <see cref="IStorageEngine"/> at one moment.</summary>
public interface IStorageSnapshot : IOrderedReader, IDisposable
{
    /// <summary>Frees the memory that the view holds for a span. Later reads of that span are undefined.</summary>
    void Release(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
    }

    /// <summary>Opens a bulk cursor for another thread. It stays valid after the view is disposed.</summary>
    DetachedCursor OpenDetachedCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => new(OpenCursor(start, end));
}

/// <summary>The engine can no longer guarantee durability. The node that owns it must stop.</summary>
public sealed class StorageFailedException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>A run cannot be written, because the disk is full. The engine has not failed.</summary>
public sealed class DiskFullException(string message) : IOException(message);

/// <summary>Stored bytes do not match their checksum.</summary>
public sealed class StorageCorruptException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The store cannot be opened. The message is one sentence that tells the operator what to do.</summary>
public sealed class StorageUnavailableException(string message, Exception? inner = null) : Exception(message, inner);
