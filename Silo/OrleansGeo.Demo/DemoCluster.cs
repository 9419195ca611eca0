using OrleansGeo.Api.Watching;
using OrleansGeo.Clustering;
using OrleansGeo.Demo.Silos;
using OrleansGeo.Demo.Watching;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo;

/// <summary>
/// Runs nine silos in three regions with a simulated wide-area network between them, a REST port for each, and fault injection.
/// </summary>
internal sealed class DemoCluster : ISiloEvents, IAsyncDisposable
{
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(500);

    private readonly DemoOptions _options;
    private readonly DemoBackups _backups;
    private readonly Action<string> _log;
    private readonly DemoSilos _silos;
    private readonly DemoData? _data;
    private readonly SemaphoreSlim _changeLock = new(1);
    private volatile bool _stopped;

    /// <summary>Prepares a demo; nothing runs yet. The callback shows the user a message about a node.</summary>
    /// <exception cref="DemoRefusedException">The data directory cannot be used.</exception>
    public DemoCluster(DemoOptions options, SqlPorts sqlPorts, Action<string> log)
    {
        _options = options;
        _log = log;
        ImmutableArray<NodeRecord> records = [.. WanTopology.Demo.Nodes.Select(RecordOf)];
        var folder = options.Data is null ? null : Path.GetFullPath(options.Data);
        _data = folder is null ? null : new(folder);
        var identity = _data?.Open(records) ?? DemoIdentity.New();
        _backups = new(options.Backups);
        _backups.Create(records.Select(static node => node.Region));
        _silos = new(new(identity.ClusterId, identity.TokenSecret, records), folder, OptionsOf, this, new SiloLog(log), Unhandled)
        {
            GatewayPort = options.GatewayPort,
        };
        Nodes = [.. records.Select(node => new DemoNode(_silos[node.Id], options.Bind, options.HttpPort + node.Id.Value, sqlPorts))];
        Faults = new(this);
        Console = new(this);
        Watch = new(Console, TimeProvider.System);
    }

    private NodeOptions OptionsOf(NodeRecord node)
    {
        var own = new NodeOptions
        {
            Name = node.Name,
            Region = node.Region,
            Zone = node.Zone,
            SnapshotChunkBytes = GeoNodeOptions.SnapshotChunkBytes,
            TimeUntilDeadMicros = (long)_options.TimeUntilDead.TotalMicroseconds,
            BackupLocations = _backups.LocationsOf(node),
        };
        return _options.KeepVersions is { } kept ? own with { VersionRetentionMs = (long)kept.TotalMilliseconds } : own;
    }

    /// <summary>The nodes, by id.</summary>
    public ImmutableArray<DemoNode> Nodes { get; }

    /// <summary>Injects faults into the cluster.</summary>
    public FaultInjector Faults { get; }

    /// <summary>The data of the console.</summary>
    public DemoConsole Console { get; }

    /// <summary>The state that the console shows, the same on every node.</summary>
    public ClusterWatch Watch { get; }

