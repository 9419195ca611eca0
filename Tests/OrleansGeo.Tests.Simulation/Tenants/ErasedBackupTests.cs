using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Tenants.OperatedTenants;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that a backup still restores after an erasure, without the erased rows and with all others.</summary>
public sealed class ErasedBackupTests
{
    private readonly OperatedTenants _story = new();

    private ScenarioHost Host => _story.Host;

    private BackupStory Backups => _story.Backups;

    [Fact]
    [Long]
    public void A_foreign_key_to_an_erased_row_is_restored_as_not_valid()
    {
        _story.Run("""
            CREATE TABLE invoices (id int PRIMARY KEY, payer int CONSTRAINT paid_by REFERENCES users);
            CREATE TABLE visits (id int PRIMARY KEY, guest int CONSTRAINT made_by REFERENCES users ON DELETE SET NULL)
            """);
        _story.Run("INSERT INTO invoices VALUES (1, 10), (2, 20); INSERT INTO visits VALUES (1, 10)");
        Backups.BackUp(BackupStory.Spec("before"));
        _story.Run("DELETE FROM invoices");
        _story.End(_story.BeginErasure());

        var restore = Restore("before");

        Assert.Contains("paid_by of invoices", restore.What, StringComparison.Ordinal);
        Assert.Equal(_story.Dump(), _story.Dump(database: "restored"));
        Assert.Equal(("2", "0"), (Query("SELECT count(*) FROM invoices"), Query("SELECT count(guest) FROM visits")));
        Assert.Equal("paid_by", Query("SELECT conname FROM pg_constraint WHERE NOT convalidated"));
        _story.EndErasures();
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void A_backup_is_restored_although_the_action_of_a_foreign_key_fails()
    {
        _story.Run("CREATE TABLE visits (id int PRIMARY KEY, guest int CHECK (guest IS NOT NULL) REFERENCES users ON DELETE SET NULL)");
        _story.Run("INSERT INTO visits VALUES (1, 10)");
        Backups.BackUp(BackupStory.Spec("before"));
        _story.Run("DELETE FROM visits");
        _story.End(_story.BeginErasure());

        Restore("before");

        Assert.Equal((_story.Dump(), "10"), (_story.Dump(database: "restored"), Query("SELECT guest FROM visits")));
    }

    [Fact]
    [Long]
    public void A_restore_deletes_an_erased_row_that_has_expired_since_the_backup()
    {
        _story.Run("CREATE TABLE logins (id text PRIMARY KEY, name text UNIQUE, until timestamptz) WITH (expire_column = 'until')");
        _story.Run("INSERT INTO logins VALUES ('PRIVATE', 'PRIVATE n', now() + interval '30 seconds'), ('b', 'b', null)");
        Backups.BackUp(BackupStory.Spec("before"));
        _story.End(Backups.Do(static (store, options) => store.EraseRowsAsync(NameOf("logins"), [KeyOf("PRIVATE")], options, default)));

        Restore("before");

        Assert.Equal("b", Query("SELECT id FROM logins"));
        _story.EndErasures();
        _story.AssertErased("PRIVATE");
    }

    [Fact]
    [Long]
    public void An_erasure_in_another_database_of_the_same_name_leaves_a_backup_whole()
    {
        var rows = _story.Dump();
        Backups.BackUp(BackupStory.Spec("before"));
        var spec = DropDatabase().Spec with { Name = SqlHost.Database };
        Backups.Do((store, options) => store.CreateDatabaseAsync(spec, options, default));
        Host.RunFor(5_000);
        _story.Run("CREATE TABLE tenants (id text PRIMARY KEY)");

        var report = _story.End(_story.BeginErasure(Other)).Erasure!;

        Restore("before");
        Assert.Equal(rows, _story.Dump(database: "restored"));
        Assert.Empty(report.Backups);
        Assert.Contains(report.Remains, static text => text.Contains("main/before", StringComparison.Ordinal));
        Assert.Contains(report.Remains, static text => text.Contains($"{SqlHost.Database}@", StringComparison.Ordinal));
    }

    [Fact]
    [Long]
    public void An_erasure_in_a_restored_database_marks_only_the_backups_up_to_the_restored_one()
    {
        Backups.BackUp(BackupStory.Spec("before"));
        Backups.BackUp(BackupStory.Spec("later"));
        var dropped = DroppedTables.KeptName(SqlHost.Database, DropDatabase().Id);
        Backups.Do((store, options) => store.PurgeDatabaseAsync(dropped, options, default));
        Backups.End(Backups.BeginRestore("before", SqlHost.Database));

        var report = _story.End(_story.BeginErasure()).Erasure!;

        Assert.Equal("before", Assert.Single(report.Backups).Name);
        Assert.Contains("main/later", Assert.Single(report.Remains), StringComparison.Ordinal);
        Restore("before");
        Assert.Equal(_story.Dump(Other), _story.Dump(database: "restored"));
    }

    [Fact]
    [Long]
    public void A_dropped_database_with_the_rows_must_be_purged_first()
    {
        Backups.BackUp(BackupStory.Spec("before"));
        var dropped = DroppedTables.KeptName(SqlHost.Database, DropDatabase().Id);
        Backups.End(Backups.BeginRestore("before", SqlHost.Database));

        var refusal = _story.TryErase().Error;

        Assert.Equal("dropped-table-has-rows", refusal?.Code);
        Assert.Contains(dropped, refusal!.Detail, StringComparison.Ordinal);
        Backups.Do((store, options) => store.PurgeDatabaseAsync(dropped, options, default));
        _story.End(_story.BeginErasure());
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void A_table_that_began_to_follow_after_the_backup_loses_its_erased_rows()
    {
        _story.Run("CREATE TABLE mails (id int PRIMARY KEY, tenant text, body text) LOCALITY REGIONAL BY ROW");
        _story.Run($"INSERT INTO mails VALUES (1, '{First}', 'hi'), (2, '{Other}', 'hi')");
        Backups.BackUp(BackupStory.Spec("before"));
        _story.Run("ALTER TABLE mails SET LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant)");
        Host.RunFor(20_000);
        _story.End(_story.BeginErasure());

        Restore("before");

        Assert.Equal(Other, Query("SELECT tenant FROM mails"));
    }

    [Fact]
    [Long]
    public void A_backup_of_some_tables_loses_the_erased_rows_or_is_named()
    {
        Backups.BackUp(new(new("main", "users"), new(SqlHost.Database) { Tables = ["users"] }));
        Backups.BackUp(new(new("main", "notes"), new(SqlHost.Database) { Tables = ["notes"] }));

        var report = _story.End(_story.BeginErasure()).Erasure!;

        Restore("users");
        Assert.Equal(Other, Query("SELECT DISTINCT tenant FROM users"));
        Assert.Equal("users", Assert.Single(report.Backups).Name);
        Assert.Contains("main/notes", Assert.Single(report.Remains), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void Incremental_backups_during_and_after_an_erasure_do_not_bring_its_rows_back()
    {
        Backups.BackUp(BackupStory.Spec("before"));
        var erasure = _story.BeginErasure();
        _story.AwaitActivity(erasure, "waiting 72 seconds");
        Backups.BackUp(BackupStory.Spec("during", based: "before"));
        _story.End(erasure);
        Backups.BackUp(BackupStory.Spec("after", based: "during"));

        Restore("after");
        Backups.End(Backups.BeginRestore("during", "second"));

        Assert.Equal(_story.Dump(), _story.Dump(database: "restored"));
        _story.AssertErased();
    }

    [Fact]
    [Long]
    public void An_incremental_backup_is_full_after_an_erasure_of_rows_whose_versions_were_collected()
    {
        var story = new OperatedTenants(static options => options with { VersionRetentionMs = 200_000 });
        story.Backups.BackUp(BackupStory.Spec("b0"));
        story.Run("DELETE FROM notes; DELETE FROM log; DELETE FROM users; DELETE FROM tenants");
        for (var i = 1; i <= 4; i++)
        {
            story.Host.RunFor(120_000);
            story.Backups.BackUp(BackupStory.Spec($"b{i}", based: $"b{i - 1}"));
        }

        var report = story.End(story.BeginErasure()).Erasure!;
        story.Backups.BackUp(BackupStory.Spec("after", based: "b4"));

        story.Backups.End(story.Backups.BeginRestore("after", "first"));
        story.AssertErased();
        Assert.Equal(5, report.Backups.Length);
        story.Backups.End(story.Backups.BeginRestore("b4", "second"));
        story.EndErasures();
        story.AssertErased();
    }

    [Fact]
    [Long]
    public void A_note_without_hashes_makes_a_restore_remove_the_versions_of_earlier_layers()
    {
        Backups.BackUp(BackupStory.Spec("before"));
        _story.Run("DELETE FROM notes; DELETE FROM log; DELETE FROM users; DELETE FROM tenants");
        Backups.BackUp(BackupStory.Spec("deleted", based: "before"));
        _story.End(_story.BeginErasure());

        // An incremental backup gets such a note if its moment is just after that of the erasure.
        var files = Backups.Main.Files;
        var path = files.Keys.Single(static one => one.StartsWith("deleted/", StringComparison.Ordinal)
            && one.Contains("/erased-", StringComparison.Ordinal));
        var note = BackupJson.Parse<ErasureNote>(files[path]);
        files[path] = BackupJson.Format(note with { Keys = note.Keys with { Hashes = [] } });

        Restore("deleted");
        Assert.NotNull(_story.FindOnDisks());
        Query("INSERT INTO tenants VALUES ('new')");
        _story.EndErasures();

        _story.AssertErased();
        Assert.Equal("new", Query("SELECT id FROM tenants"));
    }

    [Fact]
    [Long]
    public void A_backup_keeps_a_later_row_with_an_erased_key_when_the_erasure_restarts()
    {
        var erasure = _story.BeginErasure();
        _story.AwaitActivity(erasure, "waiting 72 seconds");
        _story.Run($"INSERT INTO tenants VALUES ('{First}', 'new'); INSERT INTO users VALUES (10, '{First}', 'new', 'new')");
        Backups.BackUp(BackupStory.Spec("during"));
        _story.Run($"UPDATE tenants SET name = name WHERE id = '{Other}'");
        var runner = Backups.Runner;
        Host.Crash([runner]);
        Host.RunFor(10_000);
        Host.Restart([runner]);
        _story.End(erasure);

        Restore("during");
        _story.EndErasures();

        Assert.Equal(_story.Dump(), _story.Dump(database: "restored"));
    }

    [Fact]
    [Long]
    public void A_cluster_of_the_previous_version_refuses_only_a_backup_with_a_note()
    {
        var table = Backups.Create("plain", new TableLocality.Regional());
        Backups.Write(table, BackupStory.Put("a", "1"));
        var source = new BackupSource(SqlHost.Database) { Tables = ["plain"] };
        Backups.BackUp(new(new("main", "before"), source));
        _story.End(Backups.Do((store, options) => store.EraseRowsAsync(table, [KeyOf("a")], options, default)));
        Backups.BackUp(new(new("main", "after"), source));
        OlderBuild.Keep(Host);

        var refused = Backups.Try(static (store, options) => store.RestoreBackupAsync(new(new("main", "before"), "old"), options, default));

        Assert.Equal("upgrade-needed", refused.Error?.Code);
        Restore("after");
    }

    private OperationInfo Restore(string backup) => Backups.End(Backups.BeginRestore(backup, "restored"));

    private DatabaseInfo DropDatabase() =>
        Backups.Do(static (store, options) => store.DropDatabaseWithTablesAsync(SqlHost.Database, force: true, options, default));

    private string Query(string sql) =>
        Backups.Try((store, options) => store.ExecuteSqlAsync("restored", new(sql, []), ReadBound.Strong, options, default)).Text();
}
