namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Writes queries over a <see cref="RandomSchema"/> whose results are determined. Every table and subquery has the columns id, a, b and t,
/// so any part fits anywhere. Each division is protected from zeros by the structure of the query, so no query may fail.
/// </summary>
/// <param name="random">The source of all choices.</param>
/// <param name="typed">Adds queries and sources that use the other columns of the tables; null if they have none.</param>
internal sealed class RandomQueries(Prng random, TypedQueries? typed = null)
{
    private readonly List<string> _commonTables = [];
    private int _names;
    private int _tablesLeft;

    public string Next()
    {
        if (typed is not null && (typed.IsLarge || random.Chance(0.55)))
        {
            return typed.Next();
        }

        (_names, _tablesLeft) = (0, 6);
        var query = Query([], depth: random.Below(4));
        return random.Chance(0.3) ? $"SELECT * FROM ({query}) result {Order()}" : query;
    }

    private string Pick(params string[] choices) => random.Pick(choices);

    private string Maybe(double probability, Func<string> text) => random.Maybe(probability, text);

    private string Name() => $"x{_names++}";

    // The order has all columns, so a limit always keeps the same rows.
    private string Order()
    {
        int[] columns = [1, 2, 3, 4];
        random.Shuffle(columns.AsSpan());
        var direction = Pick("", "", " DESC", " NULLS FIRST", " DESC NULLS LAST");
        return $"ORDER BY {string.Join(", ", columns.Select(column => column + (random.Chance(0.8) ? direction : " DESC")))}"
            + Maybe(0.7, () => $" LIMIT {random.Below(5)}") + Maybe(0.2, () => $" OFFSET {random.Below(3)}");
    }

    private string Query(string[] outer, int depth) => (depth <= 0 || _tablesLeft <= 0 ? 9 : random.Below(10)) switch
    {
        0 => $"({Query(outer, depth - 1)}) {Pick("UNION", "INTERSECT", "EXCEPT")}{Pick("", " ALL")} ({Query(outer, depth - 1)})",
        1 => With(outer, depth),
        _ => Select(outer, depth) + Maybe(0.25, () => $" {Order()}"),
    };

    private string With(string[] outer, int depth)
    {
        var (name, step, table) = (Name(), Name(), Name());
        var definition = random.Chance(0.6) ? Query(outer, depth - 1)
            : $"SELECT 0::bigint AS id, a::bigint, b::bigint, t FROM ({Query(outer, depth - 2)}) {Name()} UNION{Pick("", " ALL")} "
                + $"SELECT {step}.id + 1, {table}.a, {table}.b, {table}.t FROM {name} {step} JOIN {Pick("p", "q", "r", "s")} {table} "
                + $"ON {Equality([table], [step])} WHERE {step}.id < 2 AND {Condition([step, table], outer, 0)}";
        _commonTables.Add(name);
        var body = Select(outer, depth - 1);
        _commonTables.Remove(name);
        return $"WITH RECURSIVE {name} AS {Maybe(0.2, () => "MATERIALIZED ")}({definition}) {body}";
    }

    private string Select(string[] outer, int depth)
    {
        var (from, own) = From(outer, depth);
        var tests = new List<string>();
        tests.AddRange(outer.Length > 0 && random.Chance(0.7) ? [Equality(own, outer)] : []);
        tests.AddRange(Enumerable.Range(0, random.Below(3)).Select(_ => Condition(own, outer, depth)));
        from += tests.Count == 0 ? "" : $" WHERE {string.Join(" AND ", tests)}";
        var (x, y, text) = (Column(own), Column(own), $"{Pick(own)}.t");
        return random.Below(12) switch
        {
            0 => $"SELECT {x} AS id, {Aggregate(own)} AS a, {Aggregate(own)} AS b, min({text}) AS t FROM {from} GROUP BY 1"
                + Maybe(0.4, () => $" HAVING {Pick(x, "count(*)")} {Comparison()} {random.Below(3)}"),
            1 => $"SELECT count(*) AS id, {x} AS a, {y} AS b, {text} AS t FROM {from} GROUP BY 2, 3, 4",
            2 => $"SELECT {Aggregate(own)} AS id, {Aggregate(own)} AS a, 1 AS b, string_agg({text}, '' ORDER BY {text}) AS t FROM {from}",
            3 => $"SELECT {x} AS id, {y} AS a, {Window(own, x, y, text)} AS b, {text} AS t FROM {from}",
            4 => $"SELECT * FROM (SELECT DISTINCT ON (1) {x} AS id, {y} AS a, 0 AS b, {text} AS t FROM {from} "
                + $"ORDER BY 1, 2 DESC, 4) {Name()}",
            5 or 6 or 7 when Pick(own) is var table => $"SELECT {table}.id, {table}.a, {table}.b, {table}.t FROM {from}",
            _ => $"SELECT {Maybe(0.2, () => "DISTINCT ")}{x} AS id, {Number(own, outer, depth)} AS a, {y} AS b, {text} AS t FROM {from}",
        };
    }

