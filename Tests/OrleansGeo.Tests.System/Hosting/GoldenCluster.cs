using OrleansGeo.Consensus;
using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Hosting;

/// <summary>
/// Four nodes in three zones with RocksDB data below a folder. Their wall clocks start at a given time, so the written data does not depend
/// on the current date and is in the past for later readers.
/// </summary>
internal sealed class GoldenCluster : IAsyncDisposable
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));
    private static readonly WanTopology s_topology = new(
        [.. "abca".Select((zone, i) => new WanNode(new(i + 1), "us-east1", $"us-east1-{zone}"))], []);

    private readonly List<string> _failures = [];
    private readonly InProcessEnvironment _world;
    private readonly EmbeddedCluster _cluster;

    private GoldenCluster(string folder, DateTimeOffset now)
    {
        _world = new(new(s_topology), folder, bug => Note(bug.ToString()), delays: false);
        foreach (var node in s_topology.Nodes)
        {
            _world.JumpClock(node.Id, now - TimeProvider.System.GetUtcNow());
        }

        _cluster = new(
            new()
            {
                Nodes = [.. s_topology.Nodes.Select(node => new NodeRecord(node.Id, node.Id.ToString(), node.Region, node.Zone, null))],
                // The log is so short that a replica that joins late needs a snapshot.
                OptionsOf = static node => new()
                {
                    Name = node.Name,
                    Region = node.Region,
                    Zone = node.Zone,
                    LogKeepBytes = 256,
                    SnapshotChunkBytes = 256,
                },
                ClusterId = "golden",
                TokenSecret = new byte[32],
                Events = new Watch(this),
            },
            _world);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private IEnumerable<EmbeddedNode> Nodes => _cluster.Nodes.Values;

    /// <summary>Starts every node with the data in its folder, and waits until all of them are ready.</summary>
    public static async Task<GoldenCluster> StartAsync(string folder, DateTimeOffset now)
    {
        var cluster = new GoldenCluster(folder, now);
        try
        {
            await cluster._cluster.StartAsync();
            foreach (var node in cluster.Nodes)
            {
                await cluster.UntilAsync("every node is ready", () => cluster.IsReadyAsync(node.Store!));
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Calls the gateway of a node, and retries temporary errors.</summary>
    public async Task<T> AskAsync<T>(int node, Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        GeoResult<T>? result = null;
        await UntilAsync("an answer", async () =>
        {
            result = await ask(_cluster.Nodes[new(node)].Store!, s_options);
            return result.IsOk || !IsTemporary(result.Error)
                ? null
                : result.Error.ToString();
        });
        return result!.Value ?? throw new InvalidOperationException(result.Error!.ToString());
    }

    /// <summary>Moves the first range of a table from its first voter to the node without a replica.</summary>
    public async Task MoveAsync(TableRef table)
    {
        var range = await FirstAsync(table);
        var voters = range.Replicas.Select(replica => _cluster[replica.Node].Record.Id).ToArray();
        var added = Nodes.Select(node => node.Record.Id).Single(node => !voters.Contains(node));
        var (id, target) = (new RangeId(range.Id), Configuration.Of([.. voters.Skip(1), added], []));

        // A voter must have caught up, so the node first joins as a non-voter. The rebalancer may remove it again before the second step.
        await UntilAsync("the change was accepted", async () =>
        {
            var next = target;
            var outcome = await AskLeaderAsync(id, now => new RangeOperation.Reconfigure(
                next = now.Configuration.IsMember(added) ? target : Configuration.Of(voters, [added]), now.Generation));
            return outcome is RangeOutcome.Described && next.Equals(target) ? null : outcome?.ToString() ?? "no leader";
        });
        await AwaitMembersAsync(table, id, target);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.StopAsync();
        _world.Dispose();
        Assert.Empty(_failures);
    }

    private static bool IsTemporary(GeoError error) =>
        error.Code is "unsuitable" or "range-not-found"
        || error.Kind is GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or GeoErrorKind.Overloaded;

    private async Task AwaitMembersAsync(TableRef table, RangeId range, Configuration target)
    {
        var wanted = string.Join(',', target.Voters.Concat(target.NonVoters).Order());
        await UntilAsync("the change came to its end", async () =>
        {
            var listed = string.Join(',', (await FirstAsync(table)).Replicas.Select(replica => _cluster[replica.Node].Record.Id).Order());
            var found = string.Join(',', await HoldersAsync(range));
            return listed == wanted && found == wanted ? null : $"listed {listed}, found {found}";
        });
    }

    private async Task<List<NodeId>> HoldersAsync(RangeId range)
    {
        var holders = new List<NodeId>();
        foreach (var node in Nodes)
        {
            if (await OnNodeAsync(node, engine => Task.FromResult(engine.LocalReplica(range))) is not null)
            {
                holders.Add(node.Record.Id);
            }
        }

        return holders;
    }

    private async Task<RangeInfo> FirstAsync(TableRef table) =>
        (await AskAsync(1, (store, options) => store.ListRangesAsync(table, options, Cancellation))).Items[0];

    private async Task<RangeOutcome?> AskLeaderAsync(RangeId range, Func<RangeDescriptor, RangeOperation> make)
    {
        foreach (var node in Nodes)
        {
            var outcome = await OnNodeAsync(node, async engine => engine.LocalReplica(range) is { HasLease: true } here
                ? (await engine.CallAsync(engine.Id, range, make(here.Descriptor), s_options.Timeout, Cancellation)).Outcome
                : null);
            if (outcome is not null)
            {
                return outcome;
            }
        }

        return null;
    }

    // A node may be used only on its own scheduler.
    private static async Task<T> OnNodeAsync<T>(EmbeddedNode node, Func<Node, Task<T>> ask)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Scheduler!.Post(_ => _ = AskAsync(), null);
        return await answer.Task;

        async Task AskAsync()
        {
            try
            {
                answer.SetResult(await ask(node.Node!));
            }
            catch (Exception failure)
            {
                answer.SetException(failure);
            }
        }
    }

    private async Task<string?> IsReadyAsync(IGeoStore store)
    {
        var nodes = await store.ListNodesAsync(s_options, Cancellation);
        var ready = await store.GetReadinessAsync(s_options, Cancellation);
        return nodes.Value?.Items.All(node => node.Live) == true && ready.Value?.Ready == true
            ? null
            : string.Join("; ", ready.Value?.Reasons ?? [ready.Error!.ToString()]);
    }

    // Waits until the condition returns null. Otherwise it returns what is missing.
    private async Task UntilAsync(string what, Func<Task<string?>> missing)
    {
        await Eventually.GetAsync(what, missing, reason => reason is null || _failures.Count > 0);
        Assert.Empty(_failures);
    }

    private void Note(string failure)
    {
        lock (_failures)
        {
            _failures.Add(failure);
        }
    }

    private sealed class Watch(GoldenCluster cluster) : INodeEvents
    {
        public void NodeFailed(Node node, Exception reason) => cluster.Note($"{node.Id} stopped itself: {reason}");

        public void ReplicaStopped(Node node, RangeId range, Exception reason) => cluster.Note($"{node.Id} stopped {range}: {reason}");

        public void ClockRefused(Node node, NodeId peer, TimeSpan ahead) => cluster.Note($"{node.Id} refused the clock of {peer}");
    }
}
