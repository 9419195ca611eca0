using System.Collections.Concurrent;
using System.Security.Cryptography;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Hosting;

/// <summary>
/// The disks and clocks of the nodes in one process. Disks are in memory, or RocksDB stores below a folder. Thread-safe.
/// </summary>
/// <param name="folder">The folder of the stores; null for memory.</param>
/// <param name="rocksDb">Settings of RocksDB; null for the defaults.</param>
internal sealed class EmbeddedMachines(string? folder, RocksDbOptions? rocksDb = null)
{
    private readonly ConcurrentDictionary<NodeId, MovableClock> _clocks = [];
    private readonly ConcurrentDictionary<NodeId, MemoryDisk> _disks = [];
    private readonly Dictionary<NodeId, IStorageEngine> _open = [];
    private readonly Prng _prng = new(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
    private readonly Lock _lock = new();

    public TimeProvider TimeOf(NodeId node) => ClockOf(node);

    public void JumpClock(NodeId node, TimeSpan by) => ClockOf(node).Jump(by);

    /// <summary>Opens the existing storage of a node.</summary>
    public IStorageEngine OpenStorage(NodeId node)
    {
        lock (_lock)
        {
            return _open[node] = folder is null
                ? DiskOf(node).Open(TimeProvider.System)
                : NodeStorage.Open(Path.Combine(folder, node.ToString()), rocksDb ?? new());
        }
    }

    /// <summary>Simulates a crash of a node's process: writes that were not synced may be lost.</summary>
    public void CrashStorage(NodeId node)
    {
        lock (_lock)
        {
            if (folder is null)
            {
                DiskOf(node).Crash(_prng);
            }
            else if (_open.Remove(node, out var engine))
            {
                engine.Dispose();
            }
        }
    }

    /// <summary>Deletes the data of a node that is not running.</summary>
    public void WipeStorage(NodeId node)
    {
        lock (_lock)
        {
            if (folder is null)
            {
                DiskOf(node).Wipe();
            }
            else
            {
                Directory.Delete(Path.Combine(folder, node.ToString()), true);
            }
        }
    }

    public ulong NextSeed()
    {
        lock (_lock)
        {
            return _prng.NextUInt64();
        }
    }

    private MovableClock ClockOf(NodeId node) => _clocks.GetOrAdd(node, static _ => new());

    private MemoryDisk DiskOf(NodeId node) => _disks.GetOrAdd(node, static _ => new());

    // Tests can set the wall clock wrong. Elapsed time and timers are those of the machine.
    private sealed class MovableClock : TimeProvider
    {
        private readonly TimeProvider _boot = BootTimeProvider.Instance;
        private long _offsetTicks;

        public override long TimestampFrequency => _boot.TimestampFrequency;

        public override long GetTimestamp() => _boot.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => _boot.GetUtcNow().AddTicks(Interlocked.Read(ref _offsetTicks));

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _boot.CreateTimer(callback, state, dueTime, period);

        public void Jump(TimeSpan by) => Interlocked.Add(ref _offsetTicks, by.Ticks);
    }
}
