using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Sql.Scripts;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Sends random changes of tables and rows, with rollbacks and savepoints, to PostgreSQL 15 and to the store.</summary>
[Long]
public sealed class GeneratedDefinitionTests(ReferenceServer server) : IClassFixture<ReferenceServer>
{
    private const int Statements = 400;

    // The second group of seeds also draws rewrites, and the third also schemas and sequences.
    private const int SeedsOfGroup = 12;
    private const string Guard = "SAVEPOINT guard";

    // A transaction can have 100 savepoints.
    private const int GuardsMax = 70;
    private const string Recovery = "ROLLBACK TO guard";

    private static readonly string[] s_tables = ["t1", "t2", "t3"];

    private static readonly string[] s_queries =
    [
        "SELECT table_schema, table_name, column_name, data_type, is_nullable, column_default IS NULL FROM information_schema.columns "
            + "WHERE table_name LIKE 't_' ORDER BY 1, 2, ordinal_position",
        "SELECT schemaname, tablename, indexname FROM pg_indexes WHERE tablename LIKE 't_' ORDER BY 1, 2, 3",
        "SELECT relname, conname, contype FROM pg_constraint JOIN pg_class ON pg_class.oid = conrelid "
            + "WHERE relname LIKE 't_' ORDER BY 1, 2, 3",
        "SELECT oid::regclass::text, coalesce(obj_description(oid, 'pg_class'), '-') FROM pg_class WHERE relname LIKE 't_' ORDER BY 1",
        "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'S' ORDER BY 1",
        "SELECT table_schema, table_name, column_name, column_default FROM information_schema.columns "
            + "WHERE table_name IN ('t8', 't9') ORDER BY 1, 2, 3",
        .. s_tables.Select(static table => $"SELECT * FROM {table} ORDER BY id"),
    ];