    /// <summary>The names of the regions, in the order of the nodes.</summary>
    public ImmutableArray<string> Regions => [.. Nodes.Select(node => node.Record.Region).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns a node by name, or null.</summary>
    public DemoNode? Find(string name) => Nodes.FirstOrDefault(node => node.Record.Name == name);

    /// <summary>Binds all ports, then starts every node and its REST interface.</summary>
    public async Task StartAsync()
    {
        foreach (var node in Nodes)
        {
            node.Bind();
        }

        try
        {
            await _silos.StartAsync();
        }
        catch (Exception failure) when (EmbeddedData.IsRefusal(failure.GetBaseException()))
        {
            throw new DemoRefusedException(failure.GetBaseException().Message);
        }

        _data?.Completed();
        await Task.WhenAll(Nodes.Select(node => node.ListenAsync(this)));
    }

    /// <summary>Crashes nodes. Nodes that are down stay down. The spared connection is kept open to send the reply.</summary>
    public Task CrashAsync(IReadOnlyList<DemoNode> nodes, string? spared = null) => OneAtATimeAsync(() =>
    {
        // Close all ports first, so that the nodes of a zone fail together.
        foreach (var node in nodes)
        {
            node.IsCrashed = true;
            node.Silence(spared);
        }

        foreach (var node in nodes)
        {
            node.Silo.Crash();
        }

        return Task.CompletedTask;
    });

    /// <summary>
    /// Starts nodes that are down, with the data in their storage. A node that is cut off starts as soon as the network is repaired.
    /// </summary>
    public Task RestartAsync(IReadOnlyList<DemoNode> nodes) => OneAtATimeAsync(() => Task.WhenAll(nodes.Select(async node =>
    {
        node.IsCrashed = false;
        try
        {
            await node.StartAsync(this);
        }
        catch (MembershipUnavailableException)
        {
            _ = StartUntilRunningAsync(node);
        }
    })));

    /// <summary>Changes the network.</summary>
    public void ChangeNetwork(Action<WanNetwork> change) => _silos.Links.Change(change);

    /// <summary>Changes a node's wall clock.</summary>
    public void JumpClock(DemoNode node, TimeSpan by) => _silos.Machines.JumpClock(node.Record.Id, by);

    /// <summary>Stops everything.</summary>
    public async ValueTask DisposeAsync()
    {
        // Repair the network first: a silo that is cut off or waits for others would delay the end.
        _stopped = true;
        Console.Dispose();
        Faults.Wake();
        ChangeNetwork(static network => network.HealAll());
        await _silos.EndStartsAsync();
        await _changeLock.WaitAsync();
        _changeLock.Release();
        foreach (var node in Nodes)
        {
            node.Silence();
        }

        await _silos.StopAsync();
        await Task.WhenAll(Nodes.Select(node => node.CloseAsync()));
        Watch.Dispose();
        _silos.Dispose();
        _backups.Dispose();
        _changeLock.Dispose();
    }

    // The node's own scheduler makes this call. The crash is no work of the node, so it runs on another thread.
    void ISiloEvents.Failed(DemoSilo silo, Exception reason)
    {
        _log($"{silo.Record.Name} stopped itself: {reason.Message}");
        ThreadPool.QueueUserWorkItem(_ => _ = CrashAsync([NodeOf(silo)]));
    }

    void ISiloEvents.Evicted(DemoSilo silo) => ThreadPool.QueueUserWorkItem(_ => _ = ReviveAsync(NodeOf(silo)));

    // Starts a silo repeatedly until it runs, as the supervisor of a process does. It cannot start while its region is cut off. A silo can
    // be declared dead while it starts.
    private async Task ReviveAsync(DemoNode node)
    {
        await node.Silo.WaitForStartAsync();
        if (node.IsCrashed || !node.Silo.IsRunning)
        {
            return;
        }

        _log($"{node.Record.Name} was declared dead by the other silos and restarts.");
        node.Silence();
        node.Silo.Crash();
        await StartUntilRunningAsync(node);
    }

    private async Task StartUntilRunningAsync(DemoNode node)
    {
        while (!node.IsCrashed && !_stopped)
        {
            try
            {
                await node.StartAsync(this);
                break;
            }
            catch (Exception) when (!_stopped)
            {
                await Task.Delay(s_retryDelay);
            }
        }

        if (node.IsCrashed)
        {
            node.Silence();
            node.Silo.Crash();
        }
    }

    private DemoNode NodeOf(DemoSilo silo) => Nodes.First(node => node.Silo == silo);

    // Changes of the cluster must not overlap.
    private async Task OneAtATimeAsync(Func<Task> change)
    {
        await _changeLock.WaitAsync();
        try
        {
            if (!_stopped)
            {
                await change();
            }
        }
        finally
        {
            _changeLock.Release();
        }
    }

    private NodeRecord RecordOf(WanNode node) =>
        new(node.Id, node.Id.ToString(), node.Region, node.Zone,
            $"http://{new System.Net.IPEndPoint(_options.Bind, _options.HttpPort + node.Id.Value)}");

    private void Unhandled(Exception bug) => _log($"unhandled exception, which is a bug: {bug}");
}
