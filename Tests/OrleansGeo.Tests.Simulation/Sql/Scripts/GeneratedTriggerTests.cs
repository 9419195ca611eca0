using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>
/// Compares random triggers and writes with PostgreSQL. A statement may visit its rows in any order, so the log is compared row by row.
/// </summary>
[Long]
public sealed class GeneratedTriggerTests(ReferenceServer server) : IClassFixture<ReferenceServer>
{
    private const string Schema = """
        CREATE TABLE p (id int PRIMARY KEY, a int, b int);
        CREATE TABLE c (id int PRIMARY KEY REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE, a int, b int);
        CREATE TABLE log (n serial PRIMARY KEY, subject text, line text);
        CREATE FUNCTION act() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO log (subject, line)
                VALUES (concat(TG_TABLE_NAME, coalesce(OLD.id, NEW.id)), concat_ws(' ', TG_NAME, TG_WHEN, TG_OP, OLD, NEW));
            IF TG_OP = 'DELETE' OR TG_LEVEL = 'STATEMENT' THEN RETURN OLD; END IF;
            CASE TG_ARGV[0]
                WHEN 'add' THEN NEW.a := (NEW.a + 1) % 9;
                WHEN 'keep' THEN NEW.b := OLD.b;
                WHEN 'skip' THEN IF NEW.a % 3 = 0 AND TG_TABLE_NAME = 'p' THEN RETURN NULL; END IF;
                WHEN 'fail' THEN IF NEW.a = 7 AND TG_OP = 'UPDATE' THEN RAISE 'seven'; END IF;
            END CASE;
            RETURN NEW; END $$;
        """;

    private const string State =
        "TABLE p ORDER BY id; TABLE c ORDER BY id; SELECT subject, line FROM log ORDER BY subject, n; DELETE FROM log;";

    private Prng _random = null!;

    public static TheoryData<ulong> Seeds => [.. TestSeeds.Take(4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Generated_triggers_give_the_results_of_PostgreSQL(ulong seed)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        using var session = new PostgresSession(database.ConnectionString);
        var (host, history) = (new ScenarioHost(seed, syncMicros: 200), new List<string>());
        _random = new(seed);
        Compare(Schema);
        for (var step = 0; step < 200; step++)
        {
            var table = Pick("p", "c");
            history.Add(step < 8 || _random.Chance(0.1) ? DrawTrigger(table) : DrawWrite(table, _random.Below(8), 100 + step));
            Compare($"{history[^1]};");
            Compare(State);
        }

        void Compare(string sql)
        {
            var (expected, actual) = (Print(session.Run(sql), sql), Print(ScriptAnswer.Of(host.Query(1, sql)), sql));
            Assert.True(expected == actual, $"{string.Join(";\n", history)};\nexpected:\n{expected}\nactual:\n{actual}");
        }
    }

    private static string Print(ScriptAnswer answer, string sql) => answer.Error?[..5] ?? string.Join('\n', answer.Print(new(0, [], sql)));

    private string Pick(params string[] choices) => choices[_random.Below(choices.Length)];

    private string DrawTrigger(string table)
    {
        var (events, condition) = _random.Below(4) switch
        {
            0 => ("INSERT OR UPDATE OR DELETE", "true"),
            1 => (Pick("INSERT", "INSERT OR UPDATE OF b"), "NEW.a > 2"),
            2 => (Pick("DELETE", "DELETE OR UPDATE OF id"), "OLD.b IS NOT NULL"),
            _ => (Pick("UPDATE", "UPDATE OF a"), Pick("OLD.a <> NEW.a", "OLD IS DISTINCT FROM NEW")),
        };
        var target = _random.Chance(0.25) ? $"OR TRUNCATE ON {table}" : $"ON {table} FOR EACH ROW {Pick("", $"WHEN ({condition})")}";
        return $"CREATE OR REPLACE TRIGGER t{_random.Below(6)} {Pick("BEFORE", "AFTER")} {events} {target} "
            + $"EXECUTE FUNCTION act('{Pick("add", "keep", "skip", "fail")}')";
    }

    private string DrawWrite(string table, int key, int freeKey)
    {
        var set = Pick($"a = {_random.Below(9)}", $"b = {table}.a", $"a = {table}.a, b = 1");
        var rows = $"SELECT id, {_random.Below(9)} AS a, 2 AS b FROM {(table == "c" ? "p" : "generate_series(0, 8) id")} "
            + $"WHERE id BETWEEN {key} AND {key + 3}";
        return _random.Below(15) switch
        {
            0 => $"INSERT INTO {table} {rows} RETURNING *",
            < 6 => $"INSERT INTO {table} {rows} ON CONFLICT (id) DO {Pick("NOTHING", $"UPDATE SET {set}")} RETURNING *",
            < 9 => $"UPDATE {table} SET {set} WHERE id {Pick("=", "<")} {key} RETURNING *",
            9 => $"UPDATE p SET id = {freeKey} WHERE id = {key}",
            < 12 => $"DELETE FROM {table} WHERE id {Pick("=", ">")} {key} RETURNING *",
            < 14 => $"MERGE INTO {table} USING ({rows}) s ON s.id = {table}.id WHEN MATCHED AND s.id = {key} THEN DELETE "
                + $"WHEN MATCHED THEN UPDATE SET {set} WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.a)",
            _ => $"TRUNCATE {table} CASCADE",
        };
    }
}
