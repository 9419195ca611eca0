using OrleansGeo.Schema;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests that a default uses only the sequence that it was given, and that no concurrent change takes that away.</summary>
[Long]
public sealed class SequenceLinkTests
{
    private const string Create = "CREATE TABLE t (id bigint PRIMARY KEY DEFAULT nextval('s'))";
    private const string Insert = "INSERT INTO t DEFAULT VALUES RETURNING id";
    private const string Default = "SELECT column_default FROM information_schema.columns WHERE table_name = 't'";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly RowWrite s_numbered = new(WriteKind.Insert, [Datum.Null], [], Precondition.None);

    [Theory]
    [InlineData(Create, "DROP SEQUENCE s", "2BP01")]
    [InlineData("ALTER TABLE items ALTER n SET DEFAULT nextval('s')", "DROP SEQUENCE s", "2BP01")]
    [InlineData("DROP SEQUENCE s", Create, "42P01")]
    [InlineData("DROP SEQUENCE s", $"BEGIN; {Create}; COMMIT", "42P01")]
    [InlineData("DROP SEQUENCE s", "ALTER TABLE items ALTER n SET DEFAULT nextval('s')", "42P01")]
    public void A_drop_and_a_new_default_exclude_each_other(string block, string other, string state)
    {
        var story = new LockStory();
        Ok(story.Host.Define("CREATE SEQUENCE s"));
        var open = story.Begin(Europe, Serializable, block);
        var later = story.StartWaiting(story.Connect(1), other);

        Assert.Null(story.Finish(story.Start(open, "COMMIT")).Error);

        Assert.Equal(state, story.Finish(later).Text);
    }

    [Theory]
    [InlineData(Create)]
    [InlineData($"BEGIN; {Create}; COMMIT")]
    [ShowsPlantedBug(SequenceLinks.BugIgnoresDrops, "both succeeded", Create)]
    public void Exactly_one_succeeds_when_a_drop_races_a_new_default(string create)
    {
        var (story, winners) = (new LockStory(), new HashSet<bool>());
        for (var leadMs = -1_200; leadMs <= 1_200; leadMs += 50)
        {
            Ok(story.Host.Define("DROP TABLE IF EXISTS t; DROP SEQUENCE IF EXISTS s; CREATE SEQUENCE s"));
            var connection = story.Connect(Europe);
            var drop = leadMs < 0 ? story.Start(story.Connect(1), "DROP SEQUENCE s") : null;
            story.Host.RunFor(Math.Max(0, -leadMs));
            var creation = story.Start(connection, create);
            story.Host.RunFor(Math.Max(0, leadMs));
            drop ??= story.Start(story.Connect(1), "DROP SEQUENCE s");

            var (created, dropped) = (story.Finish(creation), story.Finish(drop));
            Assert.True(created.Error is not null || dropped.Error is not null, $"both succeeded with a lead of {leadMs} ms");
            Assert.Equal(created.Error is null ? "2BP01" : "42P01", (created.Error is null ? dropped : created).Text);
            Assert.True(created.Error is null || dropped.Error is null, $"both failed with a lead of {leadMs} ms");
            winners.Add(created.Error is null);
            story.Send(connection, "ROLLBACK");
        }

        Assert.Equal(2, winners.Count);
    }

    [Fact]
    public void A_new_default_follows_a_concurrent_rename()
    {
        var story = new LockStory();
        Ok(story.Host.Define("CREATE SEQUENCE s START 5"));
        var open = story.Begin(Europe, Serializable, Create);
        var rename = story.StartWaiting(story.Connect(1), "ALTER SEQUENCE s RENAME TO r");

        Assert.Null(story.Finish(story.Start(open, "COMMIT")).Error);

        Assert.Null(story.Finish(rename).Error);
        Ok(story.Host.Define("CREATE SEQUENCE s"));
        Assert.Equal("nextval('r'::regclass); 5", story.Host.Define($"{Default}; {Insert}").Text());
        var stored = story.Host.NodeOf(new(1)).System.FindTable(s_table)!.Info;
        Assert.Equal("nextval('public.r'::regclass)", stored.Spec.Columns[0].DefaultFunction);
    }

    [Fact]
    public void A_table_that_comes_back_uses_no_new_sequence_of_the_name()
    {
        var story = new BackupStory(880_058);
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}; {Insert}; DELETE FROM t"));
        Ok(story.Host.Define("DROP TABLE t; DROP SEQUENCE s; CREATE SEQUENCE s"));

        story.Do((store, options) => store.UndropTableAsync(s_table, null, options, default));

