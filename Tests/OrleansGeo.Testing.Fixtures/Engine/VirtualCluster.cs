using System.Collections.Concurrent;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Requests;
using OrleansGeo.Simulation;

namespace OrleansGeo.Tests.Engine;

/// <summary>
/// The engine in the simulator, for callers on any thread. Its time passes only while a call waits for its answer, so a busy machine cannot
/// make a node miss a heartbeat or a deadline. Only concurrent callers can arrive in another order, and at other virtual times.
/// </summary>
public sealed class VirtualCluster : IWaitClock, IDisposable
{
    /// <summary>Three nodes in three zones of us-east1.</summary>
    public static readonly WanTopology OneRegion = new(
        [.. "abc".Select(static (zone, i) => new WanNode(new(i + 1), "us-east1", $"us-east1-{zone}"))], []);

    // The world looks for further calls after each step.
    private const long StepMicros = 50_000;

    // A caller that asks for the state of an operation has paused before, in real time.
    private static readonly TimeSpan s_operationPollPause = TimeSpan.FromSeconds(1);

    private readonly BlockingCollection<Action> _inbox = [];
    private readonly HashSet<Call> _calls = [];
    private readonly Thread _thread;
    private SimCluster _cluster = null!;
    private TimeProvider _time = null!;
    private Exception? _failure;

    private VirtualCluster(WanTopology topology)
    {
        _thread = new(() => Run(topology), 16 << 20) { IsBackground = true, Name = "virtual cluster" };
        _thread.Start();
    }

    public TimeSpan Now => TimeSpan.FromMicroseconds(_cluster.World.NowMicros);

    /// <summary>Starts the nodes, and waits until each of them is ready and sees the others.</summary>
    public static async Task<VirtualCluster> StartAsync(WanTopology topology)
    {
        var cluster = new VirtualCluster(topology);
        await cluster.PauseAsync(TimeSpan.Zero);
        foreach (var node in topology.Nodes)
        {
            await cluster.StoreOf(node.Id.Value).UntilReadyAsync(cluster);
        }

        return cluster;
    }

    /// <summary>Returns the store of a node.</summary>
    public IGeoStore StoreOf(int node) => new NodeStore(this, _cluster.Cluster.Nodes[new(node)].Store!);

    public Task PauseAsync(TimeSpan time) => CallAsync(
        async _ =>
        {
            await Task.Delay(time, _time, CancellationToken.None);
            return true;
        },
        CancellationToken.None);

    /// <summary>Changes the network between the nodes.</summary>
    public Task ChangeNetworkAsync(Action<WanNetwork> change) => CallAsync(
        _ =>
        {
            change(_cluster.Network);
            return Task.FromResult(true);
        },
        CancellationToken.None);

    /// <summary>Ends the simulation. Fails if a node has broken an invariant.</summary>
    public void Dispose()
    {
        _inbox.CompleteAdding();
        _thread.Join();
        Assert.True(_failure is null, _failure?.ToString());
    }

    // The world must not be touched by other threads, so the call and its cancellation both travel through the inbox.
    private async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new Call(new(), failure => answer.TrySetException(failure));
        Post(() =>
        {
            _calls.Add(call);
            _cluster.Driver.Post(_ => _ = AnswerAsync(), null);
        });
        await using var registration = cancellation.Register(() => Post(() => _cluster.Driver.Post(_ => call.Stop.Cancel(), null)));
        return await answer.Task;

        async Task AnswerAsync()
        {
            try
            {
                answer.TrySetResult(await work(call.Stop.Token));
            }
            catch (Exception failure)
            {
                answer.TrySetException(failure);
            }

            _calls.Remove(call);
        }

        void Post(Action action)
        {
            try
            {
                _inbox.Add(() => (_failure is null ? action : () => call.Fail(_failure))(), CancellationToken.None);
            }
            catch (InvalidOperationException ended)
            {
                call.Fail(ended);
            }
        }
    }

    private void Run(WanTopology topology)
    {
        Guard(() =>
        {
            var world = new SimWorld(seed: 1);
            _cluster = new(world, topology);
            _time = new SimTimeProvider(world, new(world, 0), _cluster.Driver);
            _cluster.Start();
        });
        foreach (var first in _inbox.GetConsumingEnumerable())
        {
            Guard(() =>
            {
                first();
                AnswerCalls();
            });
        }

        FailCalls(new ObjectDisposedException(nameof(VirtualCluster)));
    }

    private void AnswerCalls()
    {
        while (_calls.Count > 0 && !_inbox.IsAddingCompleted)
        {
            _cluster.World.RunUntil(() => _calls.Count == 0 || _inbox.Count > 0, _cluster.World.NowMicros + StepMicros);
            while (_inbox.TryTake(out var next))
            {
                next();
            }
        }
    }

    private void Guard(Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure)
        {
            FailCalls(_failure ??= failure);
        }
    }

    private void FailCalls(Exception failure)
    {
        foreach (var call in _calls)
        {
            call.Fail(failure);
        }

        _calls.Clear();
    }

    private sealed record Call(CancellationTokenSource Stop, Action<Exception> Fail);

    private sealed class NodeStore(VirtualCluster cluster, IGeoStore node) : IForwardingStore, ILocalCatalog
    {
        public TableInfo? FindTable(TableRef table) => ((ILocalCatalog)node).FindTable(table);

        async Task<GeoResult<T>> IForwardingStore.AskAsync<T>(
            StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        {
            if (request is GetOperation)
            {
                await cluster.PauseAsync(s_operationPollPause);
            }

            return await cluster.CallAsync(stop => request.CallAsync(node, options, stop), cancellation);
        }
    }
}
