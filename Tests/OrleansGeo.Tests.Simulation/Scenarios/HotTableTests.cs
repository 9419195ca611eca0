using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>One table that keeps the nodes busy with SQL spreads over them, as far as that helps.</summary>
[Long]
public sealed class HotTableTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(HotLoad.Selects, 1.05)]
    [InlineData(HotLoad.Sums, 1.6)]
    [ShowsPlantedBug(NodeLoad.BugCountsRequests, "the table has not spread", HotLoad.Sums, 1.6)]
    public void A_hot_table_spreads_over_three_nodes_and_gets_faster(HotLoad load, double factorMin)
    {
        var (table, whole, spread) = Compare(3, load, seconds: 100);
        Assert.True(table.Leaders.Count == 3, "the table has not spread");
        Assert.InRange(spread, whole * factorMin, long.MaxValue);
    }

    [Theory]
    [InlineData(HotLoad.Updates)]
    [InlineData(HotLoad.Transfers)]
    public void Splits_do_not_make_the_writes_of_three_nodes_slower(HotLoad load)
    {
        var (_, whole, spread) = Compare(3, load, seconds: 100);
        Assert.InRange(spread, whole * 0.97, long.MaxValue);
    }

    [Theory]
    [InlineData(HotLoad.Selects)]
    [InlineData(HotLoad.Updates)]
    public void A_table_stays_whole_if_its_clients_call_its_leaseholder(HotLoad load)
    {
        var table = new HotTable(new(1), 3);
        var leaders = table.Leaders;
        table.Begin(load, leaders);
        table.Measure(60);
        Assert.Single(table.Ranges);
        Assert.Equal(leaders, table.Leaders);
    }

    // The node would have more work without the leases, and each statement would take several times as long.
    [Theory]
    [InlineData(HotLoad.Joins)]
    [InlineData(HotLoad.Lists)]
    [ShowsPlantedBug(LoadMeter.BugSendsRowsForFree, "a lease has left", HotLoad.Joins)]
    public void Leases_stay_at_the_node_whose_clients_need_all_rows_that_they_read(HotLoad load)
    {
        var table = new HotTable(new(1), 3);
        var leaders = table.Leaders;
        table.Begin(load, leaders);
        table.Measure(60);
        Assert.True(table.Leaders.SequenceEqual(leaders), "a lease has left");
    }

    // The numbers of replicas stay nearly even, so they move nothing.
    [Fact]
    [ShowsPlantedBug(LeaseRebalancer.BugKeepsReplicas, "the table has not spread")]
    public void Hot_ranges_move_to_nodes_that_have_as_many_replicas()
    {
        var (table, whole, spread) = Compare(9, HotLoad.Updates, seconds: 120, coldTables: 300);
        Assert.True(table.Leaders.Count >= 8, "the table has not spread");
        Assert.InRange(spread, whole * 1.5, long.MaxValue);
    }

    [Fact]
    public void The_halves_of_a_split_are_merged_only_after_their_load_has_ended()
    {
        // The statements are costly, and fewer than the limit of requests.
        var table = new HotTable(
            new(1), 3, static options => options with { MergeAfterMicros = 5_000_000, MergeRequestsPerSecond = 1_000 });
        table.Begin(HotLoad.Sums);
        table.Measure(100);
        Assert.InRange(table.Ranges.Count, 3, int.MaxValue);
        Assert.All(table.Cluster.Cluster.Nodes.Values, static one => Assert.Equal(0, one.Node!.Counters.MergesApplied));

        table.End();
        table.Measure(300);
        Assert.Single(table.Ranges);
    }

    [Fact]
    public void The_same_seed_spreads_a_table_in_the_same_way()
    {
        Assert.Equal(DigestOfRun(), DigestOfRun());

        static ulong DigestOfRun()
        {
            var world = new SimWorld(7);
            var table = new HotTable(world, 6);
            table.Begin(HotLoad.Sums);
            table.Measure(60);
            return world.Digest;
        }
    }

    // Returns the throughput without splits, and that with splits after some time.
    private (HotTable Table, long Whole, long Spread) Compare(int nodes, HotLoad load, int seconds, int coldTables = 0)
    {
        var whole = new HotTable(new(1), nodes, static options => options with { SplitReadsPerSecond = long.MaxValue });
        whole.Begin(load);
        whole.Measure(10);
        var table = new HotTable(new(1), nodes);
        for (var i = 0; i < coldTables; i++)
        {
            table.Execute($"CREATE TABLE cold{i} (id int PRIMARY KEY)");
        }

        table.Begin(load);
        table.Measure(seconds);
        var (before, after) = (whole.Measure(40), table.Measure(40));
        output.WriteLine($"{before} a second in one range, {after} in {table.Ranges.Count} ranges on {table.Leaders.Count} nodes");
        return (table, before, after);
    }
}
