using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>Reads of the past, scans that have begun, and lagging feeds show the rows of their time after a change.</summary>
public sealed class PastReadTests
{
    private static readonly string[] s_rows = ["a 1 us-east1", "b 1 us-west1", "c 1 europe-west1"];
    private readonly LocalityStory _story = new();

    [Fact]
    [ShowsPlantedBug(PastTables.BugCurrentPartitions, "Actual: [a 1 us-east1]")]
    public void Earlier_rows_keep_their_regions_through_every_later_locality()
    {
        _story.Create(ByRow, null, new IndexSpec("by-v", ["v"]));
        var feed = new ChangeRequest(Table.Database, Table.Table, new ChangeStart.Since(_story.Now), WithBefore: true);
        PutRows();
        var first = _story.Scan(All with { Limit = 1 });
        var then = new ReadBound.At(first.Meta.ReadTimestamp!.Value);

        _story.Move(new TableLocality.Regional(West));
        Ok(_story.Put("b", "2", "anywhere"));

        Assert.Equal(s_rows, Rows(_story.Scan(All, then)).ToArray());
        Assert.Equal(s_rows[1..], Rows(_story.Scan(All with { PageToken = Ok(first).Next }, node: 7)));
        Assert.Equal(s_rows, Rows(_story.Scan(All with { Index = "by-v" }, then)));
        Assert.Equal([s_rows[2]], Rows(_story.Scan(All with { Region = Europe }, then)));
        var inWest = All with { Where = [new("region", ScanOperator.Equal, Datum.FromString(West))] };
        Assert.Equal([s_rows[1]], Rows(_story.Scan(inWest, then)));
        Assert.Equal(s_rows[1], Describe(Ok(_story.Host.Read(4, Table, "b", then)).Row));
        Assert.Equal(3, Ok(_story.Host.Ask(1, store => store.CountRowsAsync(Table, All, then, Patient, default))).Rows);
        Assert.Equal(
            ["- > b 1 us-west1", "b 1 us-west1 > b 1 us-east1", "b 1 us-east1 > b 2 anywhere"],
            _story.CatchUp(ref feed).Where(static one => one.Key[0].AsString() == "b")
                .Select(static one => $"{Describe(one.Before)} > {Describe(one.Row)}"));

        _story.Move(new TableLocality.RegionalByRow("home"));
        Assert.Equal(s_rows.Select(static row => $"{row} {West}"), Rows(_story.Scan(All, then)));
        _story.Alter(new TableAlteration.DropColumn("region"));
        Assert.Equal(["a 1 us-west1", "b 1 us-west1", "c 1 us-west1"], Rows(_story.Scan(All, then)));
    }

    [Fact]
    public void Stale_reads_find_every_row_while_a_table_leaves_regional_by_row()
    {
        _story.Create(ByRow);
        PutRows();
        _story.Host.RunFor(3_000);
        var operation = Ok(_story.Begin(new TableLocality.Regional()));
        ReadBound[] bounds = [new ReadBound.Bounded(10_000), new ReadBound.Exact(2_500)];
        for (var after = 0; after < 30; after += _story.Get(operation).Ended is null ? 0 : 1)
        {
            _story.Host.RunFor(100);
            Assert.All(bounds, bound => Assert.Equal(3, Rows(_story.Scan(All, bound, 7)).Count()));
            Assert.All(bounds, bound => Ok(_story.Host.Read(7, Table, "b", bound)));
        }
    }

    [Fact]
    [ShowsPlantedBug(FixedTimestampReads.BugTrustsOldRecord, "Expected: schema-changed Actual: row-not-found")]
    public void A_node_that_missed_a_change_of_locality_refuses_later_timestamps()
    {
        var host = _story.Host;
        _story.Create(new TableLocality.Regional());
        Ok(_story.Put("a", "1"));
        var before = new ReadBound.At(_story.Now);
        host.RunFor(2_000);
        var leader = host.Nodes.First(node => host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var outdated = host.Nodes.Last(node => node != leader && node != host.LeaseholderOf(Table));
        host.Cluster.Network.Cut(WanSide.Nodes(leader), WanSide.Nodes(outdated));
        host.Cluster.Network.Cut(WanSide.Nodes(outdated), WanSide.Nodes(leader));
        host.RunFor(4_000);
        var informed = host.Nodes.First(node => node != leader && node != outdated).Value;
        Assert.Equal("outcome-unknown", _story.Begin(ByRow, informed).Error?.Code);
        var after = new ReadBound.At(Ok(_story.Put("b", "1", West, informed)).Version);
        host.RunFor(2_000);

        var hasty = new RequestOptions(TimeSpan.FromSeconds(2));
        Assert.Equal("schema-changed", host.Read(outdated.Value, Table, "b", after, hasty).Error?.Code);
        Assert.Equal("schema-changed", host.Ask(outdated.Value, store => store.ScanAsync(Table, All, after, hasty, default)).Error?.Code);
        Ok(host.Read(outdated.Value, Table, "a", before, hasty));
    }

    private void PutRows()
    {
        Ok(_story.Put("a", "1", East));
        Ok(_story.Put("b", "1", West));
        Ok(_story.Put("c", "1", Europe));
    }
}
