using static OrleansGeo.Tests.Simulation.Sql.Levels.LevelStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>Tests the transactions of pg_dump and of its workers, and the sources of the columns of a result.</summary>
public sealed class DumpTransactionTests
{
    private const string BeginDump = "BEGIN; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY";
    private const string SetUpDump = "SELECT set_config('search_path', '', false); SET synchronize_seqscans = off";
    private const string Export = "SELECT pg_export_snapshot()";

    [Fact]
    public void Workers_on_other_nodes_read_the_snapshot_that_their_leader_exports()
    {
        var story = new LevelStory(InEurope);
        story.Sell();
        var leader = story.Begin(1, BeginDump);
        var snapshot = story.Send(leader, Export);
        story.Sell();

        var worker = story.Begin(Europe, $"{BeginDump}; SET TRANSACTION SNAPSHOT '{snapshot}'");
        Assert.Equal("11; 9", story.Send(worker, $"LOCK TABLE sales IN ACCESS SHARE MODE NOWAIT; {Sales}; {Stock}"));
        Assert.Equal($"11; 9; {snapshot}", story.Send(leader, $"{Sales}; {Stock}; {Export}"));
    }

    [Long]
    [Theory]
    [InlineData("BEGIN")]
    [InlineData("BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY")]
    public void A_transaction_whose_timestamp_can_move_has_no_snapshot(string begin)
    {
        var story = new LevelStory();
        var snapshot = story.Send(story.Begin(1, BeginDump), Export);

        Assert.Equal("0A000", story.Send(story.Begin(1, begin), Export));
        Assert.Equal("0A000", story.Send(story.Begin(1, begin), $"SET TRANSACTION SNAPSHOT '{snapshot}'"));
    }

    [Long]
    [Theory]
    [InlineData("CREATE TABLE archive AS SELECT * FROM sales; DELETE FROM sales", "sales", "10")]
    [InlineData("CREATE TABLE archive AS SELECT * FROM sales; DELETE FROM sales", "sales, archive", "40001")]
    [InlineData("UPDATE sales SET v = 20; DROP TABLE stock", "sales", "40001")]
    public void A_dump_has_the_rows_of_the_moment_at_which_it_lists_the_tables(string change, string locked, string result)
    {
        var story = new LevelStory();
        var dump = story.Begin(Europe, SetUpDump);
        Assert.Null(story.Ask(dump, $"{BeginDump}; SELECT relname FROM pg_class").Error);
        story.Begin(1, $"BEGIN; {change}; COMMIT");

        var tables = string.Join(", ", locked.Split(", ").Select(static name => $"public.{name}"));
        Assert.Equal(result, story.Send(dump, $"LOCK TABLE {tables} IN ACCESS SHARE MODE; SELECT sum(v) FROM public.sales"));
    }

    [Long]
    [Fact]
    public void A_dump_has_times_and_caches_that_no_other_server_or_table_reads_differently()
    {
        const string Create = """
            CREATE TABLE visits (
                id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, at timestamptz CHECK (at >= '2024-01-01'),
                due timestamptz DEFAULT greatest(now(), '2030-01-01')) LOCALITY REGIONAL BY ROW
            """;
        const string Select = """
            SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'visits_at_check';
            SELECT pg_get_expr(adbin, adrelid) LIKE '%''2030-01-01 00:00:00+00''%' FROM pg_attrdef WHERE adnum = 3;
            SELECT seqcache FROM pg_sequence
            """;
        var story = new LevelStory();
        story.Begin(1, Create);
        var dump = story.Begin(1, SetUpDump);
        Assert.Equal("CHECK ((at >= '2024-01-01 00:00:00+00'::timestamp with time zone)); t; 256", story.Send(dump, Select));
    }

    [Long]
    [Fact]
    public void A_shared_lock_delays_a_change_of_the_table_but_no_write()
    {
        var story = new LockStory();
        var (dump, other) = (story.Connect(Europe), story.Connect(1));
        Assert.Equal("", story.Send(dump, $"{BeginDump}; LOCK TABLE items IN ACCESS SHARE MODE"));
        Assert.Equal("", story.Send(other, "UPDATE items SET n = n + 1"));

        var change = story.StartWaiting(other, "BEGIN; ALTER TABLE items ADD extra int; COMMIT");
        Assert.Equal(story.Values(), story.Send(dump, "SELECT n FROM items ORDER BY id; COMMIT"));
        Assert.Null(story.Finish(change).Error);
    }

    [Long]
    [Theory]
    [InlineData("SELECT v, v + 1, id AS key, v FROM sales", "2 0 1 2")]
    [InlineData("WITH c AS (SELECT * FROM sales) SELECT q.v, count(*) FROM (SELECT v FROM c) q GROUP BY v", "2 0")]
    [InlineData("SELECT id FROM sales UNION SELECT id FROM sales", "0")]
    [InlineData("UPDATE sales SET v = 1 RETURNING *, v AS again, -v", "1 2 2 0")]
    [InlineData("SELECT id, twice, -v FROM shown", "3 2 0", "shown")]
    [InlineData("UPDATE shown SET v = 1 RETURNING *", "1 2 3", "shown")]
    public void A_column_of_a_result_names_the_column_that_it_shows(string text, string numbers, string relation = "sales")
    {
        var story = new LevelStory();
        story.Host.Expect("ok CREATE VIEW shown AS SELECT v, v * 2 AS twice, id FROM sales");
        var connection = story.Begin(Europe, "");
        var table = story.Send(connection, $"SELECT '{relation}'::regclass::oid");

        var columns = story.Ask(connection, text).Results.Single().Columns;
        Assert.Equal(numbers, string.Join(' ', columns.Select(static column => column.ColumnNumber)));
        Assert.All(columns, column => Assert.Equal(column.ColumnNumber == 0 ? "0" : table, $"{column.TableOid}"));
    }
}