    private (string Text, string[] Names) From(string[] outer, int depth)
    {
        string[] names = [Name()];
        var text = $"{Table(outer, depth)} {names[0]}";
        while (_tablesLeft > 0 && names.Length < 4 && random.Chance(0.45))
        {
            var (name, kind) = (Name(), Pick("JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"));
            var isLateral = depth > 0 && kind is "JOIN" or "LEFT JOIN" or "CROSS JOIN" && random.Chance(0.25);
            var table = isLateral ? $"LATERAL ({Query([.. outer, .. names], depth - 1)})" : Table(outer, depth);

            // PostgreSQL needs an equality for a full join.
            var on = kind == "FULL JOIN" ? $"{Column([name])} = {Column(names)}"
                : random.Chance(0.85) ? Equality([name], names) : Condition([name], names, depth);
            names = [.. names, name];
            on += Maybe(0.35, () => $" AND {Condition(names, outer, depth)}");
            text += $" {kind} {table} {name}{(kind == "CROSS JOIN" ? "" : $" ON {on}")}";
        }

        return (text, names);
    }

    private string Table(string[] outer, int depth) =>
        --_tablesLeft > 0 && depth > 0 && random.Chance(0.3) ? $"({Query(outer, depth - 1)})"
        : random.Chance(0.08) ? ProtectedDivision()
        : typed is not null && random.Chance(0.1) ? typed.Source()
        : _commonTables.Count > 0 && random.Chance(0.6) ? Pick([.. _commonTables]) : Pick("p", "q", "r", "s");

    private string ProtectedDivision()
    {
        var (table, column) = (Pick("p", "q", "r", "s"), Pick("id", "a", "b"));
        var rows = Pick(
            $"{table} d JOIN (VALUES (1), (2), (4)) v (n) ON {column} = n",
            $"(SELECT * FROM {table} WHERE {column} * 2 <> 0) d",
            $"(SELECT * FROM {table} WHERE {column} IN (SELECT generate_series(1, 3))) d",
            $"(SELECT id, a, b, t FROM {table} GROUP BY id, a, b, t HAVING sum({column}) > 0) d");
        return random.Chance(0.5) ? $"(SELECT id, a, b, t FROM {rows} WHERE 4 / {column} < 4)"
            : $"(SELECT id, 4 / {column} AS a, b, t FROM {rows})";
    }

    private string Column(string[] tables) => $"{Pick(tables)}.{Pick("id", "a", "b")}";

    private string Constant() => random.Chance(0.1) ? Pick("NULL::integer", "1.5", "2.0", "2.5::float8", "70000") : $"{random.Below(5)}";

    private string Comparison() => Pick("=", "=", "<", "<=", ">", ">=", "<>");

    private string Equality(string[] left, string[] right) => random.Below(12) switch
    {
        0 => $"{Pick(left)}.t = {Pick(right)}.t",
        1 => $"lower({Pick(left)}.t) = lower({Pick(right)}.t)",
        2 => $"{Column(left)} = {Column(right)} + 1",
        3 => $"{Column(left)} IN ({Column(right)}, {Column(right)})",
        4 => $"{Column(left)} = {Column(right)} AND {Column(left)} {Comparison()} {Column(right)}",
        _ => $"{Column(left)} = {Column(right)}",
    };

