using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Protocol;
using OrleansGeo.Reports;

namespace OrleansGeo.Demo.Silos;

/// <summary>A node of the demo with its own Orleans silo, over crashes and restarts.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The host is disposed when the silo stops.")]
internal sealed class DemoSilo(NodeRecord record, DemoSilos silos)
{
    private const int MissedProbesMax = 15;
    private const int SlowRequestMs = 1_000;

    // In some runs Orleans did not stop. Once the node has stopped, nothing needs the silo, so it is abandoned after this time.
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _starting = new(1);

    // A start that finds no host must also find the end of the previous one.
    private readonly Lock _crashing = new();
    private IHost? _host;
    private LocalNode? _node;

    // Unlike the running node, this one is kept when it stops itself.
    private NodeHost? _started;
    private CancellationTokenSource _life = new();
    private WanConnection? _connection;
    private Task _ending = Task.CompletedTask;

    /// <summary>The node's labels.</summary>
    public NodeRecord Record => record;

    /// <summary>The port for other silos, on loopback.</summary>
    public ReservedPort Port { get; } = new();

    /// <summary>The metrics of the node, over crashes and restarts.</summary>
    public NodeMetrics Metrics { get; } = new(record.Name, record.Region, record.Zone, scope: new());

    /// <summary>The metrics page of the node's REST interface, which has a host of its own; null before that has started.</summary>
    public MetricsPageSource? MetricsPage { get; set; }

    /// <summary>The running node, or null.</summary>
    public NodeHost? Node => _node?.Running;

    /// <summary>The services of the running silo, or null.</summary>
    public IServiceProvider? Services => _host?.Services;

    /// <summary>True from a start to a crash or stop.</summary>
    public bool IsRunning => _host is not null;

    /// <summary>Starts the silo and its node with the data in its storage. Does nothing if it runs.</summary>
    public async Task StartAsync()
    {
        await _starting.WaitAsync();
        try
        {
            if (IsDown(out var ending))
            {
                // The port and the storage are free once the previous silo has stopped.
                await ending;
                await RunAsync();
            }
        }
        finally
        {
            _starting.Release();
        }
    }

    /// <summary>Waits until no start is in progress.</summary>
    public async Task WaitForStartAsync()
    {
        await _starting.WaitAsync();
        _starting.Release();
    }

    private bool IsDown(out Task ending)
    {
        lock (_crashing)
        {
            ending = _ending;
            return _host is null;
        }
    }

