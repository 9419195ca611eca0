using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Levels.LevelStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>Tests geo.isolation_levels, and the hints that name it.</summary>
[Long]
public sealed class LevelSettingTests
{
    private const string Shown = "SHOW transaction_isolation; SELECT current_setting('default_transaction_isolation')";

    private readonly LevelStory _story = new();

    [Fact]
    public void The_setting_of_a_database_makes_read_committed_the_default()
    {
        Ok(_story.Host.Define($"ALTER DATABASE {SqlHost.Database} {Postgres}"));
        var connection = new SimSqlConnection(_story.Host.StoreOf(new(Europe))!, SqlHost.Database);
        _story.Host.Ask(Europe, _ => connection.SendAsync(new(connection.Session, []) { IsStart = true }));

        Assert.Equal("read committed; read committed; 10", _story.Send(connection, $"BEGIN; {Shown}; {Sales}"));
        _story.Sell();
        Assert.Equal("11", _story.Send(connection, $"{Sales}; COMMIT"));
        Assert.Equal("serializable; serializable", _story.Send(connection, $"SET default_transaction_isolation = serializable; {Shown}"));
        Assert.Equal("serializable; serializable", _story.Send(connection, $"RESET ALL; SET geo.isolation_levels = serializable; {Shown}"));
    }

    [Theory]
    [InlineData(BeginSnapshot, "")]
    [InlineData("BEGIN ISOLATION LEVEL REPEATABLE READ", "40001")]
    public void Only_the_setting_lets_repeatable_read_commit_after_its_reads_have_changed(string begin, string outcome)
    {
        var connection = _story.Begin(Europe, $"{begin}; {Sales}");
        _story.Sell();

        Assert.Equal(outcome, _story.Send(connection, "INSERT INTO items (id, u) VALUES (5, 5); COMMIT"));
    }

    [Fact]
    public void A_block_keeps_its_level()
    {
        var connection = _story.Begin(Europe, $"{BeginSnapshot}; {Sales}; SAVEPOINT a");
        _story.Sell();

        Assert.Equal("25001", _story.Send(connection, "SET geo.isolation_levels = serializable"));
        Assert.Equal("10", _story.Send(connection, $"ROLLBACK TO a; RESET ALL; {Stock}; INSERT INTO stock VALUES (2, 0); COMMIT"));
    }

    [Fact]
    public void A_snapshot_of_a_global_table_outlasts_reset_all()
    {
        var story = new LevelStory("GLOBAL");
        var connection = story.Begin(Europe, $"{BeginSnapshot}; {Sales}");
        story.Sell();
        story.Host.RunFor(3_000);
        Assert.Equal("10", story.Send(connection, $"RESET ALL; INSERT INTO sales VALUES (2, 0); {Sales}"));

        Assert.Equal("10", story.Send(connection, Stock));
        Assert.Equal("serializable", story.Send(connection, $"COMMIT; SHOW {SessionSettings.Levels}"));
    }

    [Fact]
    public void A_large_result_under_a_snapshot_has_the_rows_of_a_truncated_table()
    {
        var connection = _story.Begin(2, $"{BeginSnapshot}; {Sales}");
        Ok(_story.Host.Query(1, "UPDATE stock SET id = 2"));
        Assert.Equal("", _story.Send(connection, "TRUNCATE stock; INSERT INTO stock VALUES (3, 7)"));

        var large = _story.Ask(connection, "SELECT stock.v, repeat('x', 100000) FROM stock, sales, generate_series(1, 200)");
        Assert.Equal("7", large.Rows.First()[0]);
    }

