using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Stale reads in a partitioned region, shortly after its replicas have changed.</summary>
public sealed class CutOffReadTests
{
    private const string Region = "europe-west1";
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10));
    private readonly ScenarioHost _host = new(900_200);
    private readonly RangeDescriptor _range;
    private readonly NodeId[] _replicas;

    public CutOffReadTests()
    {
        Assert.True(_host.Write(1, ScenarioHost.Regional, "z", "v").IsOk);
        _range = _host.RangeOf(ScenarioHost.Regional);
        _replicas = [.. _range.Configuration.Members().Where(node => ScenarioHost.RegionOf(node) == Region)];
        _host.RunFor(20_000);
    }

    [Fact]
    public void Both_halves_of_a_split_serve_reads_below_the_closed_timestamp()
    {
        var right = new RangeId(9_000);
        var split = new RangeOperation.Split(
            TableKeys.Row(_range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m")), right);
        var leader = _host.LeaseholderOf(ScenarioHost.Regional);
        _host.Begin(() => _host.Cluster.CallAsync(leader, _range.Id, split, TimeSpan.FromSeconds(2)));
        while (!_replicas.All(node => _host.NodeOf(node).LocalReplica(right) is not null))
        {
            _host.RunFor(1);
        }

        CutOff();
        AssertReadable();
    }

    [Fact]
    public void A_restarted_node_serves_reads_below_the_closed_timestamp()
    {
        _host.RunFor(40_000);
        CutOff();
        _host.Crash(_replicas);
        _host.RunFor(1_000);
        _host.Restart(_replicas);
        AssertReadable(40_000);
        var replica = _host.NodeOf(_replicas[0]).LocalReplica(_range.Id)!;
        Assert.InRange(replica.PromiseAgeMicros, 3_000_000, 40_000_000);
    }

    [Fact]
    public void A_table_is_reported_missing_only_for_a_time_that_the_node_knows()
    {
        var (table, node) = (ScenarioHost.Zonal with { Table = "newer" }, _replicas[0].Value);
        CutOff();
        _host.RunFor(3_000);
        _host.CreateTable(table, SurvivalGoal.Zone);
        _host.RunFor(3_000);
        Assert.Equal("table-not-found", _host.Read(node, table, "z", new ReadBound.Bounded(10_000, LocalOnly: true)).Error?.Code);
        Assert.Equal("too-fresh", _host.Read(node, table, "z", new ReadBound.Bounded(2_000, LocalOnly: true)).Error?.Code);
        Assert.NotEqual(GeoErrorKind.NotFound, _host.Read(node, table, "z", new ReadBound.Exact(2_000), s_options).Error!.Kind);
    }

    // The node does not know whether its closed timestamp was ahead of the wall clock, as it is after an election.
    [Fact]
    [ShowsPlantedBug("gateway.no-margin-before-start", "Expected: too-fresh Actual: null")]
    public void A_restarted_node_keeps_a_margin_to_the_bound_of_a_read()
    {
        _host.RunFor(40_000);
        CutOff();
        _host.Crash(_replicas);
        _host.RunFor(5_000);
        _host.Restart(_replicas[..1]);
        _host.RunFor(1_000);
        var ageMs = _host.NodeOf(_replicas[0]).LocalReplica(_range.Id)!.PromiseAgeMicros / 1_000;
        Assert.Equal("too-fresh", ErrorWithin(ageMs + 1_000));
        Assert.Null(ErrorWithin(ageMs + 2_000));

        string? ErrorWithin(long ms) =>
            _host.Read(_replicas[0].Value, ScenarioHost.Regional, "z", new ReadBound.Bounded(ms, LocalOnly: true)).Error?.Code;
    }

    // A restart must not apply earlier entries again: an older intent would hide a newer one, and a stale read would miss its value.
    [Fact]
    public void Closed_timestamps_are_stored_together_with_the_applied_entries()
    {
        Assert.True(_host.Write(1, ScenarioHost.Regional, "z", "w").IsOk);
        _host.RunFor(40_000);
        foreach (var node in _replicas)
        {
            var stored = ReplicaStore.Load(_host.Cluster.Cluster.Nodes[node].Storage!, _range.Id);
            Assert.Equal(stored.Log[^1].Index, stored.Applied);
        }
    }

    private void CutOff() => _host.Cluster.Network.Partition(WanSide.Regions(Region), CutDirection.Both);

    private void AssertReadable(int ageMs = 7_000)
    {
        _host.RunFor(2_000);
        foreach (var node in _replicas)
        {
            var read = _host.Read(node.Value, ScenarioHost.Regional, "z", new ReadBound.Exact(ageMs, true), s_options);
            Assert.Equal("v", read.Value?.Row["v"].AsString());
        }
    }
}
