using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.OperatedTenants;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests the features that read whole tables while the rows of a large move are not yet unfolded.</summary>
[Long]
public sealed class MoveCompanionTests
{
    private const int Notes = 300;

    private readonly OperatedTenants _story =
        new(static options => options with { WorkLimits = options.WorkLimits with { SwitchKeysMax = 4 } });

    public MoveCompanionTests() => _story.Run($"INSERT INTO notes SELECT 10, i, 'body ' || i FROM generate_series(3, {Notes}) i");

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData(null)]
    [InlineData("before")]
    public void A_backup_has_each_row_once_in_its_new_region(string? based)
    {
        var expected = _story.Dump();
        _story.Backups.BackUp(BackupStory.Spec("before"));
        Move();

        _story.Backups.BackUp(BackupStory.Spec("after", based));

        _story.Backups.End(_story.Backups.BeginRestore("after", "copy"));
        Assert.Equal(expected, _story.Dump(database: "copy"));
        var regions = new SqlText("SELECT region::text, count(*) FROM notes WHERE author < 20 GROUP BY 1", []);
        Assert.Equal(
            $"us-east1 {Notes}",
            Host.Ask(East, store => store.ExecuteSqlAsync("copy", regions, ReadBound.Strong, SqlHost.Patient, default)).Text());
    }

    [Fact]
    public void A_feed_has_one_update_for_each_row_and_all_have_one_version()
    {
        var (start, changes) = ((ChangeStart)new ChangeStart.Since(_story.Now()), new List<CommittedChange>());
        Move();

        for (var (until, resolved) = (Host.NodeOf(new(Europe)).Clock.Peek(), HlcTimestamp.Zero); resolved < until;)
        {
            var page = Ok(Host.Ask(West, store => store.ReadTenantChangesAsync(Root, KeyOf(First), start, SqlHost.Patient, default)));
            changes.AddRange(page.Changes);
            (start, resolved) = (new ChangeStart.After(page.Cursor), page.Resolved);
        }

        Assert.Equal((Notes + 4, ChangeKind.Update), (changes.Count, Assert.Single(changes.Select(static one => one.Kind).Distinct())));
        Assert.Single(changes.Select(static one => one.Version).Distinct());
    }

    [Fact]
    public void A_new_index_has_all_rows()
    {
        Move();

        _story.Run("CREATE UNIQUE INDEX bodies ON notes (body) WHERE body LIKE 'body%'");

        Assert.Equal($"{Notes - 2}", _story.Run("SELECT count(body) FROM notes WHERE body LIKE 'body%' AND body > ''"));
        Assert.All(
            (int[])[3, Notes],
            title => Assert.Equal("23505", Host.Query(Europe, $"INSERT INTO notes VALUES (20, 'x', 'body {title}')").State()));
    }

    [Fact]
    public void A_report_and_a_restore_from_a_third_region_see_all_rows()
    {
        var (at, expected) = (_story.Now(), _story.Dump());
        _story.Run("UPDATE notes SET body = NULL WHERE author = 11");
        Move();

        var report = Ok(Host.Ask(West, store => store.DescribeTenantAsync(Root, KeyOf(First), SqlHost.Patient, default)));
        var restored = Ok(Host.Ask(West, store => store.RestoreTenantAsync(Root, KeyOf(First), at, SqlHost.Patient, default)));

        Assert.Equal(("us-east1", Notes + 4), (report.Region, report.Tables.Sum(static table => table.Rows)));
        Assert.Equal((0, 1, 0, expected), (restored.Inserted, restored.Updated, restored.Deleted, _story.Dump()));
    }

    private void Move()
    {
        var move = new SqlText($"UPDATE tenants SET region = 'us-east1' WHERE id = '{First}'", []);
        Ok(Host.Ask(Europe, store => store.ExecuteSqlAsync(SqlHost.Database, move, ReadBound.Strong, new(TimeSpan.FromHours(1)), default)));
        Assert.True(Host.HasSwitch());
    }
}
