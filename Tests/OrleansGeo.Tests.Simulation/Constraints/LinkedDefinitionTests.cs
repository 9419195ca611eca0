using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Tests definitions that link to functions and sequences, in rewrites, restores, imports and the requests of clients.</summary>
public sealed class LinkedDefinitionTests
{
    private const string Twice = "CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * n'";

    private static readonly TableRef s_t = new(SqlHost.Database, "t");

    private ConstraintStory Story => field ??= new(880_131);

    private ScenarioHost Host => Story.Host;

    [Theory]
    [InlineData("ADD n int DEFAULT nextval('t_id_seq')", "n")]
    [InlineData("ALTER id TYPE bigint USING nextval('t_id_seq')", "id")]
    public void A_rewrite_continues_the_serial_of_its_own_table(string change, string column) => Run($"""
        CREATE TABLE t (id serial PRIMARY KEY, v int)
        INSERT INTO t (v) SELECT generate_series(1, 5)
        DELETE FROM t WHERE id < 4
        ALTER TABLE t {change}
        SELECT {column} FROM t ORDER BY 1 => 6; 7
        INSERT INTO t (v) VALUES (0) RETURNING id > 7 => true
        """);

    [Fact]
    public void A_function_in_a_rewrite_sees_the_rows_of_its_table() => Run("""
        CREATE TABLE t (id int PRIMARY KEY, v int)
        INSERT INTO t VALUES (1, 10), (2, 30)
        CREATE FUNCTION total() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT sum(v) FROM t'
        ALTER TABLE t ADD n bigint DEFAULT total()
        SELECT n FROM t ORDER BY id => 40; 40
        ALTER TABLE t ALTER v TYPE numeric USING v * 100 / total()
        SELECT v FROM t ORDER BY id => 25; 75
        """);

    [Fact]
    public void A_column_whose_check_reads_its_own_table_can_get_another_type() => Run("""
        CREATE TABLE t (id int PRIMARY KEY, boss int)
        INSERT INTO t VALUES (1, NULL), (2, 1)
        CREATE FUNCTION is_known(k bigint) RETURNS boolean LANGUAGE sql STABLE AS 'SELECT k IS NULL OR k IN (SELECT id FROM t)'
        ALTER TABLE t ADD CHECK (is_known(boss))
        INSERT INTO t VALUES (3, 9) => 23514
        ALTER TABLE t ALTER boss TYPE bigint
        SELECT count(*) FROM t => 2
        """);

    [Fact]
    public void A_function_in_a_rewrite_continues_the_serial_of_its_table() => Run("""
        CREATE TABLE t (id serial PRIMARY KEY, v int); INSERT INTO t (v) VALUES (1), (2)
        CREATE FUNCTION next_id() RETURNS bigint LANGUAGE sql AS $$ SELECT nextval('t_id_seq') $$
        ALTER TABLE t ADD k bigint DEFAULT next_id()
        SELECT k FROM t ORDER BY 1 => 3; 4
        """);

    [Fact]
    public void A_function_in_a_new_check_does_not_read_an_unfinished_index() => Run("""
        CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 30)
        CREATE FUNCTION is_used(k int) RETURNS boolean LANGUAGE sql STABLE AS 'SELECT count(*) > 0 FROM t WHERE v = k'
        ALTER TABLE t ADD CHECK (is_used(v)), ADD UNIQUE (v)
        """);

    [Fact]
    public void A_function_in_a_rewrite_writes_only_to_other_tables() => Run("""
        CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE log (n int); INSERT INTO t VALUES (1)
        CREATE FUNCTION grow() RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (2) RETURNING id'
        CREATE FUNCTION note() RETURNS int LANGUAGE sql AS 'INSERT INTO log SELECT count(*) FROM t RETURNING n'
        ALTER TABLE t ADD n int DEFAULT grow() => 55006
        INSERT INTO t VALUES (3); ALTER TABLE t ADD n int DEFAULT note(); UPDATE t SET n = n + id
        SELECT id, n FROM t ORDER BY id => 1 3; 3 5
        SELECT n FROM log => 2; 2
        """);

    [Fact]
    public void A_rewrite_keeps_generated_values_that_it_does_not_convert() => Run($"""
        {Twice}
        CREATE SEQUENCE s
        CREATE TABLE t (id int PRIMARY KEY, n int, g int GENERATED ALWAYS AS (twice(n)) STORED UNIQUE CHECK (g < 5))
        CREATE TABLE c (g int REFERENCES t (g))
        INSERT INTO t VALUES (1, 2); INSERT INTO c VALUES (4)
        CREATE OR REPLACE FUNCTION twice(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 3 * n'
        ALTER TABLE t ADD k int DEFAULT nextval('s')
        SELECT g FROM t => 4
        SELECT count(*) FROM c JOIN t USING (g) => 1
        ALTER TABLE t ALTER g TYPE bigint, ADD h int GENERATED ALWAYS AS (twice(n)) STORED
        SELECT g, h FROM t => 4 6
        """);

    [Fact]
    public void An_index_keeps_the_parameter_types_of_its_function() => Run("""
        CREATE FUNCTION ratio(a numeric, b numeric) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT a / b'
        CREATE TABLE t (id int PRIMARY KEY, a numeric, b numeric)
        CREATE UNIQUE INDEX ON t (a) WHERE ratio(a, b) > 0
        ALTER TABLE t ALTER a TYPE int, ALTER b TYPE int => 0A000
        ALTER TABLE t ALTER a TYPE numeric(8, 0), ALTER id TYPE bigint
        INSERT INTO t VALUES (1, 1, 2)
        INSERT INTO t VALUES (2, 1, 3) => 23505
        """);

