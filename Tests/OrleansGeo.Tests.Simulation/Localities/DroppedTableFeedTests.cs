using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>The feed of a database reports a dropped table after its last changes, or says that it has missed them.</summary>
public sealed class DroppedTableFeedTests
{
    private readonly LocalityStory _story = new(static options => options with { VersionRetentionMs = 15_000 });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(ChangeSource.BugSkipsRemoved, "Expected: timestamp-too-old Actual: null", true)]
    public void A_reader_gets_the_last_changes_and_the_drop_or_is_too_late(bool isPurged)
    {
        _story.Create(new TableLocality.Regional());
        var since = new ChangeRequest(Table.Database, null, new ChangeStart.Since(_story.Now)) { WithDrops = true };
        var late = since with { Start = new ChangeStart.After(Ok(_story.ReadFeed(since)).Cursor) };
        var lateOnTable = since with { Table = Table.Table };
        lateOnTable = lateOnTable with { Start = new ChangeStart.After(Ok(_story.ReadFeed(lateOnTable)).Cursor) };
        var (current, plain) = (late, late with { WithDrops = false });
        Ok(_story.Put("a", "1"));
        Ok(_story.Host.Ask(
            1, store => isPurged ? store.PurgeTableAsync(Table, Patient, default) : store.DropTableAsync(Table, Patient, default)));

        var changes = _story.CatchUp(ref current);
        Assert.Equal([("t", ChangeKind.Insert), ("t", ChangeKind.Drop)], changes.Select(static one => (one.Table, one.Kind)));
        Assert.Equal(ChangeKind.Insert, Assert.Single(_story.CatchUp(ref plain)).Kind);

        _story.Host.RunUntil(() => _story.Host.NodeOf(new(1)).System.Dropped.IsEmpty, 30_000, "the table was not removed");
        Assert.All([late, lateOnTable, since], request => Assert.Equal("timestamp-too-old", _story.ReadFeed(request).Error?.Code));
        Assert.Equal(changes[1].Version.ToString(), _story.ReadFeed(late).Error!.Facts!["oldest"]);
        Assert.Empty(_story.CatchUp(ref current));
    }

    [Fact]
    public void A_drop_precedes_the_writes_to_an_older_table_that_takes_the_name()
    {
        _story.Create(new TableLocality.Regional());
        var orders = Table with { Table = "orders" };
        _story.Host.CreateTable(orders, SurvivalGoal.Zone);
        var feed = new ChangeRequest(Table.Database, null, new ChangeStart.Since(_story.Now)) { WithDrops = true };
        Ok(_story.Host.Ask(1, store => store.DropTableAsync(orders, Patient, default)));
        _story.Alter(new TableAlteration.Rename(orders.Table));
        Ok(_story.Host.Write(1, orders, "new", "1"));
        _story.Host.RunFor(5_000);
        Assert.Equal([ChangeKind.Drop, ChangeKind.Insert], _story.CatchUp(ref feed).Select(static one => one.Kind));
    }

    [Fact]
    public void Writes_that_overlap_a_drop_precede_it_or_are_reported_as_missed()
    {
        _story.Create(new TableLocality.Regional());
        var feed = new ChangeRequest(Table.Database, null, new ChangeStart.Since(_story.Now)) { WithDrops = true };
        var written = new List<HlcTimestamp>();
        Ok(_story.Host.Ask(1, async store =>
        {
            var purge = store.PurgeTableAsync(Table, Patient, default);
            while (!purge.IsCompleted
                && await store.WriteRowAsync(Table, ScenarioHost.Put("a", "1"), Patient, default) is { IsOk: true } put)
            {
                written.Add(put.Value.Version);
            }

            return await purge;
        }));

        var changes = _story.CatchUp(ref feed);
        var drop = changes[^1];
        Assert.Equal(ChangeKind.Drop, drop.Kind);
        Assert.Equal(written, changes.SkipLast(1).Select(static one => one.Version));
        Assert.True(written[^1] > drop.Version, "no write has overlapped the drop");
        var rest = feed with { Start = new ChangeStart.After(changes[^2].Cursor) };
        Assert.Equal(ChangeKind.Drop, Assert.Single(_story.CatchUp(ref rest)).Kind);

        _story.Host.RunUntil(() => _story.Host.NodeOf(new(1)).System.Dropped.IsEmpty, 30_000, "the table was not removed");
        var late = feed with { Start = new ChangeStart.Since(drop.Version), WithDrops = false };
        Assert.Equal("timestamp-too-old", _story.ReadFeed(late).Error?.Code);
    }
}
