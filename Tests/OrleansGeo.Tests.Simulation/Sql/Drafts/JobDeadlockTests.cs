using OrleansGeo.Expressions;
using OrleansGeo.Localities;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests that a cycle of waits ends with 40P01 if it passes through a job, or through DDL outside of a transaction.</summary>
public sealed class JobDeadlockTests
{
    private const string Unfound = "the deadlock was not found";
    private const string Build = "CREATE UNIQUE INDEX CONCURRENTLY ON items (id, n)";
    private const string Insert = "INSERT INTO items (id, u, n) VALUES (5, 5, 0)";
    private const string Lock = "LOCK TABLE items IN EXCLUSIVE MODE";
    private const string Other = "CREATE TABLE other (id bigint PRIMARY KEY, item bigint); INSERT INTO other VALUES (1, 1)";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(JobWaits.BugHidesWaits, Unfound)]
    public void A_transaction_that_an_index_build_waits_for_cannot_lock_the_table() => AskForTable(Build, Lock);

    [Long]
    [Theory]
    [InlineData(Build, "ALTER TABLE items ADD extra int")]
    [InlineData(Build, "TRUNCATE items")]
    [InlineData(Build, "DROP TABLE items")]
    [InlineData(Build, "CREATE INDEX ON items (n)")]
    [InlineData(Build, "ALTER TABLE items ALTER n TYPE text")]
    [InlineData(Build, "CREATE TABLE child (item bigint REFERENCES items)")]
    [InlineData(Build, "CREATE VIEW shown AS TABLE items; LOCK TABLE shown")]
    [InlineData(Build, "DO $$ BEGIN ALTER TABLE items RENAME n TO m; END $$")]
    [InlineData("CREATE INDEX ON items (n)", Lock)]
    [InlineData("DROP INDEX CONCURRENTLY \"byU\"", Lock)]
    public void A_transaction_that_a_job_waits_for_cannot_change_the_table(string job, string statement) => AskForTable(job, statement);

    [Long]
    [Fact]
    public void A_cycle_through_a_job_and_a_row_lock_has_one_victim()
    {
        Ok(Host.Query(1, Other));
        var (user, locker) = (_story.Begin(1, ReadCommitted, Insert), _story.Begin(Europe, ReadCommitted, "UPDATE other SET item = 2"));
        var built = _story.StartWaiting(_story.Connect(2), Build);
        var (locked, updated) = (_story.StartWaiting(locker, Lock), _story.Start(user, "UPDATE other SET item = 3"));

        AssertVictim(locker, locked);

        Assert.Null(_story.Finish(updated).Error);
        Assert.Equal("", _story.Send(user, "COMMIT"));
        Assert.Null(_story.Finish(built).Error);
    }

    [Long]
    [Fact]
    public void A_transaction_that_is_not_in_the_way_of_a_job_waits_for_it()
    {
        var user = _story.Begin(1, ReadCommitted, Insert);
        var built = _story.StartWaiting(_story.Connect(2), Build);
        var locked = _story.StartWaiting(_story.Begin(4, ReadCommitted), Lock);
        Host.RunFor(5_000);

        Assert.Equal("", _story.Send(user, "COMMIT"));

        Assert.Null(_story.Finish(built).Error);
        Assert.Null(_story.Finish(locked).Error);
    }

    [Long]
    [Theory]
    [InlineData("CREATE UNIQUE INDEX CONCURRENTLY ON spread (n)")]
    [InlineData("BEGIN; CREATE UNIQUE INDEX ON spread (n)")]
    [ShowsPlantedBug(LockHolder.BugHidesWork, Unfound, "BEGIN; CREATE UNIQUE INDEX ON spread (n)")]
    public void A_transaction_whose_row_lock_stops_a_backfill_cannot_lock_the_table(string build)
    {
        Ok(Host.Query(1, "CREATE TABLE spread (id bigint PRIMARY KEY, n bigint) LOCALITY REGIONAL BY ROW"));
        Ok(Host.Query(1, "INSERT INTO spread VALUES (1, 1), (2, 2)"));

        // Each of the two phases of the index waits for one reader, so the writer has the version of the backfill.
        var first = _story.Begin(1, ReadCommitted, "TABLE spread");
        var built = _story.StartWaiting(_story.Connect(2), build);
        var second = _story.Begin(1, ReadCommitted, "TABLE spread");
        _story.Send(first, "COMMIT");
        Host.RunFor(2_000);
        var writer = _story.Begin(3, ReadCommitted, "DELETE FROM spread WHERE id = 1");
        _story.Send(second, "COMMIT");
        Host.RunFor(2_000);
        Assert.False(built.IsCompleted);

        AssertVictim(writer, _story.Start(writer, "LOCK TABLE spread"));

        Assert.Null(_story.Finish(built).Error);
    }

    [Long]
    [Theory]
    [InlineData(Insert, Build)]
    [InlineData(Lock, Build)]
    [InlineData(Lock, "ALTER TABLE items SET LOCALITY GLOBAL")]
    [InlineData(Lock, "ALTER DATABASE geo SURVIVE REGION FAILURE")]
    [ShowsPlantedBug(AdvisorySessions.BugHidesDefinition, Unfound, Insert, Build)]
    public void A_transaction_that_DDL_waits_for_cannot_get_an_advisory_lock_of_that_session(string use, string definition)
    {
        var options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) };
        var migrator = new SimSqlConnection(Host.StoreOf(new(2))!, SqlHost.Database) { Options = options };
        _story.Send(migrator, "SELECT pg_advisory_lock(1)");
        var user = _story.Begin(1, ReadCommitted, use);
        var defined = _story.StartWaiting(migrator, definition);

        AssertVictim(user, _story.Start(user, "SELECT pg_advisory_xact_lock(1)"));

        Assert.Null(_story.Finish(defined).Error);
    }

    [Long]
    [Theory]
    [InlineData("lock_timeout", "CREATE INDEX ON items (n)", "55P03")]
    [InlineData("lock_timeout", Build, "55P03")]
    [InlineData("statement_timeout", Build, "57014")]
    public void A_timeout_cancels_an_index_build_that_a_transaction_holds_up(string setting, string build, string state)
    {
        var indexes = Host.TableOf("items").Spec.Indexes.Length;
        var (writer, builder) = (_story.Begin(1, ReadCommitted, Insert), _story.Connect(2));
        _story.Send(builder, $"SET {setting} = 600");

        var built = _story.Start(builder, build);

        Host.RunUntil(() => built.IsCompleted, 3_000, "the timeout is ignored");
        Assert.Equal((state, ""), (_story.Finish(built).State, _story.Send(writer, "COMMIT")));
        Host.RunFor(10_000);
        Assert.Equal(OperationState.Cancelled, Assert.Single(Host.Cluster.View.Operations.Values).State);
        Assert.Equal(indexes, Host.TableOf("items").Spec.Indexes.Length);
    }

    [Long]
    [Fact]
    public void A_retry_with_IF_NOT_EXISTS_does_not_take_a_cancelled_build_for_its_index()
    {
        const string Create = "CREATE INDEX IF NOT EXISTS by_n ON items (n)";
        var (writer, builder) = (_story.Begin(1, ReadCommitted, Insert), _story.Connect(2));
        _story.Send(builder, "SET lock_timeout = 600");
        Assert.Equal("55P03", _story.Send(builder, Create));

        Assert.Equal((SqlStates.ObjectInUse, ""), (_story.Send(builder, Create), _story.Send(writer, "COMMIT")));

        Host.RunFor(10_000);
        Assert.Equal("", _story.Send(builder, Create));
        Assert.Contains(Host.TableOf("items").Spec.Indexes, static index => index.Name == "by_n");
    }

    [Long]
    [Fact]
    public void A_new_column_behind_a_build_that_a_transaction_holds_up_gets_its_lock_timeout()
    {
        var (writer, migrator) = (_story.Begin(1, ReadCommitted, Insert), _story.Connect(4));
        _ = _story.StartWaiting(_story.Connect(2), Build);
        _story.Send(migrator, "SET lock_timeout = 600");

        Assert.Equal(("55P03", ""), (_story.Send(migrator, "ALTER TABLE items ADD extra int"), _story.Send(writer, "COMMIT")));
        Assert.Equal(-1, Host.TableOf("items").IndexOf("extra"));
    }

    [Long]
    [Theory]
    [InlineData("items", "INSERT INTO child VALUES (2, 1)")]
    [InlineData("child", "DELETE FROM items")]
    [InlineData("grandchild", "DELETE FROM items")]
    [InlineData("grandchild", "BEGIN; DELETE FROM items")]
    public void A_write_that_reaches_a_locked_table_by_a_foreign_key_has_a_lock_timeout_and_deadlocks(string locked, string write)
    {
        Ok(Host.Define("""
            CREATE TABLE child (id int PRIMARY KEY, item bigint REFERENCES items ON DELETE CASCADE); INSERT INTO child VALUES (1, 1);
            CREATE TABLE grandchild (id int REFERENCES child ON DELETE CASCADE); INSERT INTO grandchild VALUES (1)
            """));
        var options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) };
        var writer = new SimSqlConnection(Host.StoreOf(new(2))!, SqlHost.Database) { Options = options };
        _story.Send(writer, "SELECT pg_advisory_lock(1); SET lock_timeout = 600");
        var locker = _story.Begin(1, ReadCommitted, $"LOCK TABLE {locked}");

        Assert.Equal("55P03", _story.Send(writer, write));

        _story.Send(writer, "ROLLBACK; RESET lock_timeout");
        Task<SimSqlAnswer>[] replies = [_story.StartWaiting(writer, write), _story.Start(locker, "SELECT pg_advisory_xact_lock(1)")];
        Host.RunUntil(() => Array.Exists(replies, static one => one.IsCompleted && one.Result.State == SqlStates.Deadlock), 5_000, Unfound);
    }

    private void AskForTable(string job, string statement)
    {
        var writer = _story.Begin(1, ReadCommitted, Insert);
        var done = _story.StartWaiting(_story.Connect(2), job);

        AssertVictim(writer, _story.Start(writer, statement));

        Assert.Null(_story.Finish(done).Error);
    }

    private void AssertVictim(SimSqlConnection victim, Task<SimSqlAnswer> answer)
    {
        Host.RunUntil(() => answer.IsCompleted, 5_000, Unfound);
        Assert.Equal(SqlStates.Deadlock, _story.Finish(answer).State);
        _story.Send(victim, "ROLLBACK");
    }
}