    [Fact]
    public void A_spec_that_a_client_has_edited_gets_its_new_expressions()
    {
        Story.Create(Table("t", Column("id", DatumType.Int64), Column("n", DatumType.Int64)) with { Checks = [new("small", "n < 100")] });
        var spec = Story.SpecOf(s_t);

        var other = Story.Create(spec with { Name = "other", Checks = [spec.Checks[0] with { Expression = "n < 10" }] });

        Assert.Equal("n < 10", Story.SpecOf(other).Checks[0].Expression);
        Assert.Equal("23514 small", Describe(Story.Send(other, Write(WriteKind.Insert, 1, ("n", 50))).Error));
    }

    [Fact]
    public void A_column_or_check_that_a_client_has_edited_gets_its_new_expression()
    {
        Run("CREATE TABLE t (id bigint PRIMARY KEY, n bigint DEFAULT 1 + 1 CHECK (n < 100))");
        var spec = Story.SpecOf(s_t);
        var column = spec.Columns[1] with { Name = "m", Default = null, DefaultFunction = "2 + 3" };

        Ok(Story.Cluster.Try((store, options) => store.ChangeTableAsync(s_t, new([column]), options, default)));
        Ok(Story.Cluster.Try((store, options) =>
            store.AddCheckAsync(s_t, spec.Checks[0] with { Name = "small", Expression = "n < 10" }, options, default)));

        Run("INSERT INTO t (id) VALUES (1) RETURNING m => 5\nINSERT INTO t VALUES (2, 50) => 23514");
    }

    [Theory]
    [InlineData("nextval('a_id_seq')")]
    [InlineData("1 CHECK (id > 0 OR nextval('s') > 0)")]
    [InlineData("pick()")]
    [InlineData("1 + nextval('s')")]
    [InlineData("nextval('s')")]
    public void A_backup_of_one_table_can_be_restored_without_its_sequence(string value)
    {
        Run($"""
            CREATE SEQUENCE s; CREATE TABLE a (id serial)
            CREATE FUNCTION pick(n bigint DEFAULT nextval('s')) RETURNS bigint LANGUAGE sql AS 'SELECT n'
            CREATE TABLE t (id int DEFAULT {value})
            INSERT INTO t VALUES (7)
            """);
        Story.Cluster.BackUp(BackupStory.Spec("b") with { Source = new(SqlHost.Database) { Tables = ["t"] } });

        Story.Cluster.End(Story.Cluster.BeginRestore("b", "copy"));

        Assert.Equal("7", Host.Define("SELECT id FROM t", "copy").Text());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_dropped_table_comes_back_after_its_shared_serial_was_detached(bool isRestored)
    {
        Run("CREATE TABLE a (id serial PRIMARY KEY)\nCREATE TABLE t (LIKE a INCLUDING ALL)\nINSERT INTO a DEFAULT VALUES");
        Story.Cluster.BackUp(BackupStory.Spec("b") with { Source = new(SqlHost.Database) { Tables = ["t"] } });
        Run("DROP TABLE t\nCOMMENT ON SEQUENCE a_id_seq IS 'numbers'");

        if (isRestored)
        {
            Story.Cluster.End(Story.Cluster.BeginRestore("b", SqlHost.Database));
        }
        else
        {
            Ok(Story.Cluster.Try((store, options) => store.UndropTableAsync(s_t, null, options, default)));
        }

        Run("INSERT INTO t DEFAULT VALUES RETURNING id => 2");
    }

    [Fact]
    public void An_import_advances_a_detached_serial()
    {
        Run("CREATE TABLE t (id serial PRIMARY KEY)\nCOMMENT ON SEQUENCE t_id_seq IS 'numbers'");

        Ok(Host.Ask(1, store => store.AdvanceSequenceAsync(s_t, "id", 100, Patient, default)));

        Run("INSERT INTO t DEFAULT VALUES RETURNING id => 101");
    }

    [Fact]
    public void A_detached_serial_keeps_a_restart_of_its_transaction() => Run("""
        CREATE TABLE t (id serial PRIMARY KEY, v int)
        INSERT INTO t (v) VALUES (1), (2), (3)
        TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) SELECT generate_series(1, 5); COMMENT ON SEQUENCE t_id_seq IS 'numbers'
        INSERT INTO t (v) VALUES (1) RETURNING id => 6
        TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES (1), (2); ALTER SEQUENCE t_id_seq INCREMENT 10
        INSERT INTO t (v) VALUES (1) RETURNING id => 12
        """);

    [Fact]
    public void Every_node_uses_the_new_body_of_a_function_in_the_default_of_a_parameter()
    {
        var story = new LockStory();
        Ok(story.Host.Define("""
            CREATE FUNCTION rate() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
            CREATE FUNCTION price(n int DEFAULT rate()) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN n; END'
            """));
        story.Host.RunFor(3_000);
        Assert.Equal("1", story.Host.Query(4, "SELECT price()").Text());

        story.ChangeBehind(4, "CREATE OR REPLACE FUNCTION rate() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2; END'");

        Assert.Equal("2", story.Host.Query(4, "SELECT price()").Text());
    }

    // Each line is a request. Its rows or its SQLSTATE follow the arrow.
    private void Run(string lines)
    {
        var differences = new List<string>();
        foreach (var line in lines.Split('\n').Select(static line => line.Split(" => ")))
        {
            var (answer, expected) = (Host.Define(line[0]), line.ElementAtOrDefault(1) ?? "");
            if ((answer.State() ?? answer.Text()) is var outcome && outcome != expected)
            {
                differences.Add($"{line[0]}: expected {expected}, got {outcome} {answer.Error?.Detail}");
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }
}