    private async Task RunAsync()
    {
        // Read the membership first. Without a majority of the databases the start would fail after the silo has begun to listen on its
        // port.
        var life = new CancellationTokenSource();
        var membership = silos.Membership.For(record.Id, life.Token);
        await membership.ReadAsync();
        _connection = new(silos.Links, record.Id, silos.NodeOfPort);
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = record.Name });
        builder.Logging.AddProvider(silos.Log);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.AddSingleton(membership);
        builder.UseOrleans(silo => Configure(silo, life.Token));
        var host = builder.Build();
        try
        {
            await SiloStart.RunAsync(host, silos.Ending);
        }
        catch
        {
            await life.CancelAsync();
            throw;
        }

        _node = host.Services.GetRequiredService<LocalNode>();
        (_started, _life, _host) = (_node.Running, life, host);
    }

    /// <summary>Crashes the silo. It sends nothing more, and writes that were not synced may be lost.</summary>
    public void Crash()
    {
        lock (_crashing)
        {
            if (Interlocked.Exchange(ref _host, null) is { } host)
            {
                _ending = CrashAsync(host, _life);
            }
        }
    }

    /// <summary>Closes the node's storage and stops the silo. It does not hand over its leases, because all silos stop together.</summary>
    public async Task StopAsync()
    {
        await _starting.WaitAsync();
        if (Interlocked.Exchange(ref _host, null) is { } host)
        {
            await (_node?.Running?.StopAsync() ?? Task.CompletedTask);
            _ending = EndAsync(host, _life);
        }

        await _ending;
    }

    /// <summary>Closes the connections to another silo.</summary>
    public void AbortConnectionTo(NodeId other) => _connection?.Abort(other);

    private async Task CrashAsync(IHost host, CancellationTokenSource life)
    {
        var lastTurn = _started?.KillAsync() ?? Task.CompletedTask;
        _connection!.Abort();
        silos.AbortConnectionsTo(record.Id);
        var declared = silos.Membership.DeclareDeadAsync(record.Name);

        // A turn that lost its storage would fail, and its failure would stop the next start of the node.
        await lastTurn;
        silos.Machines.CrashStorage(record.Id);
        await Task.WhenAll(EndAsync(host, life), declared);
    }

    private static async Task EndAsync(IHost host, CancellationTokenSource life)
    {
        // Orleans tries for minutes to record that the silo has stopped. After this cancellation the silo reaches the membership databases
        // despite network cuts.
        await life.CancelAsync();

        // A silo that stops waits up to three seconds until the others have received the change. Here the others stop too, or must detect
        // the failure themselves.
        host.Services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.UseLivenessGossip = false;
        await Task.WhenAny(EndAsync(host), Task.Delay(s_stopTimeout));
    }

    private static async Task EndAsync(IHost host)
    {
        try
        {
            await host.StopAsync(new CancellationToken(canceled: true));
        }
        catch (OperationCanceledException)
        {
            // The silo does not announce its end to the others.
        }

        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private void Configure(ISiloBuilder silo, CancellationToken ended)
    {
        silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (silos.Seed.ClusterId, "orleansgeo"));
        silo.Configure<SiloOptions>(options => options.SiloName = record.Name);
        silo.ConfigureEndpoints(IPAddress.Loopback, Port.Number, (silos.GatewayPort + record.Id.Value) ?? 0, listenOnAnyHostAddress: false);
        silo.Configure<SiloConnectionOptions>(connections =>
            connections.ConfigureSiloOutboundConnection(connection => connection.UseMiddleware(_connection!)));

        // No grain is placed by load here, and nine silos would exchange load statistics every second.
        silo.Configure<DeploymentLoadPublisherOptions>(static load => load.DeploymentLoadPublisherRefreshTime = TimeSpan.FromMinutes(5));
        silo.Services.AddSingleton<IMembershipTable>(
            services => new DemoMembershipTable(ActivatorUtilities.CreateInstance<MajorityMembershipTable>(services), ended));
        silo.Services.AddSingleton<IFatalErrorHandler>(new Eviction(this, silos, ended));
        silo.Services.AddSingleton<INodeFailure>(new Failure(this, silos));
        silo.AddOrleansGeo(new()
        {
            Node = silos.OptionsOf(record),
            Seed = silos.Seed,
            OpenStorage = () => silos.Machines.OpenStorage(record.Id),
            Time = silos.Machines.TimeOf(record.Id),
            SlowRequestMs = SlowRequestMs,
        });

        // All silos share one machine, which may be busy, so missed probes say little. A silo that crashed is declared dead immediately.
        silo.Configure<ClusterMembershipOptions>(static membership => membership.NumMissedProbesLimit = MissedProbesMax);

        // The metrics outlive the silo, so that a restart does not hide them.
        silo.Services.AddSingleton(Metrics);
        silo.Services.AddSingleton(new MetricsPageSource(() => MetricsPage?.Render()));
    }

    // By default Orleans ends the process when the other silos have declared this silo dead.
    private sealed class Eviction(DemoSilo silo, DemoSilos silos, CancellationToken ended) : IFatalErrorHandler
    {
        private int _reported;

        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
        {
            if (!ended.IsCancellationRequested && Interlocked.Exchange(ref _reported, 1) == 0)
            {
                silos.Events.Evicted(silo);
            }
        }
    }

    private sealed class Failure(DemoSilo silo, DemoSilos silos) : INodeFailure
    {
        public void NodeFailed(Exception reason) => silos.Events.Failed(silo, reason);
    }
}
