using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Sql.Scripts;

namespace OrleansGeo.Tests.Simulation.Sql.LargeWrites;

/// <summary>Sends random writes to PostgreSQL 15, and to a store in which a few rows are already too many for its memory.</summary>
[Long]
public sealed class GeneratedLargeWriteTests(ReferenceServer server) : IClassFixture<ReferenceServer>
{
    private const int Statements = 80;

    private static readonly string[] s_tables = ["p", "c", "g", "tree"];
    private static readonly string[] s_localities = ["REGIONAL", "GLOBAL", "REGIONAL BY ROW"];

    private readonly List<string> _sent = [];
    private Prng _prng = null!;
    private bool _isInBlock;
    private bool _hasSavepoint;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Both_have_the_same_tags_errors_and_rows(int seed)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        using var reference = new PostgresSession(database.ConnectionString) { AfterFailure = null };
        var host = new ScenarioHost((ulong)seed, syncMicros: 200);
        var session = new SqlClientSession(host, seed % 4 < 2 ? 1 : LockStory.Europe);
        _prng = new((ulong)seed);
        Assert.Equal("SET", session.Run("SET geo.isolation_levels = postgresql"));
        Array.ForEach(Definitions(s_localities[seed % s_localities.Length]), statement => Compare(session, reference, statement));
        PlantedBug.Active = seed % 2 == 0 ? LargeWriteRules.Always : LargeWriteRules.SmallTransactions;
        try
        {
            for (var i = 0; i < Statements; i++)
            {
                Step(session, reference);
            }
        }
        finally
        {
            PlantedBug.Active = null;
        }

        Compare(session, reference, "COMMIT");
        Array.ForEach(s_tables, table => Compare(session, reference, $"SELECT * FROM {table} ORDER BY id"));
        Assert.Contains(host.Cluster.View.Tables.Values, static table => table.Info.Lineage is not null);
    }

    private static string[] Definitions(string locality) =>
    [
        $"CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE, n int CHECK (n < 1000)) LOCALITY {locality}",
        $"CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE, n int) LOCALITY {locality}",
        "CREATE TABLE g (id int PRIMARY KEY, c int REFERENCES c ON DELETE SET NULL, n int)",
        "CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree, n int)",
        "CREATE INDEX ON c (p)",
        "CREATE INDEX ON g (n)",
    ];

    private void Step(SqlClientSession session, PostgresSession reference)
    {
        if (!Compare(session, reference, _prng.Chance(0.25) ? DrawControl() : DrawWrite()) && _isInBlock)
        {
            Compare(session, reference, _hasSavepoint ? "ROLLBACK TO s" : "ROLLBACK");
            _isInBlock = _hasSavepoint;
        }

        // Queries by the key and by an index.
        Compare(session, reference, Pick(
            $"SELECT * FROM {Pick(s_tables)} ORDER BY id", "SELECT id FROM p WHERE u > 0 ORDER BY u",
            "SELECT id FROM c WHERE p > 0 ORDER BY p, id", "SELECT id FROM g WHERE n >= 0 ORDER BY n, id"));
    }

    private bool Compare(SqlClientSession session, PostgresSession reference, string statement)
    {
        var (answer, expected) = (session.Query(statement), reference.Run(statement.Split(" LOCALITY ")[0]));
        var rows = expected.Results.SelectMany(static result => result.Rows).Select(static row => string.Join(' ', row));
        _sent.Add($"{statement}; -- {answer.State}");
        var count = answer.Results.SingleOrDefault()?.RowCount is { } changed ? $" {changed}" : "";
        Assert.True(
            (expected.Error?[..5] ?? string.Join("; ", rows)) == answer.Text
                && expected.Results.All(result => result.Tag.EndsWith(count, StringComparison.Ordinal)),
            $"after:\n{string.Join('\n', _sent)}\nPostgreSQL: {expected.Error ?? string.Join("; ", rows)}\n"
            + $"store: {answer.Error?.Detail ?? answer.ToString()}");
        return answer.Error is null;
    }

    private string DrawControl()
    {
        if (!_isInBlock || _prng.Chance(0.3))
        {
            (_isInBlock, _hasSavepoint) = (!_isInBlock, false);
            return _isInBlock ? $"BEGIN ISOLATION LEVEL {Pick("SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED")}"
                : Pick("COMMIT", "COMMIT", "ROLLBACK");
        }

        var statement = _hasSavepoint ? Pick("ROLLBACK TO s", "SAVEPOINT s") : "SAVEPOINT s";
        _hasSavepoint = true;
        return statement;
    }

    private string DrawWrite()
    {
        var (first, table, modulus) = (1 + _prng.Below(60), Pick(s_tables), 2 + _prng.Below(3));
        var (series, some) = ($"generate_series({first}, {first + _prng.Below(14)}) i", $"id % {modulus} = {_prng.Below(2)}");
        return Pick(
            $"INSERT INTO p SELECT i, i, 0 FROM {series} "
                + Pick("", "ON CONFLICT DO NOTHING", "ON CONFLICT (id) DO UPDATE SET n = p.n + 1"),
            $"INSERT INTO p SELECT i, i, 0 FROM {series} WHERE NOT EXISTS (SELECT FROM p WHERE u = i)",
            $"INSERT INTO c SELECT id, id, 0 FROM p WHERE {some} ON CONFLICT DO NOTHING",
            "INSERT INTO c SELECT id + (SELECT max(id) FROM c), p, n FROM c ORDER BY id LIMIT 12",
            "INSERT INTO g SELECT id, id, n FROM c WHERE id NOT IN (SELECT id FROM g)",
            $"INSERT INTO tree SELECT {100 * _sent.Count} + i, {100 * _sent.Count} + least(i + 3, {Pick("11", "11", "12")}), 0 "
                + "FROM generate_series(1, 11) i",
            $"UPDATE {table} SET n = n + {Pick("1", "1", "1", "998")} WHERE {Pick(some, "true", "n >= 0")}",
            $"UPDATE p SET id = id + {1_000 * _sent.Count}, u = u + {1_000 * _sent.Count} WHERE id < 1000 AND {some}",
            "UPDATE p SET n = p.n + 1 FROM c WHERE c.p = p.id",
            $"MERGE INTO g USING {series} ON id = i WHEN MATCHED AND {some} THEN DELETE WHEN MATCHED THEN UPDATE SET n = n + 1 "
                + "WHEN NOT MATCHED THEN INSERT VALUES (i, NULL, 0)",
            $"UPDATE {table} SET n = n + 1 WHERE id = {first}",
            $"DELETE FROM {table} WHERE {Pick(some, some, "true")}",
            $"WITH gone AS (DELETE FROM g WHERE {some} RETURNING id) SELECT count(*), sum(id) FROM gone",
            $"DO $$ BEGIN UPDATE c SET n = n + 1; DELETE FROM p WHERE {some}; END $$");
    }

    private string Pick(params string[] items) => items[_prng.Below(items.Length)];
}
