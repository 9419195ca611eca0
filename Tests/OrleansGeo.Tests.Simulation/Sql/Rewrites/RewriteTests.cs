using OrleansGeo.Localities;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Rewrites;

/// <summary>Tests the results of statements that rewrite rows. The expected ones are those of PostgreSQL 15.</summary>
public sealed class RewriteTests
{
    private const string Rows = "INSERT INTO t VALUES (1, '10', 1.25), (2, '20', 2.5), (3, NULL, NULL)";
    private const string All = "SELECT * FROM t ORDER BY 1";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private TableDescriptor Table => Host.Cluster.View.FindTable(s_table)!.Info;

    [Fact]
    public void An_added_primary_key_is_the_key_of_REST()
    {
        Assert.Equal("", Send($"CREATE TABLE t (id int, a text, b numeric(6,2)); {Rows}"));

        Assert.Equal("", Send("ALTER TABLE t ADD PRIMARY KEY (id)"));

        Assert.Equal(("id", "id a b", 0), (Table.Spec.PrimaryKey.Single(), ColumnNames(), Table.Spec.Indexes.Length));
        var row = Ok(Host.Ask(Europe, store =>
            store.ReadRowAsync(s_table, [Datum.FromInt64(2)], ReadBound.Strong, SqlHost.Patient, default)));
        Assert.Equal("20", row.Row["a"].AsString());
        Assert.Equal("3 x", Send("UPSERT INTO t (id, a) VALUES (2, 'x'); SELECT count(*), max(a) FROM t"));
    }

