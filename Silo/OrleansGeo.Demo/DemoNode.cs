using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using OrleansGeo.Api;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Observability;
using OrleansGeo.Api.Watching;
using OrleansGeo.Demo.Silos;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Reports;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo;

/// <summary>A node of the demo with its ports for REST and SQL.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A SemaphoreSlim whose wait handle is not used holds no resources.")]
internal sealed class DemoNode(DemoSilo silo, IPAddress bind, int port, SqlPorts sqlPorts)
{
    private readonly SemaphoreSlim _starting = new(1);
    private Socket? _listener;
    private Socket? _sqlListener;

    /// <summary>The silo of the node.</summary>
    public DemoSilo Silo => silo;

    /// <summary>The name, id and location of the node.</summary>
    public NodeRecord Record => silo.Record;

    /// <summary>The store of the node, over crashes and restarts.</summary>
    public IGeoStore Store { get; } = new RestartableNodeStore(silo.Record.Name, () => silo.Node?.Store);

    /// <summary>The address of the node's REST interface.</summary>
    public Uri Address { get; } = new($"http://{new IPEndPoint(bind.Equals(IPAddress.Any) ? IPAddress.Loopback : bind, port)}");

    /// <summary>The address of the node's SQL port; null before it is bound.</summary>
    public IPEndPoint? SqlAddress { get; private set; }

    /// <summary>The REST interface while the node runs; otherwise null.</summary>
    public HttpPort? Http { get; private set; }

    /// <summary>True while the port accepts connections.</summary>
    public bool IsUp => Http is not null;

    /// <summary>True when a fault stopped the node and it was not restarted.</summary>
    public bool IsCrashed { get; set; }

    /// <summary>Binds the ports. All ports are bound first, so that nothing starts if one is taken.</summary>
    public void Bind()
    {
        _listener ??= HttpPort.Bind(bind, port);
        _sqlListener ??= sqlPorts.Bind(Record.Id.Value);
        SqlAddress = SqlPorts.AddressOf(_sqlListener);
    }

    /// <summary>Starts the silo and the REST interface unless they run.</summary>
    public async Task StartAsync(DemoCluster cluster)
    {
        await _starting.WaitAsync();
        try
        {
            await silo.StartAsync();
            if (!IsUp)
            {
                await ListenAsync(cluster);
            }
        }
        finally
        {
            _starting.Release();
        }
    }

    /// <summary>Starts the REST interface.</summary>
    public async Task ListenAsync(DemoCluster cluster)
    {
        Bind();
        var (listener, sqlListener) = (_listener!, _sqlListener);
        (_listener, _sqlListener) = (null, null);
        Http = await HttpPort.StartAsync(
            listener,
            services =>
            {
                services.AddSingleton(Store);
                services.AddSingleton(new MeterScope(silo.Metrics.Scope!));
                services.AddGeoApi();
                services.AddSingleton<ClusterSource>(cluster.Console);
                services.AddSingleton<IDemo>(cluster.Console);
                services.AddSingleton(cluster.Watch);
                services.AddGeoConsole();
            },
            app =>
            {
                silo.MetricsPage = app.Services.GetRequiredService<MetricsPageSource>();
                app.MapGeoApi();
                app.MapGeoConsole();
                app.MapGet("/v1/demo/pulse", () => Results.Json(cluster.Console.ReadPulse())).ExcludeFromDescription()
                    .Needs(EndpointRight.Observe);
                cluster.Faults.Map(app.MapGroup("").Needs(EndpointRight.AdminAll));
            },
            sqlListener);
    }

    /// <summary>Closes the port and resets its connections, except the spared one.</summary>
    public void Silence(string? spared = null)
    {
        var http = Http;
        Http = null;
        http?.Die(spared);
    }

    /// <summary>Stops the REST interface and releases the port.</summary>
    public async Task CloseAsync()
    {
        var http = Http;
        Http = null;
        _listener?.Dispose();
        _sqlListener?.Dispose();
        if (http is not null)
        {
            await http.DisposeAsync();
        }
    }
}
