using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>
/// Pauses leaders while their lease ends. The clock of each leader is ahead, and a partition leaves it with one follower, which is read all
/// the time. The follower must not serve timestamps that the paused leader was not allowed to close.
/// </summary>
internal sealed class LeaderSleeps(SimRun run)
{
    /// <summary>Counts leaders that were paused while their lease ended.</summary>
    public const string Slept = "leaders slept past their lease";

    private const long LeaseMs = 1_500;
    private const int ReaderId = 900;
    private readonly Prng _prng = run.World.Prng.Fork(78);

    /// <summary>Runs until the workload ends.</summary>
    public async Task RunAsync()
    {
        while (!run.IsOver)
        {
            await DelayAsync(500, 4_000);
            var (table, key) = run.Keys[_prng.Below(run.Keys.Length)];
            if (!run.IsOver && FindLeader(table, key) is { } range)
            {
                await SleepAsync(table, key, range);
            }
        }
    }

    private async Task SleepAsync(TableRef table, string key, LocalReplicaStatus range)
    {
        NodeId[] followers = [.. range.Descriptor.Configuration.Members().Where(node => node != range.Leader)];
        var follower = followers[_prng.Below(followers.Length)];
        run.Cluster.JumpClock(range.Leader, _prng.Between(0, 8_000));
        await DelayAsync(0, 2 * LeaseMs);
        var cut = run.Cluster.Network.Partition(WanSide.Nodes(range.Leader, follower), CutDirection.Both);
        await DelayAsync(LeaseMs / 2, LeaseMs);
        var asleepMs = _prng.Between(LeaseMs / 2, 2 * LeaseMs);
        run.Cluster.Pause(range.Leader, asleepMs * 1_000);
        run.World.Count(Slept);
        var until = run.World.NowMicros + ((asleepMs + LeaseMs) * 1_000);
        while (run.World.NowMicros < until)
        {
            await ReadAsync(follower, table, key);
            await DelayAsync(5, 50);
        }

        run.Cluster.Network.Heal(cut);
    }

    private async Task ReadAsync(NodeId node, TableRef table, string key)
    {
        var invoked = run.World.NowMicros;
        var read = await run.Cluster.Cluster.Nodes[node].Store!.ReadRowAsync(
            table, [Datum.FromString(key)], new ReadBound.Bounded(60_000, true), new(TimeSpan.FromSeconds(1)), CancellationToken.None);
        if (read.Meta.ReadTimestamp is { } at && (read.IsOk || read.Error.Code == "row-not-found"))
        {
            run.StaleReads.Add(new()
            {
                Client = ReaderId,
                InvokedAtMicros = invoked,
                ReadTimestamp = at,
                StalenessMs = 0,
                Rows = [new(table.Table + "/" + key, read.Value?.Row["v"].AsString(), read.Value?.Version)],
            });
        }
    }

    // The state of a key's range at its leaseholder; null if there is no leaseholder.
    private LocalReplicaStatus? FindLeader(TableRef table, string key)
    {
        run.World.IsObserved = true;
        var row = TableKeys.Row(
            run.Cluster.Cluster.Nodes.Values.First().Node!.System.Tables[(table.Database, table.Table)].Info.Id, TableKeys.PrimaryIndex,
            Datum.FromString(key));
        var leader = run.Cluster.Cluster.Nodes.Values
            .SelectMany(node => node.Node!.ReplicasHere().Select(node.Node.LocalReplica))
            .FirstOrDefault(replica => replica is { HasLease: true } && replica.Descriptor.Span.Contains(row));
        run.World.IsObserved = false;
        return leader;
    }

    private Task DelayAsync(long fromMs, long toMs) => Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(fromMs, toMs)), run.Time);
}
