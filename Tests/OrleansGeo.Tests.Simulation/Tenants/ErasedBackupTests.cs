using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Tenants.OperatedTenants;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that a backup still restores after an erasure, without the erased rows and with all others.</summary>
public sealed class ErasedBackupTests
{
    private readonly OperatedTenants _story = new();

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

    private OperationInfo Restore(string backup) => Backups.End(Backups.BeginRestore(backup, "restored"));

    private string Query(string sql) =>
        Backups.Try((store, options) => store.ExecuteSqlAsync("restored", new(sql, []), ReadBound.Strong, options, default)).Text();
}
