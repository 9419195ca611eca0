using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Undo;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests CREATE SEQUENCE with REST, failures, backups and undo. The scripts sequences.sql compare it with PostgreSQL.</summary>
public sealed class SequenceObjectTests
{
    private const string Create = "CREATE SEQUENCE s; CREATE TABLE t (id bigint PRIMARY KEY DEFAULT nextval('s'), n int)";
    private const string Insert = "INSERT INTO t DEFAULT VALUES RETURNING id";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly TableRef s_sequence = new(SqlHost.Database, "s");
    private static readonly RowWrite s_numbered = new(WriteKind.Insert, [Datum.Null], [], Precondition.None);

    private readonly BackupStory _story = new(880_057);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_sequence_hands_out_its_values()
    {
        Ok(Host.Define("CREATE SEQUENCE s START 5 INCREMENT 10"));

        Assert.Equal("5 15", Host.Query(7, "SELECT nextval('s'), nextval('s')").Text());
    }

    [Long]
    [Fact]
    public void A_name_of_two_sequences_moves_neither()
    {
        Ok(Host.Define("CREATE SEQUENCE t_id_seq; CREATE TABLE t (id int NOT NULL, n int DEFAULT nextval('t_id_seq'))"));
        var identity = new TableAlteration.SetSequence("id", new(SequenceKind.Always));
        Ok(Host.Ask(1, store => store.AlterTableAsync(new(SqlHost.Database, "t"), identity, SqlHost.Patient, default)));
        Assert.Equal("1 1", Host.Query(7, "INSERT INTO t DEFAULT VALUES RETURNING id, n").Text());

        Host.Expect("""
            42P09 SELECT setval('t_id_seq', 5)
            42P09 ALTER SEQUENCE t_id_seq RESTART WITH 5
            ok ALTER SEQUENCE t_id_seq RENAME TO other
            """);

        Assert.Equal("2 2", Host.Query(7, "INSERT INTO t DEFAULT VALUES RETURNING id, n").Text());
    }

    [Long]
    [Fact]
    public void The_sequence_of_a_renamed_table_is_found_by_both_names()
    {
        Ok(Host.Define("CREATE TABLE t (id serial)"));

        _story.Do((store, how) => store.AlterTableAsync(s_table, new TableAlteration.Rename("u"), how, default));

        Assert.Equal("1 2", Host.Query(7, "SELECT nextval('t_id_seq'), nextval('u_id_seq')").Text());
    }

    [Long]
    [Fact]
    public void REST_uses_a_sequence_but_cannot_change_its_table()
    {
        Ok(Host.Define($"{Create}; ALTER TABLE t ALTER n SET DEFAULT nextval('s')"));

        _story.Write(s_table, s_numbered);

        Assert.Equal("3 4", Host.Query(7, "SELECT id + n, nextval('s') + 1 FROM t").Text());
        Assert.Equal("23514", Write(s_sequence, s_numbered with { Key = [Datum.FromInt64(1)] }).Error?.Facts?[SqlFacts.State]);
        var alteration = new TableAlteration.SetSequence("value", null);
        Assert.Equal("bad-sequence", _story.Try((store, how) => store.AlterTableAsync(s_sequence, alteration, how, default)).Error?.Code);
        var rename = new TableAlteration.Rename("r");
        Assert.Equal("sequence-in-use", _story.Try((store, how) => store.AlterTableAsync(s_sequence, rename, how, default)).Error?.Code);
        Assert.Equal("sequence-in-use", _story.Try((store, how) => store.DropTableAsync(s_sequence, how, default)).Error?.Code);
    }

