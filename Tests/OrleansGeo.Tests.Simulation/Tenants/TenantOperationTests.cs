using System.Text.Json;
using OrleansGeo.Hosting;
using OrleansGeo.Reports;
using OrleansGeo.Schema.Tenants;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.OperatedTenants;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests how one tenant is shown, exported, followed and restored.</summary>
public sealed class TenantOperationTests
{
    private readonly OperatedTenants _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    [Long]
    public void The_report_has_the_rows_of_each_table_and_all_nodes_and_backups_that_store_them()
    {
        _story.Run($"UPDATE tenants SET region = 'us-west1' WHERE id = '{First}'");
        _story.Backups.BackUp(BackupStory.Spec("monday"));

        var report = _story.Describe(First);

        Assert.Equal(["tenants 1", "users 2", "log 1", "notes 2"], report.Tables.Select(static one => $"{one.Table} {one.Rows}"));
        Assert.All(report.Tables, static table => Assert.InRange(table.Bytes, 20 * table.Rows, 100 * table.Rows));
        Assert.Equal(("us-west1", "monday", 0), (report.Region, Assert.Single(report.Backups).Name, report.Unchecked.Length));
        var storing = Host.Nodes.Select(Host.NodeOf).Where(static node => DiskSearch.Find(node, Secret) is not null);
        Assert.Subset(report.Nodes.Select(static node => node.Node).ToHashSet(), storing.Select(static node => node.Self.Name).ToHashSet());
        Assert.Contains(report.Nodes, static node => node is { Region: "europe-west1", Has: "old-versions" });
    }

    [Fact]
    [Long]
    public void An_export_has_each_row_once_after_its_parent_and_needs_no_other_region()
    {
        _story.Run($"""
            INSERT INTO users SELECT i, CASE WHEN i % 3 = 0 THEN '{Other}' ELSE '{First}' END FROM generate_series(100, 1899) i;
            INSERT INTO notes SELECT id, i::text FROM users, generate_series(1, 40) i WHERE id BETWEEN 100 AND 129
            """);
        Host.Cluster.Net.Model.Partition(WanSide.Nodes([.. ScenarioHost.NodesOf("europe-west1")]), CutDirection.Both);
        Host.RunFor(15_000);

        var (rows, page) = (new List<string>(), default(TenantPage));
        do
        {
            page = Ok(Host.Ask(Europe + (rows.Count % 3), store =>
                store.ReadTenantAsync(Root, KeyOf(First), page?.At, page?.Pending ?? [], SqlHost.Patient, default)));
            Assert.All(page.Rows.Where(_ => page.Table == "notes"), note => Assert.Contains($"users {note.Key[0]}", rows));
            rows.AddRange(page.Rows.Select(row => $"{page.Table} {string.Join(' ', row.Key)}"));
        }
        while (!page.Pending.IsEmpty);

        Assert.Equal((6 + 1_200 + 800, rows.Count), (rows.Count, rows.Distinct().Count()));
    }

    [Fact]
    [Long]
    public void A_tenant_is_shown_and_restored_while_the_primary_region_is_lost_but_not_erased()
    {
        var at = _story.Now();
        _story.Run($"UPDATE users SET name = 'wrong' WHERE tenant = '{First}'");
        Host.Crash(ScenarioHost.NodesOf("us-east1"));
        Host.RunFor(15_000);

        var report = Ok(Host.Ask(Europe, store => store.DescribeTenantAsync(Root, KeyOf(First), SqlHost.Patient, default)));
        Assert.Equal(6, report.Tables.Sum(static table => table.Rows));
        Assert.Contains(report.Unchecked, static one => one.Contains("the region us-east1", StringComparison.Ordinal));
        Assert.Equal(2, Ok(_story.Restore(First, at)).Updated);

        var erasure = Host.Ask(Europe, store => store.EraseRowsAsync(Root, [KeyOf(First)], SqlHost.Patient, default));
        Assert.Equal(GeoErrorKind.QuorumUnavailable, erasure.Error?.Kind);
        Assert.Equal("2", _story.Run($"SELECT count(*) FROM users WHERE tenant = '{First}'"));
    }

    [Fact]
    public void A_restore_undoes_the_changes_of_one_tenant_and_fires_no_trigger()
    {
        var (at, first) = (_story.Now(), _story.Dump(Secret));
        _story.Run("""
            UPDATE users SET email = email || '!'; DELETE FROM notes WHERE author IN (11, 21); DELETE FROM users WHERE id IN (11, 21);
            INSERT INTO users SELECT id + 5, tenant, 'b@' || tenant FROM users; UPDATE notes SET author = author + 5
            """);
        _story.Run("""
            CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''fired''; END';
            CREATE TRIGGER refuse BEFORE INSERT OR UPDATE OR DELETE ON users FOR EACH ROW EXECUTE FUNCTION refuse()
            """);
        var other = _story.Dump(Other);

        var restored = Ok(_story.Restore(First, at));

        Assert.Equal((first, other), (_story.Dump(Secret), _story.Dump(Other)));
        Assert.Equal((3, 1, 2), (restored.Inserted, restored.Updated, restored.Deleted));
        Assert.Equal("10", _story.Run($"SELECT id FROM users WHERE email = 'a@{First}'"));
        Assert.True(Ok(_story.Restore(First, at)) is { Inserted: 0, Updated: 0, Deleted: 0 });
    }

