using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using OrleansGeo.Api.Observability;

namespace OrleansGeo.Demo;

/// <summary>The whole demo: the cluster, its ports and the load balancer.</summary>
internal sealed class DemoHost(DemoCluster cluster, Uri url, IPEndPoint sqlAddress, OtlpExport? export) : IAsyncDisposable
{
    private DemoLoadBalancer? _loadBalancer;

    /// <summary>The cluster.</summary>
    public DemoCluster Cluster => cluster;

    /// <summary>The address of the load balancer.</summary>
    public Uri Url => url;

    /// <summary>The address of the load balancer as text, without a slash at the end.</summary>
    public string UrlText => Url.GetLeftPart(UriPartial.Authority);

    /// <summary>The SQL port of the load balancer.</summary>
    public IPEndPoint SqlAddress => sqlAddress;

    /// <summary>The nodes as the load balancer sees them, nearest first.</summary>
    public ImmutableArray<Backend> Backends => _loadBalancer!.Backends;

    /// <summary>Starts the demo. When this returns, the ports are open and the nodes are getting ready.</summary>
    /// <exception cref="DemoRefusedException">A port is taken or the data cannot be used; nothing is left running.</exception>
    public static async Task<DemoHost> StartAsync(DemoOptions options, Action<string> log)
    {
        var listener = HttpPort.Bind(options.Bind, options.HttpPort);
        Socket? sqlListener = null;
        DemoHost? host = null;
        try
        {
            var sqlPorts = new SqlPorts(options);
            sqlListener = sqlPorts.Bind(0);
            var address = new IPEndPoint(options.Bind.Equals(IPAddress.Any) ? IPAddress.Loopback : options.Bind, options.HttpPort);
            host = new(
                new(options, sqlPorts, log), new($"http://{address}"), SqlPorts.AddressOf(sqlListener),
                OtlpExport.Start(options.OtlpEndpoint, $"demo-{options.HttpPort}"));
            await host.Cluster.StartAsync();
            host._loadBalancer = await DemoLoadBalancer.StartAsync(host.Cluster, options, listener, sqlListener);
            return host;
        }
        catch
        {
            listener.Dispose();
            sqlListener?.Dispose();
            if (host is not null)
            {
                await host.DisposeAsync();
            }

            throw;
        }
    }

    /// <summary>Waits until every node reports that no range lacks a leaseholder or replicas. Returns false on timeout.</summary>
    public async Task<bool> ReadyAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using var client = new HttpClient();
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < timeout)
        {
            using var answer = await client.GetAsync(new Uri(Url, "/v1/cluster/health"), cancellation);
            if (answer.IsSuccessStatusCode)
            {
                return true;
            }

            await Task.Delay(100, cancellation);
        }

        return false;
    }

    public async ValueTask DisposeAsync()
    {
        if (_loadBalancer is not null)
        {
            await _loadBalancer.DisposeAsync();
        }

        // The metrics of nodes end with the nodes, so export the rest first.
        export?.Dispose();
        await Cluster.DisposeAsync();
    }
}
