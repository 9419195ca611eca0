using OrleansGeo.Schema;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>Tests that a recovered table neither acts on the tables in use, nor comes back with another meaning.</summary>
public sealed class RecoveredTableTests
{
    private const string LeftOut = "without trigger unbook, default of column n";
    private const string Plain = "CREATE OR REPLACE FUNCTION plain(s text) RETURNS text LANGUAGE sql IMMUTABLE AS";
    private const string Changed = "function-changed";
    private const string Relabel = "ALTER TYPE plan RENAME VALUE 'pro' TO 'legacy'; ALTER TYPE plan ADD VALUE 'pro'";
    private const string Harmless = """
        ALTER TYPE plan ADD VALUE 'gold'; ALTER TABLE k ALTER b TYPE text;
        CREATE OR REPLACE FUNCTION f(x int) RETURNS text LANGUAGE sql AS 'SELECT x::text'
        """;

    private const string Cars = $"""
        {Plain} 'SELECT lower(s)'; CREATE TABLE t (id int PRIMARY KEY, plate text); CREATE UNIQUE INDEX by_plate ON t (plain(plate));
        INSERT INTO t VALUES (1, 'B 1')
        """;

    private const string Entries = """
        CREATE TABLE accounts (id int PRIMARY KEY, total int); INSERT INTO accounts VALUES (1, 10); CREATE SEQUENCE s;
        CREATE TABLE t (id int PRIMARY KEY, account int REFERENCES accounts, n bigint DEFAULT nextval('s')); INSERT INTO t VALUES (1, 1);
        CREATE TABLE notes (entry int REFERENCES t ON DELETE CASCADE); INSERT INTO notes VALUES (1);
        CREATE FUNCTION unbook() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE accounts SET total = 0; RETURN NULL; END';
        CREATE TRIGGER unbook AFTER DELETE ON t FOR EACH ROW EXECUTE FUNCTION unbook()
        """;

    private const string Checked = """
        CREATE TABLE t (id int, a int, CONSTRAINT whole CHECK (t IS NOT NULL)); INSERT INTO t VALUES (1, 1);
        CREATE FUNCTION ok(r t) RETURNS bool LANGUAGE sql AS 'SELECT r.a > 0'; ALTER TABLE t ADD CONSTRAINT fits CHECK (ok(t));
        CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
        CREATE TRIGGER fitting AFTER INSERT ON t FOR EACH ROW WHEN (ok(NEW)) EXECUTE FUNCTION pass()
        """;

    private static readonly TableRef s_table = new(Database, "t");