        AssertLost(story, SqlHost.Database);
    }

    [Fact]
    public void A_default_follows_its_sequence_that_comes_back_under_another_name()
    {
        var story = new BackupStory(880_059);
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}; {Insert}"));
        Ok(story.Host.Define("DROP TABLE t; DROP SEQUENCE s"));
        story.Do((store, options) => store.UndropTableAsync(s_table, null, options, default));

        story.Do((store, options) => store.UndropTableAsync(new(SqlHost.Database, "s"), "r", options, default));

        Assert.Equal("2", story.Host.Define(Insert).Text());
        story.Host.Expect("2BP01 DROP SEQUENCE r");
    }

    [Fact]
    public void A_restored_default_uses_only_its_own_sequence()
    {
        var story = new BackupStory(880_060);
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}; ALTER SEQUENCE s OWNED BY t.id; {Insert}; DELETE FROM t"));
        story.BackUp(BackupStory.Spec("full"));

        Restore("alone", ("t", "t"));
        Restore("both", ("t", "t"), ("s", "r"));
        Restore(SqlHost.Database, ("t", "again"));

        Ok(story.Host.Define("CREATE SEQUENCE s", "alone"));
        AssertLost(story, "alone");
        Assert.Equal("nextval('r'::regclass); 2", story.Host.Define($"{Default}; {Insert}", "both").Text());
        story.Host.Expect("ok DROP TABLE t\n42P01 SELECT nextval('r')", "both");
        Assert.Equal(("23502", "2"), (story.Host.Define("INSERT INTO again DEFAULT VALUES").State(), story.Host.Define(Insert).Text()));

        void Restore(string database, params (string, string)[] tables) => story.End(story.Do((store, options) =>
            store.RestoreBackupAsync(new(new("main", "full"), database) { Tables = BackupStory.Pairs(tables) }, options, default)));
    }

    [Fact]
    public void A_restored_default_shows_the_present_name_of_its_sequence()
    {
        var story = new BackupStory(880_062);
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}"));
        story.BackUp(BackupStory.Spec("full"));
        Ok(story.Host.Define("DROP TABLE t; ALTER SEQUENCE s RENAME TO r; CREATE SEQUENCE s"));
        var restore = new RestoreSpec(new("main", "full"), SqlHost.Database) { Tables = BackupStory.Pairs(("t", "t")) };

        story.End(story.Do((store, options) => store.RestoreBackupAsync(restore, options, default)));

        Assert.Contains("nextval('public.r'::regclass)", story.Host.Define("SHOW CREATE TABLE t").Text(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_table_that_comes_back_leaves_its_sequence_to_a_new_owner()
    {
        var story = new BackupStory(880_063);
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}; ALTER SEQUENCE s OWNED BY t.id; CREATE TABLE u (id bigint)"));
        Ok(story.Host.Define("DROP TABLE t"));
        story.Do((store, options) => store.UndropTableAsync(new(SqlHost.Database, "s"), null, options, default));
        Ok(story.Host.Define("ALTER SEQUENCE s OWNED BY u.id"));

        story.Do((store, options) => store.UndropTableAsync(s_table, null, options, default));

        story.Host.Expect("ok DROP TABLE t\nok SELECT nextval('s')\nok DROP TABLE u\n42P01 SELECT nextval('s')");
    }

    [Fact]
    public void A_kept_plan_finds_an_owned_sequence_that_comes_back()
    {
        const string Restart = "SELECT setval(pg_get_serial_sequence('t', 'id'), 100)";
        var story = new BackupStory(880_064);
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}; ALTER SEQUENCE s OWNED BY t.id"));
        Ok(story.Host.Define("DROP TABLE t"));
        story.Do((store, options) => store.UndropTableAsync(s_table, null, options, default));
        Ok(story.Host.Define(Restart));

        story.Do((store, options) => store.UndropTableAsync(new(SqlHost.Database, "s"), null, options, default));

        Assert.Equal("100", story.Host.Define(Restart).Text());
    }

    [Fact]
    public void Rewrites_of_a_table_do_not_hold_its_sequence()
    {
        var story = new LockStory();
        Ok(story.Host.Define($"CREATE SEQUENCE s; {Create}; ALTER TABLE t ADD n int; {Insert}"));

        story.Begin(Europe, Serializable, "ALTER TABLE t ALTER n TYPE text; ALTER TABLE t ALTER n TYPE int USING n::int");

        Assert.Null(story.Host.NodeOf(new(1)).System.FindTable(new(SqlHost.Database, "s"))!.Info.Hold);
    }

    [Fact]
    public void REST_cannot_create_a_default_without_its_sequence()
    {
        var story = new BackupStory(880_061);
        ColumnSpec id = new("id", DatumType.Int64, Nullable: false, DefaultFunction: "nextval('public.s'::regclass)");
        var table = new TableSpec("t", [id], ["id"], new TableLocality.Regional());

        var refused = story.Try((store, options) => store.CreateTableAsync(SqlHost.Database, table, options, default));

        Assert.Equal("sequence-not-found", refused.Error?.Code);
        Ok(story.Host.Define("CREATE SEQUENCE s"));
        story.Do((store, options) => store.CreateTableAsync(SqlHost.Database, table, options, default));
        story.Host.Expect($"ok {Insert}\n2BP01 DROP SEQUENCE s");
    }

    // The database has a new sequence s.
    private static void AssertLost(BackupStory story, string database)
    {
        var write = story.Try((store, options) => store.WriteRowAsync(new(database, "t"), s_numbered, options, default));
        Assert.Equal("42P01", write.Error?.Facts?[SqlFacts.State]);
        story.Host.Expect(
            $"""
            42P01 {Insert}
            42P01 CREATE TABLE u (LIKE t INCLUDING DEFAULTS)
            ok ALTER TABLE t ALTER id TYPE int
            42P01 {Insert}
            ok ALTER TABLE t ALTER id SET DEFAULT nextval('s')
            ok {Insert}
            """,
            database);
    }
}