    [Long]
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void No_value_comes_twice_during_changes_and_a_crash(int cache)
    {
        Ok(Host.Define($"{Create}; ALTER SEQUENCE s CACHE {cache}"));
        var crashed = Host.LeaseholderOf(s_sequence);
        var nodes = Host.Nodes.Where(node => node != crashed).ToArray();
        var (errors, running, written, isOver) = (new List<GeoError>(), 0, 0, false);
        foreach (var (index, node) in nodes.Index())
        {
            running++;
            Host.Begin(() => InsertAsync(Host.StoreOf(node)!, bySql: index % 2 == 0));
        }

        foreach (var (round, change) in ((string[])["INCREMENT 10", "INCREMENT 1", "RENAME TO r", "INCREMENT 5", "INCREMENT 1"]).Index())
        {
            var before = written;
            Host.RunUntil(() => written > before + 40, 60_000, "the inserts have stopped", () => string.Join('\n', errors.Take(5)));
            Host.Crash(round == 3 ? [crashed] : []);
            Ok(Host.Define($"ALTER SEQUENCE {(round < 3 ? "s" : "r")} {change}", node: nodes[0].Value));
        }

        isOver = true;
        Host.RunUntil(() => running == 0, 120_000, "a client has not ended");
        Assert.DoesNotContain(errors, static error => error.Kind != GeoErrorKind.OutcomeUnknown);

        async Task InsertAsync(IGeoStore store, bool bySql)
        {
            while (!isOver)
            {
                var error = bySql
                    ? (await store.ExecuteSqlAsync(SqlHost.Database, new(Insert, []), ReadBound.Strong, SqlHost.Patient, default)).Error
                    : (await store.WriteRowAsync(s_table, s_numbered, SqlHost.Patient, default)).Error;
                errors.AddRange(error is null ? [] : [error]);
                written += error is null ? 1 : 0;
            }

            running--;
        }
    }

    [Long]
    [Fact]
    public void A_restore_continues_its_sequences()
    {
        Ok(Host.Define($"{Create}; ALTER SEQUENCE s INCREMENT 10 OWNED BY t.id; {Insert}"));
        Ok(Host.Define("CREATE SEQUENCE unused; SELECT setval('unused', 7, false)"));
        _story.BackUp(BackupStory.Spec("full"));

        _story.End(_story.BeginRestore("full", "other"));

        Assert.Equal("1", Host.Define($"{Insert} % 10", "other").Text());
        Assert.Equal("7", Host.Define("SELECT last_value FROM unused WHERE NOT is_called", "other").Text());
        Assert.Equal("11", Host.Define(Insert).Text());
        Host.Expect("ok DROP TABLE t\n42P01 SELECT nextval('s')", "other");
    }

    [Fact]
    public void A_rewrite_cannot_read_lastval_beside_a_new_serial() => Host.Expect("""
        ok CREATE TABLE t (a int)
        0A000 ALTER TABLE t ADD id serial, ADD b bigint DEFAULT lastval()
        0A000 ALTER TABLE t ALTER a TYPE bigint USING lastval(), ADD id int GENERATED ALWAYS AS IDENTITY
        """);

    [Fact]
    public void The_options_of_an_identity_hold_for_clients_and_restores()
    {
        Ok(Host.Define("""
            CREATE TABLE t (id bigint GENERATED ALWAYS AS IDENTITY (MAXVALUE 5 CYCLE) PRIMARY KEY);
            CREATE SEQUENCE a OWNED BY t.id; CREATE SEQUENCE b OWNED BY t.id; COMMENT ON SEQUENCE t_id_seq IS 'turns';
            SELECT setval('t_id_seq', 3); ALTER SEQUENCE t_id_seq INCREMENT 2
            """));
        Ok(Write(s_table, s_numbered));
        Ok(Write(s_table, s_numbered));
        _story.BackUp(BackupStory.Spec("full"));

        _story.End(_story.BeginRestore("full", "other"));

        Assert.Equal("3", Host.Define(Insert, "other").Text());
        Assert.Equal("1; 3; 5", Host.Define("TABLE t ORDER BY 1", "other").Text());
        Assert.Equal("turns", Host.Define("SELECT obj_description('t_id_seq'::regclass)", "other").Text());
        Assert.Contains("(INCREMENT BY 2 MAXVALUE 5 CYCLE)", Host.Define("SHOW CREATE TABLE t", "other").Text(), StringComparison.Ordinal);
        Host.Expect("ok DROP TABLE t\n42P01 SELECT nextval('a')\n42P01 SELECT nextval('b')", "other");
    }

    [Fact]
    public void An_identity_of_a_table_that_is_regional_by_row_keeps_its_limits_in_all_regions()
    {
        Ok(Host.Define("CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY) LOCALITY REGIONAL BY ROW"));
        Ok(Host.Query(7, Insert));

        Ok(Host.Define("ALTER TABLE t ALTER id SET MINVALUE -3 SET MAXVALUE -1 SET START -3 SET CYCLE RESTART"));

        foreach (var node in (int[])[7, 1, 7, 4, 7, 7])
        {
            Assert.Contains(Host.Query(node, Insert).Text(), (string[])["-3", "-2", "-1"]);
        }
    }