    [Fact]
    public void A_statement_without_begin_commits_although_the_rows_that_it_reads_keep_changing()
    {
        var isDone = false;
        _story.Host.Begin(async () =>
        {
            for (var writer = new SimSqlConnection(_story.Host.StoreOf(new(1))!, SqlHost.Database); !isDone;)
            {
                await writer.QueryAsync("UPDATE sales SET v = v + 1; SELECT pg_sleep(0.05)");
            }
        });

        const string Slow = $"UPDATE stock SET v = ({Sales} WHERE pg_sleep(0.7 + id * 0) IS NOT NULL)";
        Assert.Equal("", _story.Send(_story.Begin(1, Postgres), Slow));

        // A request of REST stays serializable. Its deadline passes in a statement or between two attempts.
        Assert.Equal(GeoErrorKind.DeadlineExceeded, _story.Host.Query(1, Slow).Error?.Kind);
        isDone = true;
    }

    [Theory]
    [InlineData("BEGIN")]
    [InlineData("BEGIN ISOLATION LEVEL REPEATABLE READ")]
    public void An_optimistic_transaction_must_be_serializable(string begin)
    {
        var connection = _story.Begin(Europe, $"{Postgres}; SET {SessionSettings.Optimistic} = on; COMMIT");

        Assert.Equal("0A000", _story.Send(connection, $"{begin}; {Sales}"));
        Assert.Equal("10", _story.Send(connection, $"ROLLBACK; BEGIN ISOLATION LEVEL SERIALIZABLE; {Sales}"));
    }

    [Fact]
    public void A_snapshot_works_with_changes_of_the_schema_and_large_results()
    {
        var connection = _story.Begin(2, $"{BeginSnapshot}; {Sales}");
        Ok(_story.Host.Query(1, "UPDATE stock SET v = 9"));

        var large = _story.Ask(connection, "SELECT v, repeat('x', 100000) FROM stock, generate_series(1, 200)");
        Assert.Equal("10", large.Rows.First()[0]);
        Assert.Equal("", _story.Send(connection, "ROLLBACK"));

        connection = _story.Begin(2, $"{BeginSnapshot}; {Sales}");
        Assert.Equal("9; 10", _story.Send(connection, "ALTER TABLE stock ALTER v TYPE text; CREATE TABLE copy AS SELECT v FROM sales; "
            + "SELECT v FROM stock; TABLE copy; COMMIT"));
    }

    [Theory]
    [InlineData("BEGIN", "INSERT INTO stock VALUES (2, 0); COMMIT", "ALTER DATABASE … SET geo.isolation_levels = postgresql")]
    [InlineData(BeginSnapshot, "UPDATE sales SET v = 0", "READ COMMITTED, the default with geo.isolation_levels = postgresql")]
    public void The_hint_of_a_conflict_names_the_table_the_writer_and_the_setting(string begin, string write, string advice)
    {
        var connection = _story.Begin(Europe, $"{begin}; {Sales}");
        var winner = _story.Host.Query(1, "UPDATE sales SET v = 0").Meta.ReadTimestamp;

        var facts = _story.Ask(connection, write).Error!.Facts!;
        Assert.Equal(("40001", $"{winner}"), (facts[SqlFacts.State], facts[SqlFacts.Writer]));
        Assert.StartsWith("The transaction that committed at 2026-01-01 00:00:", facts[SqlFacts.Hint], StringComparison.Ordinal);
        Assert.Contains("has changed or locked rows of sales", facts[SqlFacts.Hint], StringComparison.Ordinal);
        Assert.Contains(advice, facts[SqlFacts.Hint], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DELETE FROM stock", "INSERT INTO sales VALUES (2, 0); COMMIT")]
    [InlineData("UPDATE stock SET v = 0", "INSERT INTO sales VALUES (2, 0); COMMIT")]
    [InlineData("UPDATE stock SET v = 0", "UPDATE stock SET v = 1")]
    public void The_hint_names_the_writer_of_a_table_in_another_region(string winning, string losing)
    {
        var story = new LevelStory(InEurope);
        Ok(story.Host.Define("CREATE INDEX ON stock (v)"));
        var connection = story.Begin(1, $"BEGIN; {Sales}; {Stock}");
        var winner = story.Host.Query(Europe, winning).Meta.ReadTimestamp;

        Assert.Equal($"{winner}", story.Ask(connection, losing).Error!.Facts!.GetValueOrDefault(SqlFacts.Writer));
    }
}