    private readonly BackupStory _story = new(880_101);

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(DetachedTables.BugKeepsLinks, "Expected: 10 1 2")]
    public void A_copy_does_not_act_on_the_tables_in_use()
    {
        Ok(Host.Define(Entries));

        var copy = _story.End(Ok(Copy(s_table, at: null)));

        AssertDetached();
        Assert.EndsWith(LeftOut, copy.What, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void A_table_that_is_restored_under_another_name_does_not_act_on_the_tables_in_use()
    {
        Ok(Host.Define(Entries));
        _story.BackUp(Spec("b"));

        var restore = _story.End(Ok(Restore("old")));

        AssertDetached();
        Assert.EndsWith(LeftOut, restore.What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_table_that_comes_back_under_another_name_does_not_act_on_the_tables_in_use()
    {
        Ok(Host.Define(Entries));
        Ok(Host.Define("DROP TABLE t CASCADE"));

        var back = Ok(Undrop("old"));

        AssertDetached();
        Assert.Equal(["trigger unbook", "default of column n"], back.LeftOut);
        Assert.Equal([ForeignKeyOutcome.OtherName, ForeignKeyOutcome.OtherName], back.ForeignKeys.Select(static key => key.Outcome));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_rows_of_a_copy_are_not_given_to_a_function_for_the_rows_of_its_original(bool isRestored)
    {
        Ok(Host.Define(Checked));
        _story.BackUp(Spec("b"));

        var copy = _story.End(Ok(isRestored ? Restore("old") : Copy(s_table, at: null)));

        Host.Expect("ok ALTER TABLE t DROP id\nok INSERT INTO old VALUES (0, 1)\n23514 INSERT INTO old VALUES (1, NULL)", Database);
        Assert.EndsWith("without trigger fitting, check fits", copy.What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_table_comes_back_before_the_functions_for_its_rows()
    {
        Ok(Host.Define(Checked));
        Ok(Host.Define("DROP TABLE t CASCADE"));

        Assert.Equal(["trigger fitting", "check fits"], Ok(Undrop(name: null)).LeftOut);

        Ok(_story.Try(static (store, options) => store.UndropTableWithReportAsync(new(Database, "ok()"), null, options, default)));
        Assert.Equal("1", Host.Define("SELECT count(*) FROM t WHERE ok(t)").Text());
    }

    [Fact]
    public void A_client_of_an_earlier_version_gets_only_reasons_that_it_can_decode()
    {
        Ok(Host.Define(Entries));
        Ok(Host.Define("DROP TABLE t CASCADE"));

        var back = _story.Do((store, options) =>
            store.UndropTableWithReportAsync(s_table, "old", options with { FieldVersion = (byte)ClusterVersions.Minimum }, default));

        Assert.Equal([ForeignKeyOutcome.TableChanged], back.ForeignKeys.Select(static key => key.Outcome).Distinct());
    }

    [Fact]
    public void The_order_of_foreign_keys_is_restored_only_when_all_nodes_can_read_it()
    {
        Ok(Host.Define("""
            CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE t (id int); CREATE TABLE newer (id int REFERENCES parent);
            ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES parent
            """));
        _story.BackUp(Spec("b"));
        Host.Cluster.Net.Loses = static (_, message) => message is VersionReport;
        OlderBuild.SetVersion(Host, ClusterVersions.Minimum);
        Host.RunFor(2_000);

        var restore = _story.Try(static (store, options) => store.RestoreBackupAsync(new(new("main", "b"), "copy"), options, default));

        Assert.Equal("upgrade-needed", restore.Error?.Code);
    }

    [Fact]
    [Long]
    public void A_table_that_comes_back_under_its_own_name_keeps_its_triggers_and_keys()
    {
        Ok(Host.Define(Entries));
        Ok(Host.Define("DROP TABLE t CASCADE"));

        Assert.Empty(Ok(Undrop(name: null)).LeftOut);

        Assert.Equal("0 0", Host.Define("DELETE FROM t; SELECT total, (SELECT count(*) FROM notes) FROM accounts").Text());
    }

    [Fact]
    [ShowsPlantedBug(IndexedFunctions.BugKeepsOldBodies, "function-changed")]
    public void An_index_does_not_come_back_with_the_former_body_of_its_function()
    {
        Ok(Host.Define(Cars));
        var dropped = s_table with { Table = $"t@{Host.TableOf("t").Id}" };
        Ok(Host.Define($"DROP TABLE t; {Plain} 'SELECT upper(s)'"));

        Assert.Equal("function-changed", Undrop(name: null).Error?.Code);
        Assert.EndsWith("without index by_plate", _story.End(Ok(Copy(dropped, at: null))).What, StringComparison.Ordinal);

        Ok(Host.Define($"{Plain} 'SELECT lower(s)'"));
        Ok(Undrop(name: null));
        Host.Expect("23505 INSERT INTO t VALUES (2, 'b 1')\nok INSERT INTO old VALUES (2, 'b 1')");
    }

    [Fact]
    [Long]
    public void An_index_of_a_backup_or_of_the_past_is_not_restored_with_the_former_body_of_its_function()
    {
        Ok(Host.Define(Cars));
        var backup = _story.BackUp(Spec("b"));
        Ok(Host.Define($"DROP INDEX by_plate; {Plain} 'SELECT upper(s)'"));

        Assert.EndsWith("without index by_plate", _story.End(Ok(Copy(s_table, backup.At))).What, StringComparison.Ordinal);
        Assert.EndsWith("without index by_plate", _story.End(Ok(Restore("restored"))).What, StringComparison.Ordinal);
        Ok(Host.Define("DROP TABLE t"));
        Assert.Equal("function-changed", Restore("t").Error?.Code);
    }

    [Fact]
    [Long]
    public void A_copy_fails_if_the_function_of_an_index_changes_before_its_end()
    {
        Ok(Host.Define(Cars));
        var id = Ok(Copy(s_table, at: null)).Id;

        Ok(Host.Define($"DROP INDEX by_plate; {Plain} 'SELECT upper(s)'"));

        Host.RunUntil(() => Host.Cluster.View.Operations[id].HasEnded, 60_000, "the copy does not end");
        Assert.Equal(OperationState.Failed, Host.Cluster.View.Operations[id].State);
    }

    [Fact]
    public void Rows_do_not_come_back_with_a_label_that_means_another_value()
    {
        Ok(Host.Define("CREATE TYPE plan AS ENUM ('free', 'pro'); CREATE TABLE t (p plan[]); INSERT INTO t VALUES ('{pro}')"));
        var dropped = s_table with { Table = $"t@{Host.TableOf("t").Id}" };
        Ok(Host.Define("DROP TABLE t; ALTER TYPE plan RENAME VALUE 'pro' TO 'legacy'; ALTER TYPE plan ADD VALUE 'pro'"));

        Assert.Equal(("type-changed", "type-changed"), (Undrop(name: null).Error?.Code, Copy(dropped, at: null).Error?.Code));

        Ok(Host.Define("ALTER TYPE plan RENAME VALUE 'pro' TO 'new'; ALTER TYPE plan RENAME VALUE 'legacy' TO 'pro'"));
        Ok(Undrop(name: null));
        Assert.Equal("{legacy}", Host.Define("ALTER TYPE plan RENAME VALUE 'pro' TO 'legacy'; SELECT p::text FROM t").Text());
    }

    [Theory]
    [InlineData("SELECT id FROM k WHERE p = 'pro'", Relabel, "type-changed")]
    [InlineData("SELECT 'pro'::plan < 'free'", Relabel, "type-changed")]
    [InlineData("SELECT a / 2 FROM k", "ALTER TABLE k ALTER a TYPE numeric", "type-changed")]
    [InlineData("SELECT f(1)", "DROP FUNCTION f(int); CREATE FUNCTION f(x numeric) RETURNS int LANGUAGE sql AS 'SELECT 7'", Changed)]
    [InlineData("SELECT f(a) FROM k WHERE p = 'pro'", Harmless, null)]
    [ShowsPlantedBug(UsedObjects.BugIgnoresChanges, "Expected: type-changed", "SELECT 'pro'::plan < 'free'", Relabel, "type-changed")]
    [Long]
    public void A_view_does_not_come_back_with_another_meaning(string query, string change, string? refusal)
    {
        Ok(Host.Define($"""
            CREATE TYPE plan AS ENUM ('free', 'pro'); CREATE TABLE k (id int PRIMARY KEY, a int, b int, p plan);
            CREATE FUNCTION f(x text, y int) RETURNS text LANGUAGE sql AS 'SELECT x';
            CREATE FUNCTION f(x int) RETURNS text LANGUAGE sql AS 'SELECT (x + 1)::text';
            CREATE VIEW t AS {query}
            """));
        Ok(Host.Define("DROP VIEW t"));

        Ok(Host.Define(change));

        Assert.Equal(refusal, Undrop(name: null).Error?.Code);
    }

    [Fact]
    [Long]
    public void A_view_keeps_its_triggers_under_another_name()
    {
        Ok(Host.Define("""
            CREATE TABLE k (id int PRIMARY KEY); INSERT INTO k VALUES (1); CREATE VIEW t AS TABLE k;
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER keep INSTEAD OF DELETE ON t FOR EACH ROW EXECUTE FUNCTION keep()
            """));
        Ok(Host.Define("DROP VIEW t"));

        Ok(Undrop("old"));

        Ok(Host.Define("DELETE FROM old"));
        Assert.Equal("1", Host.Define("TABLE k").Text());
    }

    [Fact]
    [Long]
    public void A_view_that_is_restored_with_its_table_under_other_names_loses_its_triggers()
    {
        Ok(Host.Define("""
            CREATE TABLE k (id int PRIMARY KEY); INSERT INTO k VALUES (1); CREATE VIEW t AS TABLE k;
            CREATE FUNCTION remove() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN DELETE FROM k; RETURN OLD; END';
            CREATE TRIGGER remove INSTEAD OF DELETE ON t FOR EACH ROW EXECUTE FUNCTION remove()
            """));
        _story.BackUp(Spec("b"));

        var restore = _story.End(Ok(_story.Try((store, options) => store.RestoreBackupAsync(
            new(new("main", "b"), Database) { Tables = Pairs(("t", "old"), ("k", "old_k")) }, options, default))));

        Ok(Host.Define("DELETE FROM old"));
        Assert.Equal("1 0", Host.Define("SELECT count(*), (SELECT count(*) FROM old_k) FROM k").Text());
        Assert.EndsWith("without trigger remove", restore.What, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void A_view_keeps_its_triggers_if_its_table_is_restored_for_use()
    {
        Ok(Host.Define("""
            CREATE TABLE k (id int PRIMARY KEY); INSERT INTO k VALUES (1); CREATE VIEW t AS TABLE k;
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER keep INSTEAD OF DELETE ON t FOR EACH ROW EXECUTE FUNCTION keep()
            """));
        _story.BackUp(Spec("b"));
        Ok(Host.Define("DROP TABLE k CASCADE"));

        _story.End(Ok(_story.Try((store, options) => store.RestoreBackupAsync(
            new(new("main", "b"), Database) { Tables = Pairs(("t", "old"), ("k", "k")) }, options, default))));

        Ok(Host.Define("DELETE FROM old"));
        Assert.Equal("1", Host.Define("TABLE k").Text());
    }

    [Fact]
    [Long]
    public void A_table_whose_goal_needs_more_regions_than_are_left_reports_that_it_has_lost_it()
    {
        Ok(Host.Define("CREATE TABLE t (id int PRIMARY KEY) SURVIVE REGION FAILURE"));
        _story.BackUp(Spec("b"));
        Ok(Host.Define("DROP TABLE t, regional"));
        Ok(Host.Define($"ALTER DATABASE {Database} DROP REGION \"europe-west1\""));

        Assert.Equal(["survival goal region"], Ok(Undrop(name: null)).LeftOut);
        Assert.EndsWith("without survival goal region of t", _story.End(Ok(Restore("old"))).What, StringComparison.Ordinal);
    }

    private void AssertDetached()
    {
        Ok(Host.Define("INSERT INTO old VALUES (2, 2); DELETE FROM old"));
        Assert.Equal("10 1 2", Host.Define("SELECT total, (SELECT count(*) FROM notes), nextval('s') FROM accounts").Text());
    }

    private GeoResult<OperationInfo> Copy(TableRef table, HlcTimestamp? at) =>
        _story.Try((store, options) => store.CopyTableAsync(table, "old", at, options, default));

    private GeoResult<UndroppedTable> Undrop(string? name) =>
        _story.Try((store, options) => store.UndropTableWithReportAsync(s_table, name, options, default));

    private GeoResult<OperationInfo> Restore(string name) => _story.Try((store, options) =>
        store.RestoreBackupAsync(new(new("main", "b"), Database) { Tables = Pairs(("t", name)) }, options, default));
}