    [Fact]
    [Long]
    public void A_deleted_tenant_comes_back_to_its_region_and_a_moved_one_stays()
    {
        var (at, all) = (_story.Now(), _story.Dump());
        _story.Run($"DELETE FROM notes; DELETE FROM users WHERE tenant = '{First}'; DELETE FROM tenants WHERE id = '{First}'");
        _story.Run($"UPDATE tenants SET region = 'us-west1' WHERE id = '{Other}'");

        Ok(Host.Ask(East, store => store.RestoreTenantAsync(Root, KeyOf(First), at, SqlHost.Patient, default)));
        var moved = Ok(_story.Restore(Other, at));

        Assert.Equal((all, 2, 0), (_story.Dump(), moved.Inserted, moved.Updated));
        Assert.Equal(
            "europe-west1us-west1",
            string.Concat(((int[])[1, 2]).Select(id => _story.Run($"SELECT DISTINCT region FROM notes WHERE author / 10 = {id}"))));
    }

    [Theory]
    [InlineData("UPDATE users SET tenant = 'other' WHERE id = 11")]
    [InlineData("UPDATE users SET email = NULL WHERE id = 10; UPDATE users SET email = 'a@SECRET-1' WHERE id = 20")]
    [Long]
    public void A_restore_that_needs_a_key_of_another_tenant_changes_nothing(string change) => AssertRefused(change);

    [Fact]
    [Long]
    [ShowsPlantedBug(TenantRestore.BugTouchesOthers, "Assert.NotNull() Failure")]
    public void A_restore_does_not_cascade_to_another_tenant()
    {
        _story.Run("ALTER TABLE log ADD author int REFERENCES users ON DELETE CASCADE");
        AssertRefused($"INSERT INTO users VALUES (12, '{First}'); INSERT INTO log VALUES (3, '{Other}', 'about', 12)");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(TenantChanges.BugOmitsFollowers, "Assert.Equal() Failure")]
    public void A_copy_that_follows_the_feed_of_a_tenant_equals_the_tenant()
    {
        var (copy, start) = (new SortedSet<string>(StringComparer.Ordinal), ChangeStart.Rows);
        string[] changes =
        [
            "INSERT INTO notes VALUES (10, 'three', ''), (20, 'three', '')",
            $"UPDATE users SET tenant = '{First}' WHERE id = 20",
            $"UPDATE users SET tenant = '{Other}' WHERE id = 11",
            $"UPDATE tenants SET region = 'us-east1' WHERE id = '{Other}'",
            $"UPDATE users SET tenant = '{Other}' WHERE id = 10",
            "DELETE FROM notes WHERE author = 20; DELETE FROM users WHERE id = 20",
        ];
        foreach (var change in changes.Prepend("SELECT 1"))
        {
            _story.Run(change);
            for (var (until, resolved) = (_story.Now(), HlcTimestamp.Zero); resolved < until;)
            {
                var page = Ok(Host.Ask(Europe, store => store.ReadTenantChangesAsync(Root, KeyOf(First), start, SqlHost.Patient, default)));
                foreach (var one in page.Changes.Where(static one => one.Table == "notes"))
                {
                    _ = one.Row is null ? copy.Remove(one.Key[1].AsString() + one.Key[0]) : copy.Add(one.Key[1].AsString() + one.Key[0]);
                }

                (start, resolved) = (new ChangeStart.After(page.Cursor), page.Resolved);
            }

            var notes = $"FROM notes JOIN users u ON u.id = author WHERE tenant = '{First}'";
            Assert.Equal(
                (change, _story.Run($"SELECT coalesce(string_agg(title || author, ',' ORDER BY title || author), '') {notes}")),
                (change, string.Join(',', copy)));
        }
    }

    [Fact]
    [Long]
    public void Functions_of_SQL_show_restore_and_erase_a_tenant_but_not_in_a_transaction()
    {
        _story.Now();
        var time = _story.Run("SELECT now()::text");
        Host.RunFor(1_000);
        _story.Run("DELETE FROM notes");
        var session = new SimSqlConnection(Host.StoreOf(new(Europe))!, SqlHost.Database);

        Assert.Equal(2, Ask($"SELECT geo_restore_tenant('tenants', '{Other}', '{time}')").GetProperty("inserted").GetInt32());
        Assert.Equal("europe-west1", Ask($"SELECT geo_show_tenant('tenants', ARRAY['{Other}'])").GetProperty("region").GetString());
        Assert.Equal("22P02", Send("SELECT geo_erase('users', 'ten')"));
        Assert.Equal("22023", Send("SELECT geo_erase('notes', '10')"));
        Send("BEGIN");
        Assert.Equal("25001", Send($"SELECT geo_erase('tenants', '{First}')"));
        Send("ROLLBACK");
        Assert.Equal("25001", Send($"DO $$ BEGIN PERFORM geo_erase('tenants', '{First}'); END $$"));
        var id = Send($"SELECT geo_erase('tenants', '{First}')");
        _story.End(_story.Backups.Do((store, options) => store.GetOperationAsync(id, options, default)));
        _story.AssertErased();

        string Send(string text) => Host.Ask(Europe, _ => session.QueryAsync(text)).Text;

        JsonElement Ask(string text) => JsonElement.Parse(Send(text));
    }

    private void AssertRefused(string change)
    {
        var at = _story.Now();
        _story.Run(change);
        var before = _story.Dump();

        Assert.NotNull(_story.Restore(First, at).Error);

        Assert.Equal(before, _story.Dump());
    }
}
