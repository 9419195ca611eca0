using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Ranges;

namespace OrleansGeo.Grains;

/// <summary>
/// Starts the node once its silo is active. When the host begins to stop, the node drains before any service of the host stops. It hands
/// over its leases while all nodes can still be reached and requests are still answered. The node stops before any part of the silo does.
/// If the node fails, the silo stops.
/// </summary>
internal sealed partial class NodeLifecycle(
    GeoNodeOptions options, LocalNode node, NodeMetrics metrics, IPeerCarrier carrier, ClusterJoinClient members, ILocalSiloDetails silo,
    INodeFailure failure, DamagedData damaged, ILogger<NodeLifecycle> log, ILoggerFactory loggers)
    : ILifecycleParticipant<ISiloLifecycle>, IHostedLifecycleService, INodeEvents
{
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_lastResponsesTimeout = TimeSpan.FromSeconds(5);

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(NodeLifecycle), ServiceLifecycleStage.Active + 1, StartAsync, StopAsync);

    void INodeEvents.NodeFailed(Node failed, Exception reason)
    {
        if (reason is NodeExcludedException)
        {
            LogExcluded(reason.Message);
        }
        else
        {
            LogFailed(reason, failed.Identity.Name);
        }

        node.BeginDrain(); // So that clients call other nodes.
        node.End();
        failure.NodeFailed(reason);
    }

    void INodeEvents.ReplicaStopped(Node of, RangeId range, Exception reason) => LogReplicaStopped(reason, of.Identity.Name, range);

    void INodeEvents.ReplicasDiffer(Node of, RangeDescriptor range, IReadOnlyList<NodeId> differing)
    {
        foreach (var peer in differing)
        {
            LogDiffers(range.Id.Value, of.System.OwnerNameOf(range), of.System.NameOf(peer));
        }
    }

    void INodeEvents.ClockRefused(Node of, NodeId peer, TimeSpan ahead) => LogClock(
        of.System.NameOf(peer), (long)ahead.TotalSeconds, of.Identity.Name);

    void INodeEvents.ClockIgnored(Node of, TimeSpan ahead) =>
        LogClockIgnored(of.Identity.Name, (long)ahead.Duration().TotalSeconds, ahead > TimeSpan.Zero ? "ahead of" : "behind");

    void INodeEvents.SeedsAwaited(Node of, IReadOnlyList<string> seeds) => LogSeedsAwaited(of.Identity.Name, string.Join(", ", seeds));

    void INodeEvents.UpgradesAwaited(Node of, IReadOnlyList<string> members) =>
        LogUpgradesAwaited(of.Identity.Name, string.Join(", ", members));

    void INodeEvents.OlderBuildIgnored(Node of, NodeId peer) => LogOlderBuild(of.Identity.Name, of.System.NameOf(peer));

    private async Task StartAsync(CancellationToken cancellation)
    {
        if (options.Node.Name != silo.Name)
        {
            throw new InvalidOperationException(
                $"the node {options.Node.Name} cannot run on the silo {silo.Name}: they must have the same name");
        }

        var member = await CheckClusterAsync(cancellation);
        damaged.SetAside(hasPeer: member is not null);
        var host = await NodeHost.StartAsync(
            new()
            {
                Node = options.Node,
                Seed = options.Seed,

                // No other seed can refuse the only one. But other nodes can only have joined while it ran.
                MayStartAsSeed = options.MayStartAsSeed && (member is null || !options.IsOnlySeed),
                Join = options.Seed is { } seed ? JoinTo(seed) : null,
                OpenStorage = options.OpenStorage,
                Carrier = carrier,
                Limits = options.Limits,
                Metrics = metrics,
                Time = options.Time ?? BootTimeProvider.Instance,
                Events = this,
                Log = options.Log,
                LongTurns = LongTurnLog.Create(loggers, options.Node.Name),
                Unhandled = LogBug,
            },
            cancellation);
        node.Begin(host);
        _ = Task.Run(() => damaged.CleanUpAsync(host), CancellationToken.None);
        LogStarted(host.Node.Identity.Name, options.Node.Region, options.Node.Zone, host.Node.Incarnation.Value);
    }

    // If the silos of one Orleans cluster belonged to two OrleansGeo clusters, each would have only some of the grains' states. Only a
    // first start is rejected, because it is not known which cluster existed first. A node with data must not be locked out by another one
    // that was started by mistake. Returns a silo whose node belongs to the same cluster, if there is one.
    private async Task<SiloAddress?> CheckClusterAsync(CancellationToken cancellation)
    {
        if (options.Seed?.ClusterId is not { } own)
        {
            return null;
        }

        var found = await members.FindClustersAsync(silo.SiloAddress, own, cancellation);
        if (found.Other is (var at, var other))
        {
            if (options.IsFirstStart)
            {
                throw new NodeRefusedException(
                    $"Node {options.Node.Name} does not belong to cluster {other}, but the node on silo {at} of this Orleans cluster does. "
                    + $"Start a new node of {other} with {nameof(GeoNodeSettings.Join)} and a {nameof(GeoNodeSettings.ClusterFile)} "
                    + $"of {other}; see docs/orleans.md.");
            }

            LogOtherCluster(options.Node.Name, own, at, other);
        }
        else if (options.MakesCluster && found.Silent is { } silent)
        {
            throw new NodeRefusedException(
                $"Node {options.Node.Name} would create a new cluster, but silo {silent} of this Orleans cluster does not answer and may "
                + "have the data of an existing one. Start that silo first. If it is gone permanently, remove it from the "
                + "membership table.");
        }

        return found.Own;
    }

    private JoinSettings JoinTo(ClusterSeed seed) => new()
    {
        ClusterId = seed.ClusterId,
        HttpAddress = options.HttpAddress,
        AskAnyMember = (request, cancellation) => members.AskAsync(options.Node.Name, request, cancellation),
        OnWait = members.OnWait,
    };

    /// <summary>Drains the node, and then gives its callers time to notice.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (node.Running is not null && !cancellationToken.IsCancellationRequested)
        {
            LogDrains(options.Node.Name);
            node.BeginDrain();
            await DrainAsync(cancellationToken);
            await WaitOrTimeOutAsync(Task.Delay(options.DrainGrace, cancellationToken));
        }
    }

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task StopAsync(CancellationToken cancellation)
    {
        if (node.Running is not { } host)
        {
            return;
        }

        // If the stop must not wait, the node is killed: it notifies no other node, and its storage keeps the synced data.
        if (cancellation.IsCancellationRequested)
        {
            node.End();
            host.Dispose();
            return;
        }

        node.BeginDrain();
        await DrainAsync(cancellation);
        await WaitOrTimeOutAsync(Task.WhenAll(node.Clients.Keys.Select(static client => client.Left))
            .WaitAsync(s_lastResponsesTimeout, TimeProvider.System, cancellation));
        node.End();
        await WaitOrTimeOutAsync(host.QuietAsync().WaitAsync(s_lastResponsesTimeout, TimeProvider.System, cancellation));
        await host.StopAsync();
    }

    private static async Task WaitOrTimeOutAsync(Task wait)
    {
        try
        {
            await wait;
        }
        catch (Exception over) when (over is OperationCanceledException or TimeoutException)
        {
            // Continue the stop.
        }
    }

    private async Task DrainAsync(CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(s_drainTimeout);
        try
        {
            await (node.Running?.DrainAsync(timeout.Token) ?? Task.CompletedTask);
        }
        catch (OperationCanceledException)
        {
            LogNotHandedOver(options.Node.Name);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Node {Name} in {Region}, {Zone} has started; this is its start number {Incarnation}.")]
    private partial void LogStarted(string name, string region, string zone, long incarnation);

    [LoggerMessage(2, LogLevel.Critical, "Node {Name} stopped itself.")]
    private partial void LogFailed(Exception reason, string name);

    [LoggerMessage(3, LogLevel.Error, "Node {Name} stopped its replica of {Range}.")]
    private partial void LogReplicaStopped(Exception reason, string name, RangeId range);

    [LoggerMessage(30, LogLevel.Error, "The replica of range {Range} of {Table} on node {Peer} differs from other replicas; see "
        + "docs/damage.md.")]
    private partial void LogDiffers(long range, string table, string peer);

    [LoggerMessage(4, LogLevel.Warning, "Node {Name} could not hand over all its leases in time.")]
    private partial void LogNotHandedOver(string name);

    [LoggerMessage(6, LogLevel.Information, "Node {Name} is stopping and hands over its leases.")]
    private partial void LogDrains(string name);

    [LoggerMessage(7, LogLevel.Error, "The clock of node {Peer} is {Seconds} s ahead of the clock of node {Name}: one of them is wrong. "
        + "{Name} ignores timestamps of {Peer}.")]
    private partial void LogClock(string peer, long seconds, string name);

    [LoggerMessage(8, LogLevel.Error, "Node {Name} has data of cluster {Own}, but the node on silo {Silo} of this Orleans cluster belongs "
        + "to cluster {Other}. Each cluster has some of the grains' states. Stop the nodes of the cluster that was started by mistake.")]
    private partial void LogOtherCluster(string name, string own, SiloAddress silo, string other);

    [LoggerMessage(9, LogLevel.Critical, "{Reason}")]
    private partial void LogExcluded(string reason);

    [LoggerMessage(10, LogLevel.Error, "The clock of node {Name} is {Seconds} s {Direction} the clocks of the majority. The node uses "
        + "their time until its clock is corrected.")]
    private partial void LogClockIgnored(string name, long seconds, string direction);

    [LoggerMessage(11, LogLevel.Warning, "Node {Name} starts for the first time and waits for a majority of the other seed nodes. These "
        + "have not answered: {Seeds}. Seeds answer each other only if they run the same build.")]
    private partial void LogSeedsAwaited(string name, string seeds);

    [LoggerMessage(12, LogLevel.Warning, "Node {Name} has data of an old release, and serves nothing until all nodes run this build. It "
        + "waits for: {Members}. Start them with this build. If one is permanently lost, name it in --migrate-without. See "
        + "docs/operations.md.")]
    private partial void LogUpgradesAwaited(string name, string members);

    [LoggerMessage(13, LogLevel.Error, "Node {Name} ignores node {Peer}, which runs a build that is too old. Start that node with this "
        + "build. See docs/operations.md.")]
    private partial void LogOlderBuild(string name, string peer);

    [LoggerMessage(5, LogLevel.Error, "Unhandled exception, which is a bug.")]
    private partial void LogBug(Exception bug);
}

/// <summary>Handles the failure of a node, for example by stopping the process.</summary>
internal interface INodeFailure
{
    /// <summary>Called when the node has stopped itself, on the node's scheduler.</summary>
    void NodeFailed(Exception reason);
}
