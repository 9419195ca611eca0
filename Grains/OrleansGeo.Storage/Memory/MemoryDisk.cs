using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.Memory;

/// <summary>
/// The disk under a <see cref="MemoryEngine"/>. It outlives the node: a crash closes the engine and loses unsynced data, and the next
/// engine opened on the disk sees the rest. It can also simulate the faults of real disks, which may be set from any thread.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The caller of Open disposes the engine; the disk only refuses a second one.")]
public sealed class MemoryDisk
{
    /// <summary>The overhead counted for each pair, about two array headers. It also gives an empty pair a size.</summary>
    public const int PairOverheadBytes = 16;

    private readonly HashSet<byte[]> _corrupt = new(ReferenceEqualityComparer.Instance);
    private MemoryEngine? _open;
    private bool _stallSyncs;

    /// <summary>The duration of a sync; read once per sync. With zero, the default, it completes before SyncAsync returns.</summary>
    public Func<TimeSpan> SyncLatency { get; set; } = static () => TimeSpan.Zero;

    /// <summary>Makes the next sync fail, once. The data that it should have made durable may or may not survive a crash.</summary>
    public bool FailNextSync { get; set; }

    /// <inheritdoc cref="IStorageEngine.IsBehind"/>
    public bool IsBehind { get; set; }

    /// <summary>While true, no sync completes. Syncs that are due complete when it is set to false.</summary>
    public bool StallSyncs
    {
        get => Volatile.Read(ref _stallSyncs);
        set
        {
            MemoryEngine? open;
            lock (Gate)
            {
                _stallSyncs = value;
                open = _open;
            }

            if (!value)
            {
                open?.ResumeSyncs();
            }
        }
    }

    /// <summary>
    /// The capacity of the disk. A write beyond it fails as on a full disk. All operations of a batch count, deletes too.
    /// </summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>The size of the pairs in the store and in runs, with <see cref="PairOverheadBytes"/> for each.</summary>
    public long UsedBytes
    {
        get
        {
            lock (Gate)
            {
                return Tree.Bytes + RunBytes;
            }
        }
    }

    /// <summary>The size of the runs that are not in the store.</summary>
    public long RunBytes
    {
        get
        {
            lock (Gate)
            {
                return Runs.Count == 0 ? 0 : Runs.Sum(static run => run.Bytes);
            }
        }
    }

    /// <summary>The number of batches that a crash could lose now.</summary>
    public int UnsyncedBatches
    {
        get
        {
            lock (Gate)
            {
                return Undo.Pending;
            }
        }
    }

    internal Lock Gate { get; } = new();

    internal List<MemoryRunWriter> Runs { get; } = [];

    internal OrderedTree Tree { get; private set; } = new();

    internal UndoLog Undo { get; private set; } = new();

    /// <summary>
    /// Opens the only engine that may use the disk. Throws <see cref="StorageUnavailableException"/> while another one is open. The time
    /// provider determines when syncs complete.
    /// </summary>
    public MemoryEngine Open(TimeProvider time)
    {
        lock (Gate)
        {
            if (_open is not null)
            {
                throw new StorageUnavailableException("The memory disk is in use by another engine: dispose that engine first.");
            }

            Runs.Clear();
            return _open = new(this, Tree, time);
        }
    }

    /// <summary>
    /// Crashes the node: closes the open engine, and keeps only a random number of the batches after the last completed sync, oldest first.
    /// Returns the number of lost batches.
    /// </summary>
    public int Crash(Prng prng)
    {
        lock (Gate)
        {
            var pending = Undo.Pending;
            var keep = prng.Below(pending + 1);
            Detach(new StorageFailedException("The node crashed."));
            Undo.RollBack(Tree, keep);
            Undo.Forget(Undo.LastBatch);
            return pending - keep;
        }
    }

    /// <summary>Loses all data of the disk, and crashes the node if it runs.</summary>
    public void Wipe()
    {
        lock (Gate)
        {
            Detach(new StorageFailedException("The disk was lost."));
            Tree = new();
            Undo = new();
            _corrupt.Clear();
            Runs.Clear();
        }
    }

    /// <summary>
    /// Flips one random bit in a stored value; larger pairs are more likely. Reading the pair then throws
    /// <see cref="StorageCorruptException"/>, like a failed checksum of a block. Returns the key; null if the disk is empty.
    /// </summary>
    public byte[]? FlipBit(Prng prng)
    {
        lock (Gate)
        {
            if (Tree.Bytes == 0)
            {
                return null;
            }

            var pair = OrderedTree.PairAt(Tree.Capture(out _), prng.Below(Tree.Bytes));
            // Copy even an empty value, so that no other pair shares the array that is marked as corrupt.
            var flipped = GC.AllocateUninitializedArray<byte>(pair.Before!.Length);
            pair.Before.CopyTo(flipped, 0);
            if (flipped.Length != 0)
            {
                flipped[prng.Below(flipped.Length)] ^= (byte)(1 << prng.Below(8));
            }

            Tree.Put(pair.Key, flipped, out _);
            _corrupt.Add(flipped);
            return pair.Key.ToArray();
        }
    }

    internal void Closed(MemoryEngine engine)
    {
        lock (Gate)
        {
            if (ReferenceEquals(_open, engine))
            {
                _open = null;
            }
        }
    }

    internal void ThrowIfCorrupt(ReadOnlySpan<byte> key, byte[] value)
    {
        if (_corrupt.Count == 0)
        {
            return;
        }

        lock (Gate)
        {
            if (_corrupt.Contains(value))
            {
                throw new StorageCorruptException($"The checksum of the pair at {Convert.ToHexStringLower(key)} does not match.");
            }
        }
    }

    // The old engine and its cursors keep the old tree, which no longer changes.
    private void Detach(StorageFailedException reason)
    {
        _open?.Fail(reason);
        _open = null;
        Tree = Tree.Fork();
    }
}