    private readonly List<string> _sent = [];
    private Prng _prng = null!;
    private bool _isInBlock;
    private int _guards;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 3 * SeedsOfGroup)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Both_have_the_same_errors_catalog_and_rows(int seed)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        using var reference = new PostgresSession(database.ConnectionString) { AfterFailure = Recovery };
        var host = new ScenarioHost((ulong)seed, syncMicros: 200);
        Assert.True(host.Define("DROP TABLE zonal, regional").IsOk);
        var session = new SqlClientSession(host, seed % 2 == 0 ? 1 : LockStory.Europe);
        _prng = new((ulong)seed);
        PlantedBug.Active = seed > SeedsOfGroup ? LargeTruncation.Always : null;
        try
        {
            Run(session, reference, rewrites: seed > SeedsOfGroup, schemas: seed > 2 * SeedsOfGroup);
        }
        finally
        {
            PlantedBug.Active = null;
        }
    }

    private void Run(SqlClientSession session, PostgresSession reference, bool rewrites, bool schemas)
    {
        for (var i = 0; i < Statements; i++)
        {
            var statement = schemas && _prng.Chance(0.5) ? Pick(DrawOfSchemas(), DrawOfSequences())
                : rewrites && _prng.Chance(0.2) ? DrawRewrite() : Draw(i);
            Compare(session, reference, statement);
            foreach (var query in statement.StartsWith("ROLLBACK", StringComparison.Ordinal) || _prng.Chance(0.1) ? s_queries : [])
            {
                Compare(session, reference, query);
            }
        }
    }

    // As psql does with ON_ERROR_ROLLBACK, a block continues after an error.
    private void Compare(SqlClientSession session, PostgresSession reference, string statement)
    {
        var guarded = _isInBlock && !statement.StartsWith("BEGIN", StringComparison.Ordinal) ? $"{Guard}; {statement}" : statement;
        var answer = session.Query(guarded);
        _guards += _isInBlock ? 1 : 0;
        if (answer.State is not null && _isInBlock)
        {
            Assert.Null(session.Query(Recovery).State);
        }

        if (answer.State != "0A000")
        {
            var expected = reference.Run(guarded.Split(" LOCALITY ")[0]);
            var rows = expected.Results.SelectMany(static result => result.Rows).Select(static row => string.Join(' ', row));
            _sent.Add($"{statement}; -- {answer.State}");
            Assert.True(
                (expected.Error?[..5] ?? string.Join("; ", rows)) == answer.Text,
                $"{statement}\nPostgreSQL: {expected.Error ?? string.Join("; ", rows)}\nstore: {answer.Error?.Detail ?? answer.Text}\n"
                + $"after:\n{string.Join('\n', _sent)}");
        }
    }

    private string Draw(int number)
    {
        if (_prng.Chance(_isInBlock ? 0.1 : 0.4) || _guards > GuardsMax)
        {
            (_isInBlock, _guards) = (!_isInBlock, 0);
            return _isInBlock ? $"BEGIN ISOLATION LEVEL {Pick("SERIALIZABLE", "READ COMMITTED")}; SAVEPOINT s"
                : Pick("COMMIT", "COMMIT", "ROLLBACK");
        }

        var (table, other, column, next) = (Pick(s_tables), Pick(s_tables), Pick("a", "b", "c"), Pick("a", "b", "c"));
        var (alter, index, constraint, value) = ($"ALTER TABLE {table}", Pick("i1", "i2", "i3"), Pick("k1", "k2", "k3"), _prng.Below(6));
        var locality = Pick("REGIONAL", "REGIONAL IN 'europe-west1'", "GLOBAL", "REGIONAL BY ROW");
        return Pick(
            _isInBlock ? Pick("SAVEPOINT s", "ROLLBACK TO s", $"LOCK TABLE {table}") : "SELECT 1",
            $"CREATE TABLE {table} (id int PRIMARY KEY, a int, b int) LOCALITY {locality}",
            $"CREATE TABLE {table} (id int PRIMARY KEY, a int REFERENCES {other} ON DELETE SET NULL, b int UNIQUE) LOCALITY {locality}",
            Pick($"TRUNCATE {table} CASCADE", $"SELECT count(*), sum({column}) FROM {table}", $"DELETE FROM {table} WHERE id < 4"),
            $"INSERT INTO {table} (id) SELECT id FROM {other} ORDER BY id ON CONFLICT DO NOTHING",
            Pick($"DROP TABLE {table}", $"DROP TABLE {table} CASCADE", $"{alter} RENAME TO {other}"),
            $"{alter} ADD {column} int {Pick("", $"DEFAULT {value}", "UNIQUE", $"NOT NULL DEFAULT {value}")}",
            Pick($"{alter} DROP {column}", $"{alter} RENAME {column} TO {next}"),
            $"{alter} ALTER {column} {Pick("SET NOT NULL", "DROP NOT NULL", $"SET DEFAULT {value}", "TYPE bigint", "TYPE smallint")}",
            $"{alter} ADD CONSTRAINT {table}_{constraint} "
                + Pick($"CHECK ({column} > 0)", $"UNIQUE ({column})", $"FOREIGN KEY ({column}) REFERENCES {other} ON DELETE CASCADE"),
            Pick($"{alter} DROP CONSTRAINT {table}_{constraint}", $"DROP INDEX {index}"),
            $"CREATE {Pick("", "UNIQUE")} INDEX {index} ON {table} ({column})",
            $"INSERT INTO {table} (id, {column}) VALUES ({value}, {value + 1})",
            $"INSERT INTO {table} (id) VALUES ({number + 10})",
            $"UPDATE {table} SET {column} = {Pick("id", "NULL", $"{value}")} WHERE id = {value}",
            Pick($"DELETE FROM {table} WHERE id = {value}", $"SELECT id FROM {table} WHERE {column} = {value} ORDER BY id"));
    }

    // The rows keep distinct ids, by which they are compared.
    private string DrawRewrite()
    {
        var (table, column, other) = (Pick(s_tables), Pick("a", "b", "c"), Pick("id", "a", "b"));
        return $"ALTER TABLE {table} " + Pick(
            $"ALTER {column} TYPE {Pick("int", "bigint")} USING {Pick(other, $"{column} + 1", $"{column} / 2", $"coalesce({column}, id)")}",
            $"ALTER id TYPE {Pick("int", "bigint")} USING {Pick("id + 1", "id * 1")}",
            $"ADD UNIQUE (id), DROP CONSTRAINT {table}_pkey {Pick("", "CASCADE")}",
            $"ADD PRIMARY KEY ({Pick("id", $"id, {column}", $"{column}, id")})",
            $"ADD {column} int DEFAULT random() * 0 + 2");
    }

    private string DrawOfSchemas()
    {
        var (schema, next, table, other) = (Pick("x", "y"), Pick("x", "y", "public"), Pick(s_tables), Pick(s_tables));
        return Pick(
            $"CREATE SCHEMA {schema}",
            Pick($"DROP SCHEMA {schema}", $"DROP SCHEMA {schema} CASCADE", $"ALTER SCHEMA {schema} RENAME TO {Pick("x", "y")}"),
            $"SET {(_isInBlock ? Pick("", "LOCAL") : "")} search_path = {Pick("public", $"{schema}, public", $"public, {schema}", "x, y")}",
            $"ALTER TABLE {Pick(table, $"{schema}.{table}")} SET SCHEMA {next}",
            $"CREATE TABLE {next}.{table} AS SELECT * FROM {other} WHERE id > {_prng.Below(3)}; ALTER TABLE {next}.{table} ADD UNIQUE (id)",
            $"CREATE TABLE {next}.{table} (LIKE {other} INCLUDING ALL)",
            $"COMMENT ON TABLE {table} IS {Pick("'one'", "'two'", "NULL")}");
    }

    // Their tables get no rows, because a statement that fails may take other numbers.
    private string DrawOfSequences()
    {
        var (sequence, table, schema) = (Pick("q1", "q2"), Pick("t8", "t9"), Pick("x", "y", "public"));
        return Pick(
            $"CREATE SEQUENCE {sequence} {Pick("", "START 5", "INCREMENT -2", "MAXVALUE 3 CYCLE")}",
            $"CREATE TABLE {table} (a int DEFAULT nextval('{sequence}'), b int)",
            $"ALTER TABLE {table} " + Pick($"ALTER b SET DEFAULT nextval('{sequence}')", "DROP a", $"SET SCHEMA {schema}", "RENAME TO t9"),
            $"ALTER SEQUENCE {sequence} " + Pick($"OWNED BY {table}.a", "OWNED BY NONE", $"SET SCHEMA {schema}", "RENAME TO q2"),
            $"DROP {Pick($"SEQUENCE {sequence}", $"TABLE {table}")} {Pick("", "CASCADE")}",
            $"SELECT nextval('{sequence}')");
    }

    private string Pick(params string[] items) => items[_prng.Below(items.Length)];
}
