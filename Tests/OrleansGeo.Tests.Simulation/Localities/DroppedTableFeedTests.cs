using OrleansGeo.Localities;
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
}
