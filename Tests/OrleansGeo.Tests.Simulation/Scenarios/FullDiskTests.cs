using OrleansGeo.Consensus;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Full disks stop no node. Leases move to nodes with free space. Without a majority of such nodes, ranges still serve reads and deletes.
/// </summary>
public sealed class FullDiskTests
{
    private readonly ScenarioHost _host = new(83, options => options with { LogKeepBytes = 4 << 10 }, syncMicros: 200);
    private readonly SimWatch _watch;

    private int _deleted;

    public FullDiskTests()
    {
        _watch = new(_host.Cluster);
        for (var i = 1; i <= 3; i++)
        {
            Ok(_host.Write(1, ScenarioHost.Zonal, $"old{i}", "v"));
        }
    }

    [Theory]
    [InlineData(4 << 10)]
    [InlineData(64 << 20)]
    public void A_node_that_starts_with_a_full_disk_keeps_running(long logKeepBytes)
    {
        // It has missed more than fits on its disk, and is offered that as a snapshot or as entries.
        var host = new ScenarioHost(84, options => options with { LogKeepBytes = logKeepBytes }, syncMicros: 200);
        var full = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != host.LeaseholderOf(ScenarioHost.Zonal));
        host.Crash([full]);
        host.RunFor(3_000);
        Assert.All((string[])["a", "b", "c"], key => Ok(host.Write(4, ScenarioHost.Zonal, key, new('v', 600_000))));
        host.Cluster.DiskOf(full).CapacityBytes = host.Cluster.DiskOf(full).UsedBytes + (1 << 20);

        // They arrive before it has heard the third voter.
        var leader = host.LeaseholderOf(ScenarioHost.Zonal);
        host.Cluster.Net.Delays = sent => sent is LivenessMessage beat && beat.To == full && beat.From != leader ? 1_000_000 : 0;
        host.Restart([full]);
        host.RunFor(10_000);
        Assert.False(host.NodeOf(full).IsStopped);
    }

    [Fact]
    public void A_transfer_to_a_full_node_fails_at_once_and_says_why()
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        var full = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader);
        Fill([full]);
        _host.RunFor(2_000);
        var range = _host.RangeOf(ScenarioHost.Zonal).Id.Value;
        var error = _host.Ask(4, store => store.TransferLeaderAsync(range, $"{full}", RequestOptions.Default, default)).Error;
        Assert.Equal($"{full} is low on disk space; choose another node", error?.Detail);
        Assert.Null(error?.RetryAfterMs);
    }

    [Fact]
    public void A_range_moves_its_lease_when_its_leader_has_a_full_disk()
    {
        var full = _host.LeaseholderOf(ScenarioHost.Zonal);
        Fill([full]);
        _host.RunUntil(() => _host.LeaseholderOf(ScenarioHost.Zonal) is { IsSome: true } now && now != full, 5_000, "the lease stayed");
        var used = _host.Cluster.DiskOf(full).UsedBytes;
        for (var i = 0; i < 300; i++)
        {
            Ok(_host.Write(1, ScenarioHost.Zonal, $"k{i}", new string('v', 1_000)));
        }

        // The node did not use the free space, and its replica is now behind the truncated log.
        Assert.InRange(_host.Cluster.DiskOf(full).UsedBytes - used, long.MinValue, 200_000);

        Free([full]);
        _host.RunUntil(() => _watch.CompareReplicas() is null && IsLevel(full), 30_000, "the node did not catch up");
    }

    [Fact]
    public void Ranges_on_full_disks_serve_reads_and_deletes_but_reject_new_data()
    {
        var home = ScenarioHost.NodesOf(ScenarioHost.Home);
        Fill(home);
        _host.RunFor(2_000);
        AssertOnlyNewDataIsRefused();

        // The nodes restart with full disks.
        _host.Crash(home);
        _host.Restart(home);
        _host.AwaitReady();
        _host.RunFor(2_000);
        Assert.Equal("row-not-found", _host.Read(4, ScenarioHost.Zonal, "old1").Error?.Code);
        AssertOnlyNewDataIsRefused();

        // Two of its five voters are full.
        Ok(_host.Write(1, ScenarioHost.Regional, "k", "v"));

        Free(home);
        _host.RunFor(2_000);
        Ok(_host.Write(1, ScenarioHost.Zonal, "k", "v"));
    }

    [Fact]
    public void A_leader_rejects_new_data_when_most_of_its_followers_are_full()
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        Fill(ScenarioHost.NodesOf(ScenarioHost.Home).Where(node => node != leader));
        _host.RunFor(2_000);
        Assert.Equal(leader, _host.LeaseholderOf(ScenarioHost.Zonal));
        AssertOnlyNewDataIsRefused();
    }

    private void AssertOnlyNewDataIsRefused()
    {
        var (refused, ms) = _host.Measure(() => _host.Write(1, ScenarioHost.Zonal, "new", "v"));
        Assert.Equal((GeoErrorKind.StorageFull, "storage-full"), (refused.Error?.Kind, refused.Error?.Code));
        Assert.InRange(ms, 0, 500);
        Assert.Equal("row-not-found", _host.Read(1, ScenarioHost.Zonal, "new").Error?.Code);
        Ok(_host.Read(1, ScenarioHost.Zonal, "old3"));
        var delete = new RowWrite(WriteKind.Delete, ScenarioHost.Key($"old{++_deleted}"), [], Precondition.None);
        Ok(_host.Ask(1, store => store.WriteRowAsync(ScenarioHost.Zonal, delete, RequestOptions.Default, CancellationToken.None)));
    }

    private bool IsLevel(NodeId node)
    {
        var range = _host.RangeOf(ScenarioHost.Zonal).Id;
        return _host.LeaseholderOf(ScenarioHost.Zonal) is { IsSome: true } leader
            && _host.NodeOf(node).LocalReplica(range)?.Applied == _host.NodeOf(leader).LocalReplica(range)?.Applied;
    }

    // The remaining space is less than a quarter of the limit.
    private void Fill(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            _host.Cluster.DiskOf(node).CapacityBytes = _host.Cluster.DiskOf(node).UsedBytes + (1 << 20);
        }
    }

    private void Free(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            _host.Cluster.DiskOf(node).CapacityBytes = long.MaxValue;
        }
    }
}
