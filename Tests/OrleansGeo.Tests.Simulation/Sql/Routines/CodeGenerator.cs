namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Draws a function in PL/pgSQL that reads and writes the table t, and often fails.</summary>
/// <param name="prng">The source of the draws.</param>
/// <param name="number">The function has the name f and this number. It calls only those with smaller numbers.</param>
internal sealed class CodeGenerator(Prng prng, int number)
{
    public const string Schema = "CREATE TABLE t (id int PRIMARY KEY, n int CHECK (n <> 3), parent int REFERENCES t ON DELETE CASCADE)";

    private int _loops;

    public string Function() => $"""
        CREATE OR REPLACE FUNCTION f{number}(INOUT a int, OUT trace text) LANGUAGE plpgsql AS $$
        DECLARE b int := 1; r t; list int[] := ARRAY[2, NULL, 5];
        BEGIN {Guarded(2)} {Steps(1)} {Guarded(2)} trace := concat(trace, '/', b, r, list); END $$
        """;

    private string Steps(int depth) => string.Concat(Enumerable.Range(0, 1 + prng.Below(3)).Select(_ =>
        $"{(depth > 0 && prng.Chance(0.45) ? Compound(depth - 1) : Simple())} trace := concat(trace, found, a);\n"));

    private string Compound(int depth) => prng.Below(9) switch
    {
        0 => $"IF {Test()} THEN {Steps(depth)} ELSIF {Test()} THEN {Steps(depth)} END IF;",
        1 => $"CASE {Value()} WHEN 1, 2 THEN {Steps(depth)} ELSE {Steps(depth)} END CASE;",
        2 => Loop($"FOR b IN {Pick("1..2", "REVERSE 5..1 BY 3", "a % 3..1")}", depth),
        3 => Loop($"FOR r IN SELECT * FROM t WHERE id > {Value()} ORDER BY id LIMIT 2", depth),
        4 => Loop("FOREACH a IN ARRAY list", depth),
        _ => Guarded(depth),
    };

    private string Loop(string head, int depth)
    {
        var text = $"<<l{_loops++}>> {head} LOOP {Steps(depth)} END LOOP;";
        _loops--;
        return text;
    }

    private string Guarded(int depth) => $"{Pick("", "DECLARE b int := a;")} BEGIN {Steps(depth)} EXCEPTION "
        + $"WHEN {Pick("others", "others", "integrity_constraint_violation", "raise_exception OR no_data_found")} THEN "
        + $"trace := concat(trace, SQLSTATE); {Pick("", "", Simple(), "IF b > 2 THEN RAISE; END IF;")} END;";

    private string Simple() => prng.Below(15) switch
    {
        0 or 1 => $"INSERT INTO t VALUES (coalesce({Value()}, 0), {Value()}) {Pick("", "ON CONFLICT (id) DO UPDATE SET n = t.n + b")};",
        2 => $"UPDATE t SET {Pick("n", "parent")} = {Value()} WHERE id = {Value()} {Pick("", "RETURNING * INTO r")};",
        3 => $"DELETE FROM t WHERE n = {Value()}; GET DIAGNOSTICS b = ROW_COUNT;",
        4 => $"SELECT * INTO {Pick("", "", "", "STRICT")} r FROM t WHERE id >= {Value()} ORDER BY id;",
        5 => $"PERFORM FROM t WHERE n < {Value()};",
        6 => $"IF {Test()} THEN {Pick("RAISE 'at %', a", "RETURN")}; END IF;",
        7 => $"EXECUTE 'SELECT count(*) FROM t WHERE id > $1' INTO b USING {Value()};",
        8 or 9 when _loops > 0 => $"{Pick("EXIT", "CONTINUE")} l{prng.Below(_loops)} WHEN {Test()};",
        10 when number > 0 => $"SELECT c.a, (SELECT count(*) FROM t WHERE id <> c.a) INTO a, b FROM f{prng.Below(number)}({Value()}) c;",
        _ => $"{Pick("a", "b", "r.n", "list[2]")} := {Value()};",
    };

    private string Test() => Pick("found", "r IS NULL", $"{Value()} < {Value()}", $"EXISTS (SELECT FROM t WHERE id = {Value()})");

    private string Value() => Pick(
        "a", "b", $"{prng.Below(9)}", $"{prng.Below(9)}", "r.id", "list[b]", "(a + b) % 9", "coalesce(r.n, 4)", "(SELECT max(n) FROM t)");

    private string Pick(params string[] choices) => choices[prng.Below(choices.Length)];
}
