using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Replicas that need snapshots catch up: many at once, over a slow link, and during writes.</summary>
public sealed class ReplicaCatchUpTests
{
    private const string Away = "europe-west1";
    private const int RowBytes = 8_000;

    [Fact]
    public void A_node_with_many_outdated_replicas_catches_up()
    {
        var host = New(64L << 20, snapshotBytesPerSecond: 128 << 10);
        TableRef[] tables = [.. Enumerable.Range(0, 30).Select(i => new TableRef("geo", $"t{i}"))];
        foreach (var table in tables)
        {
            host.CreateTable(table, SurvivalGoal.Zone);
        }

        var away = host.LeaseholderOf(tables[0]) == new NodeId(1) ? new NodeId(2) : new NodeId(1);
        host.Crash([away]);
        host.RunFor(3_000);
        Write(host, tables, rows: 8);
        host.Restart([away]);
        host.RunUntil(() => tables.All(table => IsLevel(host, table, away)), 30_000, "not all replicas caught up");
        Assert.Equal(tables.Length, host.NodeOf(away).Counters.SnapshotsApplied, 3.0);
    }

    // The entries that are written during the snapshot are much longer than the log that is kept for slow followers.
    [Fact]
    [ShowsPlantedBug(Replica.BugForgetsSnapshots, "the replica did not catch up")]
    public void A_distant_replica_catches_up_during_steady_writes()
    {
        var host = New(1L << 20);
        var away = host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(node => ScenarioHost.RegionOf(node) == Away);
        host.Crash([away]);
        host.RunFor(3_000);
        Write(host, [ScenarioHost.Regional], rows: 250);
        var stop = false;
        for (var i = 0; i < 4; i++)
        {
            var key = $"w{i}";
            host.Begin(async () =>
            {
                while (!stop)
                {
                    await host.StoreOf(new(1))!.WriteRowAsync(
                        ScenarioHost.Regional, ScenarioHost.Put(key, new('y', 2_000)), RequestOptions.Default, CancellationToken.None);
                }
            });
        }

        host.Restart([away]);
        host.RunUntil(() => IsLevel(host, ScenarioHost.Regional, away), 15_000, "the replica did not catch up");
        Assert.Equal(1, host.NodeOf(away).Counters.SnapshotsApplied);
        stop = true;
    }

    [Fact]
    public void A_long_round_trip_does_not_limit_a_snapshot()
    {
        var host = New(64L << 20);
        var away = host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(node => ScenarioHost.RegionOf(node) == Away);
        host.Crash([away]);
        host.RunFor(3_000);
        Write(host, [ScenarioHost.Regional], rows: 400);
        host.Restart([away]);

        // With one part of 4 KiB for each round trip of 64 ms this takes 50 s.
        host.RunUntil(() => IsLevel(host, ScenarioHost.Regional, away), 4_000, "the replica did not catch up");
    }

    // The log is kept for a while for a receiver that crashes during its snapshot.
    [Fact]
    public void The_log_is_truncated_again_after_the_snapshot_receiver_crashed()
    {
        var host = New(256L << 10);
        var away = host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(node => ScenarioHost.RegionOf(node) == Away);
        host.Crash([away]);
        host.RunFor(3_000);
        Write(host, [ScenarioHost.Regional], rows: 250);
        host.Restart([away]);
        host.RunFor(4_000);
        Write(host, [ScenarioHost.Regional], rows: 20);
        var leaseholder = host.LeaseholderOf(ScenarioHost.Regional);
        Assert.True(host.LogBytesOf(ScenarioHost.Regional, leaseholder) > 100_000, "the log behind the snapshot was truncated");
        host.Crash([away]);
        host.RunFor(SnapshotSender.IdleMicros / 1_000);
        Write(host, [ScenarioHost.Regional], rows: 2);
        Assert.InRange(host.LogBytesOf(ScenarioHost.Regional, leaseholder), 0, 40_000);
    }

    private static ScenarioHost New(long linkBytesPerSecond, long snapshotBytesPerSecond = 64 << 20) => new(
        new(71),
        options => options with
        {
            LogKeepBytes = 8 << 10,
            SnapshotChunkBytes = 4 << 10,
            SnapshotBytesPerSecond = snapshotBytesPerSecond,
            RangeChangesMax = 0,
        },
        syncMicros: 200,
        WanTopology.Demo with { RegionBytesPerSecond = linkBytesPerSecond });

    // The replica has applied what was committed half a second ago.
    private static bool IsLevel(ScenarioHost host, TableRef table, NodeId node)
    {
        var end = host.LogEndOf(table);
        host.RunFor(500);
        return host.Cluster.Cluster.Nodes[node].Node?.LocalReplica(host.RangeOf(table).Id) is { } replica && replica.Applied >= end;
    }

    private static void Write(ScenarioHost host, TableRef[] tables, int rows)
    {
        var left = tables.Length;
        foreach (var table in tables)
        {
            host.Begin(async () =>
            {
                for (var i = 0; i < rows; i++)
                {
                    var put = ScenarioHost.Put($"k{i}", new('x', RowBytes));
                    var written = await host.StoreOf(new(3))!.WriteRowAsync(table, put, RequestOptions.Default, CancellationToken.None);
                    Assert.True(written.IsOk, written.Error?.ToString());
                }

                left--;
            });
        }

        host.RunUntil(() => left == 0, 300_000, "the tables were not filled");
    }
}
