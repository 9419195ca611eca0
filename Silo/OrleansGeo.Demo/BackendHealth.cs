using OrleansGeo.Api.Observability;
using OrleansGeo.Hosting;

namespace OrleansGeo.Demo;

/// <summary>A node as the load balancer sees it.</summary>
internal sealed class Backend(DemoNode node, double rttMs) : IDisposable
{
    private CancellationTokenSource _lost = new();
    private volatile bool _ready;
    private int _changes;

    /// <summary>The node.</summary>
    public DemoNode Node { get; } = node;

    /// <summary>The round-trip time between the load balancer and the node, in milliseconds.</summary>
    public double RttMs { get; } = rttMs;

    /// <summary>
    /// True while the port accepts connections and the node's last report was that it reaches a leaseholder of every range.
    /// </summary>
    public bool IsReady => _ready && Node.IsUp;

    /// <summary>Cancelled when the node stops answering, so that requests that another node can handle do not wait for it.</summary>
    public CancellationToken Lost => Volatile.Read(ref _lost).Token;

    /// <summary>The number of health checks whose result differed from the one before.</summary>
    public int Changes => Volatile.Read(ref _changes);

    /// <summary>Records the result of a health check.</summary>
    public void Record(bool answers, bool ready)
    {
        if (ready != _ready || answers == Lost.IsCancellationRequested)
        {
            Interlocked.Increment(ref _changes);
        }

        _ready = ready;
        if (!answers)
        {
            Volatile.Read(ref _lost).Cancel();
        }
        else if (Lost.IsCancellationRequested)
        {
            // Requests may still hold a token of the old source. It has no timer, so it needs no disposal.
            Volatile.Write(ref _lost, new());
        }
    }

    public void Dispose() => _lost.Dispose();
}

/// <summary>Checks the readiness of every node periodically and ranks the nodes: ready nodes first, then by distance.</summary>
internal sealed class BackendHealth : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    // A node waits for missing leaseholders until this deadline. Its answer "not ready" must arrive before it counts as silent.
    private static readonly RequestOptions s_readiness = new(s_timeout / 2);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <summary>Starts the checks.</summary>
    public BackendHealth(DemoCluster cluster, string region)
    {
        Backends = [.. cluster.Nodes.Select(node => new Backend(node, RttMs(region, node))).OrderBy(backend => backend.RttMs).ThenBy(Id)];
        _running = RunAsync();
    }

    /// <summary>The time between two checks of a node.</summary>
    public static TimeSpan Interval => TimeSpan.FromMilliseconds(500);

    /// <summary>All nodes, nearest first.</summary>
    public ImmutableArray<Backend> Backends { get; }

    /// <summary>Returns the nodes whose port is open, in the order in which a request tries them.</summary>
    public IEnumerable<Backend> Ranked() => Backends.Where(backend => backend.Node.IsUp).OrderBy(backend => backend.IsReady ? 0 : 1);

    /// <summary>Returns ready if any node is ready.</summary>
    public async Task<Readiness> CheckAnyNodeAsync()
    {
        var answers = await Task.WhenAll(
            Backends.Where(static backend => backend.Node.IsUp).Select(static backend => CheckAsync(backend, HealthChecks.CheckNodeAsync)));
        return Array.Find(answers, static answer => answer.Ready) ?? answers.FirstOrDefault() ?? new(false, ["every node is down"]);
    }

    /// <summary>Returns the health of the cluster as seen by all nodes that were not crashed by a fault.</summary>
    public async Task<Readiness> CheckClusterAsync()
    {
        var asked = Backends.Where(backend => !backend.Node.IsCrashed).OrderBy(Id).ToArray();
        var answers = await Task.WhenAll(asked.Select(static backend => CheckAsync(backend, HealthChecks.CheckClusterAsync)));
        ImmutableArray<string> reasons =
        [
            .. asked.Zip(answers).SelectMany(pair => pair.Second.Reasons.Select(reason => $"{pair.First.Node.Record.Name}: {reason}")),
        ];
        return new(asked.Length > 0 && answers.All(answer => answer.Ready), asked.Length > 0 ? reasons : ["every node is down"]);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
        foreach (var backend in Backends)
        {
            backend.Dispose();
        }
    }

    private static int Id(Backend backend) => backend.Node.Record.Id.Value;

    private static double RttMs(string region, DemoNode node)
    {
        var topology = WanTopology.Demo;
        return node.Record.Region == region
            ? topology.ZoneRttMs
            : topology.LinkBetween(region, node.Record.Region)?.RttMs ?? topology.RegionRttMs;
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval);
        try
        {
            do
            {
                await Task.WhenAll(Backends.Select(AskAsync));
            }
            while (await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }

    private static async Task<Readiness> CheckAsync(
        Backend backend, Func<IGeoStore, RequestOptions, CancellationToken, Task<Readiness>> check)
    {
        try
        {
            return await check(backend.Node.Store, s_readiness, CancellationToken.None).WaitAsync(s_timeout);
        }
        catch (TimeoutException)
        {
            return new(false, ["the node does not answer"]);
        }
    }

    // Nodes that reach the leaseholders of all ranges are preferred, but not required.
    private async Task AskAsync(Backend backend)
    {
        if (!backend.Node.IsUp)
        {
            backend.Record(answers: false, ready: false);
            return;
        }

        try
        {
            var result = await backend.Node.Store.GetReadinessAsync(s_readiness, CancellationToken.None).WaitAsync(s_timeout, _stop.Token);
            backend.Record(answers: true, result.IsOk && result.Value.Ready);
        }
        catch (TimeoutException)
        {
            backend.Record(answers: false, ready: false);
        }
    }
}
