using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Demo.Silos;

/// <summary>Receives events of the silos. Calls come from any thread.</summary>
internal interface ISiloEvents
{
    /// <summary>The other silos declared this one dead. It must start again.</summary>
    void Evicted(DemoSilo silo);

    /// <summary>The node of the silo stopped itself.</summary>
    void Failed(DemoSilo silo, Exception reason);
}

/// <summary>An Orleans cluster in one process: a silo for each node, with a wide-area network in their connections.</summary>
internal sealed class DemoSilos : IDisposable
{
    // Higher than the ids of all nodes.
    private const int FirstDatabase = 1_000;

    private readonly ImmutableSortedDictionary<NodeId, DemoSilo> _silos;
    private readonly CancellationTokenSource _ending = new();

    /// <summary>Prepares the silos; none runs yet.</summary>
    public DemoSilos(
        ClusterSeed seed, string? folder, Func<NodeRecord, NodeOptions> optionsOf, ISiloEvents events, ILoggerProvider log,
        Action<Exception> unhandled)
    {
        (Seed, OptionsOf, Events, Log) = (seed, optionsOf, events, log);
        Machines = new(folder);
        var network = new WanNetwork(WanTopology.Demo);
        var databases = new SortedDictionary<string, NodeId>(StringComparer.Ordinal);
        foreach (var region in seed.Nodes.Select(static node => node.Region).Distinct(StringComparer.Ordinal))
        {
            databases[region] = new(FirstDatabase + databases.Count);
            network.AddNode(new(databases[region], region, $"{region}-database"));
        }

        Links = new(network, unhandled);
        Membership = new(Links, seed.ClusterId, databases);
        _silos = seed.Nodes.ToImmutableSortedDictionary(static node => node.Id, node => new DemoSilo(node, this));
    }

    public ClusterSeed Seed { get; }

    /// <inheritdoc cref="DemoOptions.GatewayPort" />
    public int? GatewayPort { get; init; }

    public Func<NodeRecord, NodeOptions> OptionsOf { get; }

    public ISiloEvents Events { get; }

    public ILoggerProvider Log { get; }

    public EmbeddedMachines Machines { get; }

    public WanLinks Links { get; }

    public MembershipStore Membership { get; }

    /// <summary>Cancelled when no more silos may start.</summary>
    public CancellationToken Ending => _ending.Token;

    /// <summary>Returns the silo of a node.</summary>
    public DemoSilo this[NodeId node] => _silos[node];

    /// <summary>Starts all silos concurrently.</summary>
    public async Task StartAsync()
    {
        // Orleans would share a port with another demo.
        foreach (var node in GatewayPort is null ? [] : _silos.Keys)
        {
            HttpPort.Bind(System.Net.IPAddress.Loopback, GatewayPort!.Value + node.Value, "--gateway-port").Dispose();
        }

        await Membership.FoundAsync();
        await Task.WhenAll(_silos.Values.Select(static silo => silo.StartAsync()));
    }

    /// <summary>Cancels the starts in progress and prevents new ones.</summary>
    public Task EndStartsAsync() => _ending.CancelAsync();

    /// <summary>Stops all running silos gracefully.</summary>
    public Task StopAsync() => Task.WhenAll(_silos.Values.Select(static silo => silo.StopAsync()));

    /// <summary>Closes the connections that other silos opened to a node.</summary>
    public void AbortConnectionsTo(NodeId node)
    {
        foreach (var silo in _silos.Values)
        {
            silo.AbortConnectionTo(node);
        }
    }

    /// <summary>Returns the node whose silo listens on a port.</summary>
    public NodeId NodeOfPort(int port) => _silos.Values.First(silo => silo.Port.Number == port).Record.Id;

    public void Dispose()
    {
        Links.Dispose();
        foreach (var silo in _silos.Values)
        {
            silo.Metrics.Dispose();
            silo.Port.Dispose();
        }

        _ending.Dispose();
    }
}