    [Long]
    [Fact]
    public void A_dropped_sequence_comes_back_with_its_counter()
    {
        Ok(Host.Define($"{Create}; ALTER SEQUENCE s OWNED BY t.id; {Insert}"));
        Ok(Host.Define("DROP TABLE t"));

        _story.Do((store, options) => store.UndropTableAsync(s_table, null, options, default));
        Assert.Equal("42P01", Host.Define(Insert).State());
        Assert.Equal("42P01", Write(s_table, s_numbered).Error?.Facts?[SqlFacts.State]);
        _story.Do((store, options) => store.UndropTableAsync(s_sequence, null, options, default));

        Assert.Equal("2", Host.Define(Insert).Text());
    }

    [Long]
    [Fact]
    public void A_copy_of_a_table_neither_uses_nor_owns_its_sequence()
    {
        Ok(Host.Define($"{Create}; ALTER SEQUENCE s OWNED BY t.id; {Insert}"));

        _story.End(_story.Do((store, options) => store.CopyTableAsync(s_table, "copy", null, options, default)));

        Assert.Equal("23502", Host.Define("INSERT INTO copy DEFAULT VALUES").State());
        Assert.Equal("2", Host.Define($"DROP TABLE copy; {Insert}").Text());
    }

    [Long]
    [Fact]
    public void Forms_that_would_differ_from_PostgreSQL_are_refused() => Host.Expect($"""
        ok {Create}; {Insert}; ALTER SEQUENCE s OWNED BY t.id; CREATE TABLE d (id int GENERATED ALWAYS AS IDENTITY)
        0A000 CREATE TEMPORARY SEQUENCE x
        0A000 ALTER SEQUENCE d_id_seq SET SCHEMA public
        0A000 ALTER TABLE s RENAME TO x
        0A000 SELECT last_value FROM pg_sequences
        0A000 SELECT nextval('s'), last_value FROM s
        0A000 SELECT nextval('s'); SELECT currval('s')
        """);

    [Long]
    [Fact]
    public void A_sequence_numbers_existing_rows_and_columns_of_any_type()
    {
        Host.Expect("""
            ok CREATE SEQUENCE s; CREATE TABLE t (id int PRIMARY KEY, n int, label text DEFAULT nextval('s')); INSERT INTO t VALUES (1)
            ok ALTER TABLE t ADD m int DEFAULT nextval('s'), ALTER n TYPE text
            ok ALTER TABLE t ALTER m TYPE numeric
            ok INSERT INTO t (id, label) VALUES (2, 'x')
            """);

        Assert.Equal("1:2,x:3", Host.Query(1, "SELECT string_agg(label || ':' || m, ',' ORDER BY id) FROM t").Text());
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(7, "")]
    [InlineData(7, "BEGIN; ")]
    public void Currval_has_the_value_that_a_failed_write_has_taken(int node, string begin)
    {
        Ok(Host.Define(Create));
        var (send, other) = (Host.Connect(node, SqlHost.Database), Host.Connect(node, SqlHost.Database));
        send($"{Insert}; INSERT INTO t VALUES (2)");

        Assert.Contains("23505", send($"{begin}{Insert}"), StringComparison.Ordinal);
        send("ROLLBACK");

        Assert.Equal(send("SELECT 2"), send("SELECT currval('s')"));
        Assert.Contains("55000", other("SELECT currval('s')"), StringComparison.Ordinal);
    }

    [Long]
    [Theory]
    [InlineData("")]
    [InlineData("BEGIN; UPDATE t SET n = 0;")]
    public void Currval_reaches_the_node_that_runs_a_statement(string block)
    {
        Ok(Host.Define(Create));
        var send = Host.Connect(7, SqlHost.Database);
        send(Insert);

        send($"{block} UPDATE t SET n = 10 * currval('s') + lastval() WHERE id = 1");
        send("COMMIT");

        Assert.Equal("11", Host.Query(1, "SELECT n FROM t").Text());
    }

    private GeoResult<WriteResult> Write(TableRef table, RowWrite write) =>
        Host.Ask(1, store => store.WriteRowAsync(table, write, SqlHost.Patient, default));
}