    [Theory]
    [Long]
    [InlineData("REGIONAL")]
    [InlineData("REGIONAL BY ROW")]
    [InlineData("GLOBAL")]
    public void Each_change_gives_the_result_of_PostgreSQL(string locality)
    {
        (string Change, string Query, string Result)[] cases =
        [
            ("ALTER a TYPE int USING a::int + id", "SELECT sum(a) FROM t WHERE a > 0", "33"),
            ("ALTER a TYPE int", "", "42804"),
            ("ALTER a TYPE uuid USING a::uuid", "", "22P02"),
            ("ALTER a TYPE varchar(1) USING a::varchar(1)", "SELECT string_agg(a, '' ORDER BY id) FROM t", "12"),
            ("ALTER a TYPE varchar(1)", "", "22001"),
            ("ALTER b TYPE numeric(6,1)", "SELECT sum(b) FROM t", "3.8"),
            ("ALTER b TYPE int, ALTER a TYPE text USING b::text", "SELECT a, b FROM t WHERE id = 2", "2.50 3"),
            ("ALTER id TYPE text", "", "42883"),
            ("ALTER id TYPE text, DROP CONSTRAINT t_id_check", "SELECT b FROM t WHERE id = '1'", "1.25"),
            ("ALTER id TYPE int USING (id + 1) / 2", "", "23505"),
            ("ALTER id TYPE int USING NULL", "", "23502"),
            ("ALTER id TYPE int USING -id", "", "23514"),
            ("ALTER a TYPE text USING 'same'", "", "23505"),
            ("ALTER id TYPE uuid USING gen_random_uuid(), DROP CONSTRAINT t_id_check", "SELECT count(DISTINCT id) FROM t", "3"),
            ("ADD n serial", "INSERT INTO t (id) VALUES (4); SELECT sum(n), count(DISTINCT n) FROM t", "10 4"),
            ("ADD n int GENERATED ALWAYS AS IDENTITY (START 5 INCREMENT 5) UNIQUE", "SELECT sum(n) FROM t", "30"),
            ("ADD u uuid NOT NULL DEFAULT gen_random_uuid(), ADD r float8 DEFAULT random()",
                "SELECT count(DISTINCT u), count(DISTINCT r) FROM t", "3 3"),
            ("ADD n serial, ADD c int DEFAULT 1, ALTER c SET DEFAULT 2", "INSERT INTO t (id) VALUES (4); SELECT sum(c) FROM t", "5"),
            ("ADD n serial, ADD c int NOT NULL", "", "23502"),
            ("DROP CONSTRAINT t_pkey", "INSERT INTO t (id) VALUES (1); SELECT count(*) FROM t WHERE id = 1", "2"),
            ("DROP CONSTRAINT t_pkey, ALTER id DROP NOT NULL", "INSERT INTO t (id) VALUES (NULL); SELECT count(*) FROM t", "4"),
            ("DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (a)", "", "23502"),
            ("DROP CONSTRAINT t_pkey, ADD n serial PRIMARY KEY", "INSERT INTO t (id) VALUES (1) RETURNING n", "4"),
            ("DROP id", "SELECT * FROM t WHERE a = '10'", "10 1.25"),
            ("ALTER id SET DEFAULT 9", "INSERT INTO t DEFAULT VALUES RETURNING id", "9"),
        ];
        foreach (var ((change, query, result), inBlock) in cases.SelectMany(static one => new[] { (one, false), (one, true) }))
        {
            Assert.Equal("", Send($"DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0), a text UNIQUE, "
                + $"b numeric(6,2)) LOCALITY {locality}; {Rows}"));
            var (before, connection) = (Send(All), _story.Connect(inBlock ? 4 : 1));

            var found = _story.Send(connection, inBlock ? $"BEGIN; ALTER TABLE t {change}" : $"ALTER TABLE t {change}");
            found = found.Length > 0 ? found : _story.Send(connection, query);
            _story.Send(connection, "ROLLBACK");

            Assert.Equal((change, result), (change, found));
            Assert.True(Send(All) == before || (!inBlock && query.Length > 0), $"{change} has left {Send(All)}");
        }
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SuccessorWriter.BugIgnoresDuplicates, "Expected: 23505")]
    public void Equal_rows_prevent_a_primary_key() =>
        Assert.Equal("23505", Send("CREATE TABLE t (id int); INSERT INTO t VALUES (1), (1); COMMIT; ALTER TABLE t ADD PRIMARY KEY (id)"));

    [Theory]
    [Long]
    [InlineData("ADD PRIMARY KEY (id)")]
    [InlineData("ALTER u TYPE int USING 0")]
    [ShowsPlantedBug(SuccessorWriter.BugIgnoresRegions, "Expected: 23505", "ADD PRIMARY KEY (id)")]
    public void Rows_in_two_regions_cannot_get_the_same_key_or_unique_value(string change)
    {
        Assert.Equal("", Send("CREATE TABLE t (id int, u int UNIQUE) LOCALITY REGIONAL BY ROW; "
            + "INSERT INTO t (id, u, region) VALUES (1, 1, 'us-east1'), (1, 2, 'europe-west1')"));

        Assert.Equal("23505", Send($"ALTER TABLE t {change}"));

        Assert.Equal("us-east1; europe-west1", Send("ALTER TABLE t ADD PRIMARY KEY (u); COMMIT; SELECT region FROM t ORDER BY u"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowCopy.BugSkipsOwnRows, "Expected: 2 21; 3 NULL; 4 40")]
    public void A_rewrite_takes_the_rows_as_its_transaction_sees_them()
    {
        Assert.Equal("", Send($"CREATE TABLE t (id int PRIMARY KEY, a text, b numeric); {Rows}"));

        Assert.Equal("", Send("""
            BEGIN; DELETE FROM t WHERE id = 1; UPDATE t SET a = '21' WHERE id = 2; INSERT INTO t VALUES (4, '40');
            SAVEPOINT s; ALTER TABLE t ALTER a TYPE bool USING true; UPDATE t SET a = false; ROLLBACK TO s;
            ALTER TABLE t ALTER a TYPE int USING a::int; CREATE INDEX ON t (a); ALTER TABLE t DROP b, ADD n serial; COMMIT
            """));

        Assert.Equal("2 21; 3 NULL; 4 40", Send("SELECT id, coalesce(a::text, 'NULL') FROM t ORDER BY id"));
        Assert.Equal("2", Send("SELECT id FROM t WHERE a = 21"));
        Assert.Equal("23514", Send("BEGIN; ALTER TABLE t ADD m serial; ALTER TABLE t ADD CHECK (a < 30)"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(DraftReplacement.BugLosesCounters, "Expected: 3")]
    public void A_sequence_continues_after_a_rewrite_and_after_its_rollback()
    {
        const string Insert = "INSERT INTO t DEFAULT VALUES RETURNING id";
        Assert.Equal("1; 2", Send($"CREATE TABLE t (id serial, a int); {Insert}; {Insert}"));

        Assert.Equal("3", Send($"BEGIN; ALTER TABLE t ADD PRIMARY KEY (id); {Insert}; ROLLBACK"));

        Assert.Equal(("4", "5"), (Send(Insert), Send($"ALTER TABLE t ADD PRIMARY KEY (id); COMMIT; {Insert}")));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(CatalogEdits.BugTrustsConvertedKeys, "Expected: 23503")]
    public void Foreign_keys_follow_a_rewritten_table_and_are_tested_again()
    {
        Assert.Equal("", Send("""
            CREATE TABLE p (id int PRIMARY KEY);
            CREATE TABLE t (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE, up int REFERENCES t);
            CREATE TABLE c (t int REFERENCES t ON DELETE CASCADE);
            INSERT INTO p VALUES (1); INSERT INTO t VALUES (1, 1, 1); INSERT INTO c VALUES (1)
            """));

        Assert.Equal("23503", Send("ALTER TABLE t ALTER p TYPE int USING p + 1"));
        Assert.Equal("23503", Send("ALTER TABLE p ALTER id TYPE int USING 2"));
        Assert.Equal(("42804", "2BP01"), (Send("ALTER TABLE t ALTER p TYPE text"), Send("ALTER TABLE t DROP CONSTRAINT t_pkey")));
        Assert.Equal("", Send("ALTER TABLE t ADD n serial, ALTER p TYPE bigint USING p * 1"));

        Assert.Equal(("23503", "23503"), (Send("INSERT INTO c VALUES (2)"), Send("INSERT INTO t VALUES (2, 1, 3)")));
        Assert.Equal("0; t", Send("DELETE FROM p; SELECT count(*) FROM c; SELECT bool_and(convalidated) FROM pg_constraint"));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(DraftRun.BugKeepsDroppedKey, "Expected: 2")]
    public void A_key_that_is_dropped_is_gone_unless_its_transaction_adds_it_again()
    {
        const string Drop = "BEGIN; ALTER TABLE t DROP CONSTRAINT";
        Assert.Equal("", Send($"CREATE TABLE t (id int PRIMARY KEY, a text, b numeric); {Rows}"));
        var id = Table.Id;

        Assert.Equal("", Send($"{Drop} t_pkey; ALTER TABLE t ADD CONSTRAINT pk PRIMARY KEY (id); COMMIT"));
        Assert.Equal((id, "pk"), (Table.Id, Table.Spec.PrimaryKeyName));

        Assert.Equal("2", Send($"{Drop} pk; INSERT INTO t VALUES (1); SELECT count(*) FROM t WHERE id = 1; ROLLBACK"));
        Assert.Equal(("", "rowid"), (Send($"{Drop} pk; COMMIT"), Table.Spec.PrimaryKey.Single()));
    }

    [Fact]
    [Long]
    public void ALTER_PRIMARY_KEY_converts_a_key_that_is_an_index_and_keeps_a_former_key_unique()
    {
        Assert.Equal("", Send("CREATE TABLE t (id int NOT NULL, a int); INSERT INTO t VALUES (1, 2)"));
        IndexSpec index = new("old_key", ["id"], Unique: true) { Role = IndexRole.PrimaryKey };
        Ok(Host.Ask(1, store => store.WorkOnIndexAsync(s_table, new IndexWork.Add(index), SqlHost.Patient, default)));
        Host.RunUntil(() => Table.IndexStates is [{ Phase: IndexPhase.Ready }], 60_000, "the index is not built");
        Assert.Equal("", Send("CREATE TABLE c (t int REFERENCES t)"));

        Assert.Equal("", Send("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (id)"));
        Assert.Equal(
            ("id", "old_key", "id a", 0), (Table.Spec.PrimaryKey[0], Table.Spec.PrimaryKeyName, ColumnNames(), Table.Spec.Indexes.Length));

        Assert.Equal("", Send("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (a); COMMIT; INSERT INTO c VALUES (1)"));
        Assert.Equal(("a", "23505"), (Table.Spec.PrimaryKey.Single(), Send("INSERT INTO t VALUES (1, 3)")));
    }

    [Fact]
    [Long]
    public void A_table_that_its_own_transaction_has_created_leaves_no_predecessor()
    {
        Assert.Equal("1", Send("""
            BEGIN; CREATE TABLE e (id int); ALTER TABLE e ADD PRIMARY KEY (id);
            CREATE TABLE t (id int); INSERT INTO t VALUES (1); ALTER TABLE t ADD PRIMARY KEY (id); COMMIT; TABLE t
            """));

        Host.RunUntil(() => Host.Cluster.View.Dropped.IsEmpty, 30_000, "a table stays");
        Assert.Equal((null, "id"), (Table.Lineage, Table.Spec.PrimaryKey.Single()));
    }

    private string Send(string text)
    {
        var connection = _story.Connect(1);
        var answer = _story.Send(connection, text);
        _story.Send(connection, "ROLLBACK");
        return answer;
    }

    private string ColumnNames() => string.Join(' ', Table.Spec.Columns.Select(static column => column.Name));
}
