using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Backups;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Tests the records of functions with the requests outside of SQL, and with concurrent changes.</summary>
public sealed class StoredRoutineTests
{
    private const string Replace = "CREATE OR REPLACE FUNCTION f() RETURNS int RETURN";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly TableRef s_function = new(SqlHost.Database, "f()");

    [Fact]
    public void A_table_in_a_signature_stays_and_keeps_its_name()
    {
        var story = Begin();

        Assert.Equal("SETOF t", story.Host.Define("SELECT pg_get_function_result('f'::regproc)").Text());
        Assert.Equal("object-in-use", story.Try(static (store, options) => store.DropTableAsync(s_table, options, default)).Error?.Code);
        var renamed =
            story.Try(static (store, options) => store.AlterTableAsync(s_table, new TableAlteration.Rename("u"), options, default));
        Assert.Equal("object-in-use", renamed.Error?.Code);
        story.Host.Expect("ok ALTER TABLE t RENAME TO u");
        Assert.Equal("SETOF u", story.Host.Define("SELECT pg_get_function_result('f'::regproc)").Text());
    }

    [Fact]
    [Long]
    public void A_function_comes_back_only_with_the_names_that_it_knows()
    {
        var story = Begin();
        Ok(story.Host.Define("DROP TABLE t CASCADE"));

        Assert.Equal("needed-object-missing", Undrop(s_function));
        Assert.Null(Undrop(s_table, "u"));
        Assert.Equal("object-in-use", Undrop(s_function));
        Ok(story.Host.Define("ALTER TABLE u RENAME TO t"));
        Assert.Equal("invalid", Undrop(s_function, "g"));
        Assert.Null(Undrop(s_function));
        Assert.Equal("1", story.Host.Define("SELECT * FROM f()").Text());

        string? Undrop(TableRef record, string? name = null) =>
            story.Try((store, options) => store.UndropTableAsync(record, name, options, default)).Error?.Code;
    }

    [Fact]
    [Long]
    public void A_restored_function_has_its_comment_and_needs_the_restored_table()
    {
        var story = Begin();
        Ok(story.Host.Define("COMMENT ON FUNCTION f IS 'all'"));
        story.BackUp(BackupStory.Spec("full"));

        story.End(Ok(story.Try(static (store, options) => store.RestoreBackupAsync(new(new("main", "full"), "copy"), options, default))));

        Assert.Equal("1 all", story.Host.Define("SELECT id, obj_description('f'::regproc) FROM f()", "copy").Text());
        Ok(story.Host.Define("DROP TABLE t CASCADE", "copy"));
        Assert.Equal("null", story.Host.Define("SELECT to_regproc('f')", "copy").Text());
    }

    [Fact]
    [Long]
    public void A_restored_index_needs_the_restored_function()
    {
        var story = Begin();
        Ok(story.Host.Define("CREATE FUNCTION g(n int) RETURNS int IMMUTABLE RETURN n % 10; CREATE UNIQUE INDEX last_digit ON t (g(id))"));
        story.BackUp(BackupStory.Spec("full"));

        story.End(Ok(story.Try(static (store, options) => store.RestoreBackupAsync(new(new("main", "full"), "copy"), options, default))));

        Assert.Equal("23505", StateOf("INSERT INTO t VALUES (11)"));
        Assert.Equal("2BP01", StateOf("DROP FUNCTION g"));
        Ok(story.Host.Define("DROP INDEX last_digit; DROP FUNCTION g", "copy"));

        string? StateOf(string text) => story.Host.Define(text, "copy").Error?.Facts?[SqlFacts.State];
    }

    [Fact]
    [Long]
    public void A_restored_aggregate_needs_the_restored_functions()
    {
        var story = Begin();
        Ok(story.Host.Define("""
            CREATE FUNCTION total(int, int) RETURNS int RETURN $1 + $2; CREATE FUNCTION negated(int) RETURNS int RETURN -$1;
            CREATE AGGREGATE total(int) (SFUNC = total, STYPE = int, INITCOND = 4, FINALFUNC = negated)
            """));
        story.BackUp(BackupStory.Spec("full"));

        story.End(Ok(story.Try(static (store, options) => store.RestoreBackupAsync(new(new("main", "full"), "copy"), options, default))));

        Assert.Equal("-5", story.Host.Define("SELECT total(id) FROM t", "copy").Text());
        Assert.All(
            ["negated", "total(int, int)"], name => Assert.Equal("2BP01", story.Host.Define($"DROP FUNCTION {name}", "copy").State()));
    }

    [Fact]
    [Long]
    public void The_first_commit_of_a_new_name_wins()
    {
        var story = new LockStory();
        var slow = story.Begin(1, LockStory.ReadCommitted, $"{Replace} 1");

        Ok(story.Host.Define($"{Replace} 2"));

        Assert.Equal("40001", story.Send(slow, "COMMIT"));
        Assert.Equal("2", story.Send(slow, "SELECT f()"));
    }

    [Fact]
    [Long]
    public void Concurrent_replacements_take_turns_and_lose_no_overload()
    {
        var story = new LockStory();
        Ok(story.Host.Define($"{Replace} 0"));
        var first = story.Begin(1, LockStory.ReadCommitted, $"{Replace} 1; CREATE FUNCTION f(n int) RETURNS int RETURN n");

        var second = story.StartWaiting(story.Connect(LockStory.Europe), $"{Replace} 2");
        story.Send(first, "COMMIT");

        Assert.Null(story.Finish(second).Error);
        Assert.Equal("2 3", story.Send(first, "SELECT f(), f(3)"));
    }

    [Fact]
    [Long]
    public void A_function_that_returns_a_tsvector_is_stored_but_never_called()
    {
        var host = Begin().Host;

        Ok(host.Define("CREATE FUNCTION words() RETURNS tsvector LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'"));

        Assert.Equal("tsvector", host.Define("SELECT prorettype::regtype FROM pg_proc WHERE proname = 'words'").Text());
        host.Expect("0A000 SELECT words()\nok DROP FUNCTION words");
    }

    private static BackupStory Begin()
    {
        var story = new BackupStory(880_073);
        Ok(story.Host.Define("""
            CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE FUNCTION f() RETURNS SETOF t LANGUAGE sql AS 'TABLE t'
            """));
        return story;
    }
}