    private string Number(string[] own, string[] outer, int depth) => random.Below(depth > 0 && _tablesLeft > 0 ? 10 : 7) switch
    {
        0 => $"coalesce({Column(own)}, {random.Below(5)})",
        1 => $"({Column(own)} + {Column([.. own, .. outer])})",
        2 => $"CASE WHEN {Condition(own, outer, depth - 1)} THEN {Number(own, outer, depth)} ELSE {random.Below(3)} END",
        3 => $"(4 / nullif({Column(own)}, 0))",
        7 or 8 when Name() is var name => $"(SELECT {Aggregate([name])} FROM {Table([], depth - 1)} {name}"
            + Maybe(0.8, () => $" WHERE {Equality([name], own)}") + ")",
        9 => $"(SELECT a FROM ({Query([.. own, .. outer], depth - 1)}) {Name()} ORDER BY 1{Pick("", " DESC")} LIMIT 1)",
        _ => Column(own),
    };

    private string Condition(string[] own, string[] outer, int depth) => random.Below(depth > 0 && _tablesLeft > 0 ? 21 : 15) switch
    {
        0 => $"{Column(own)} IS {Pick("", "NOT ")}NULL",
        1 => $"({Condition(own, outer, depth - 1)} OR {Condition(own, outer, depth - 1)})",
        2 => $"NOT ({Condition(own, outer, depth)})",
        3 => $"{Column(own)} {Pick("IN", "IN", "NOT IN")} ({Constant()}, {Constant()}, {Constant()})",
        4 => $"{Pick(own)}.t {Pick("LIKE 'a%'", "LIKE '_b'", "= 'ab'", "> 'a'", "IS NULL", "= ANY ('{a,b,NULL}')")}",
        5 => $"lower({Pick(own)}.t) = {Pick("'a'", "'ab'", "'A'")}",
        6 => $"({Column(own)}, {Column(own)}) {Comparison()} ({Constant()}, {Constant()})",
        7 => $"{Column(own)} BETWEEN {Constant()} AND {Constant()}",
        8 when Column(own) is var column => $"({column} {Comparison()} {Constant()} OR {column} = {Constant()} AND {Column(own)} > 1)",
        9 or 10 => $"{Number(own, outer, depth)} {(random.Chance(0.2) ? "IS DISTINCT FROM" : Comparison())} {Column([.. own, .. outer])}",
        15 or 16 => $"{Pick("", "NOT ")}EXISTS ({Query([.. own, .. outer], depth - 1)})",
        17 or 18 => $"{Column(own)} {Pick("IN", "IN", "NOT IN", "> ALL", "<= ANY")} ({Values("a", own, depth)})",
        19 => $"({Column(own)}, {Column(own)}) {Pick("IN", "NOT IN")} ({Values("a, b", own, depth)})",
        20 when Name() is var name => $"{Column(own)} {Pick("IN", "NOT IN")} (SELECT {Column([name])} FROM {Table([], 0)} {name} "
            + $"WHERE {(random.Chance(0.5) ? Equality([name], own) : Condition([name], [], 0))})",
        _ => $"{Column(own)} {Comparison()} {Constant()}",
    };

    private string Values(string columns, string[] own, int depth) =>
        $"SELECT {columns} FROM ({Query(random.Chance(0.4) ? own : [], depth - 1)}) {Name()}";

    private string Aggregate(string[] own) =>
        $"({Pick("count(*)", $"{Pick("count", "sum", "min", "max")}({Pick("", "", "DISTINCT ")}{Column(own)})", $"max({Column(own)})")}"
        + Maybe(0.15, () => $" FILTER (WHERE {Condition(own, [], 0)})") + ")::integer";

    // Functions that count rows get an order in which only rows that look the same can tie.
    private string Window(string[] own, string x, string y, string text) => random.Chance(0.5)
        ? $"({Pick("rank()", "dense_rank()", "count(*)", $"sum({Column(own)})")} OVER ({Maybe(0.7, () => $"PARTITION BY {Pick(x, y)}")}"
            + $"{Maybe(0.7, () => $" ORDER BY {Column(own)}{Pick("", " DESC")}")}))::integer"
        : $"{Pick("row_number()", $"lag({y})", $"lead({y}, 2, {x})")} OVER (PARTITION BY {x} ORDER BY {y} DESC, {text})";
}
