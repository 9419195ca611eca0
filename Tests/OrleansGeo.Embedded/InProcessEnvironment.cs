using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Embedded;

/// <summary>Runs nodes in real time on the thread pool, with storage in memory or in RocksDB.</summary>
internal sealed class InProcessEnvironment : IClusterEnvironment, IDisposable
{
    private readonly EmbeddedMachines _machines;
    private readonly Action<Exception> _unhandled;
    private readonly PreciseTimers? _timers;

    /// <summary>Creates an environment with a network model.</summary>
    /// <param name="wan">Delays, losses and cuts between nodes.</param>
    /// <param name="folder">The folder with a data folder for each node; null for storage in memory.</param>
    /// <param name="unhandled">Receives exceptions that node code does not catch. Each is a bug.</param>
    /// <param name="delays">False for a network without delays and losses, for benchmarks and fast tests.</param>
    public InProcessEnvironment(WanNetwork wan, string? folder, Action<Exception> unhandled, bool delays = true)
        : this(wan, folder, unhandled, delays, null)
    {
    }

    /// <summary>As above, with RocksDB settings. A separate overload, so that other callers need no reference to the storage.</summary>
    public InProcessEnvironment(WanNetwork wan, string? folder, Action<Exception> unhandled, bool delays, RocksDbOptions? rocksDb)
    {
        _machines = new(folder, rocksDb);
        _unhandled = unhandled;
        _timers = delays ? new PreciseTimers(BootTimeProvider.Instance, unhandled) : null;
        Network = new(wan, _timers, new(_machines.NextSeed()));
    }

    public EmbeddedNetwork Network { get; }

    public void AddNode(NodeRecord node) => Network.AddNode(new(node.Id, node.Region, node.Zone));

    public NodeScheduler CreateScheduler(NodeId node) => new SerialTaskScheduler(_unhandled);

    public NodeScheduler CreateGatewayScheduler(NodeScheduler ofNode) => ((SerialTaskScheduler)ofNode).CreatePartner();

    public Task HaltAsync(NodeScheduler scheduler)
    {
        var halted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Post(
            _ =>
            {
                scheduler.Stop();
                halted.SetResult();
            },
            null);
        return halted.Task;
    }

    public TimeProvider TimeOf(NodeId node) => _machines.TimeOf(node);

    public void JumpClock(NodeId node, TimeSpan by) => _machines.JumpClock(node, by);

    public IStorageEngine OpenStorage(NodeId node) => _machines.OpenStorage(node);

    public void CrashStorage(NodeId node) => _machines.CrashStorage(node);

    public void WipeStorage(NodeId node) => _machines.WipeStorage(node);

    public ITransport Connect(NodeId node, IEnvelopeReceiver receiver, NodeScheduler scheduler) =>
        Network.Connect(node, receiver, scheduler);

    public void Disconnect(NodeId node) => Network.Disconnect(node);

    public ulong NextSeed() => _machines.NextSeed();

    public void Dispose() => _timers?.Dispose();
}
