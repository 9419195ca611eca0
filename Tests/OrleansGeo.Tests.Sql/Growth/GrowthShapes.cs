namespace OrleansGeo.Tests.Sql.Growth;

/// <summary>A statement on <see cref="GrowthCatalog"/> that can be written in any size.</summary>
/// <param name="Usual">The size that applications reach.</param>
internal sealed record GrowthShape(string Name, int Usual, Func<int, string> Write);

/// <summary>The ways in which statements grow. In the items of a list, # stands for the position, and @ for the next one.</summary>
internal static class GrowthShapes
{
    private const string Where = "SELECT a FROM t WHERE ";
    private const string Joined = "SELECT x.a FROM t x JOIN t y ON y.a = x.c WHERE ";

    public static GrowthShape[] Lists { get; } =
    [
        new("IN", 200, n => $"{Where}a IN ({List(n, "#")})"),
        new("NOT IN", 200, n => $"{Where}a NOT IN ({List(n, "#")})"),
        new("IN of texts", 200, n => $"{Where}s IN ({List(n, "'#'")})"),
        new("IN of expressions", 200, n => $"{Where}a IN ({List(n, "c + #")})"),
        new("IN of subqueries", 50, n => $"{Where}a IN ({List(n, "(SELECT max(c) + # FROM t)")})"),
        new("two INs", 200, n => $"{Where}a IN ({List(n, "#")}) AND b IN ({List(n, "#")})"),
        new("IN with a limit", 200, n => $"{Where}d IN ({List(n, "#")}) ORDER BY c LIMIT 5"),
        new("IN over a join", 200, n => $"{Joined}x.c IN ({List(n, "#")})"),
        new("IN of rows", 200, n => $"{Where}(a, b) IN ({List(n, "(#, #)")})"),
        new("IN of rows and IN", 200, n => $"{Where}(a, b) IN ({List(n, "(#, #)")}) AND c IN ({List(n, "#")})"),
        new("IN of rows and terms", 100, n => $"{Where}(a, b) IN ({List(n, "(#, #)")}) AND {List(n, "c <> #", " AND ")}"),
        new("NOT IN of rows", 200, n => $"{Where}(a, b) NOT IN ({List(n, "(#, #)")})"),
        new("NOT IN of rows over a join", 200, n => $"{Joined}(x.a, y.b) NOT IN ({List(n, "(#, #)")})"),
        new("IN of VALUES", 200, n => $"{Where}(a, b) IN (VALUES {List(n, "(#, #)")})"),
        new("ANY of an array", 200, n => $"{Where}a = ANY (ARRAY[{List(n, "#")}])"),
        new("ALL of a literal", 200, n => $"{Where}d <> ALL ('{{{List(n, "#")}}}')"),
        new("VALUES", 200, n => $"SELECT * FROM (VALUES {List(n, "(#, '#', # + 0.5)")}) v"),
        new("INSERT", 200, n => $"INSERT INTO t VALUES {List(n, "(#, #, DEFAULT, NULL, '#')")} ON CONFLICT DO NOTHING"),
        new("UPDATE from VALUES", 200, n => $"UPDATE t SET c = v.y FROM (VALUES {List(n, "(#, #)")}) v (x, y) WHERE a = v.x"),
        new("simple CASE", 200, n => $"UPDATE t SET c = CASE a {List(n, "WHEN # THEN #", " ")} END WHERE a IN ({List(n, "#")})"),
        new("searched CASE", 200, n => $"SELECT CASE {List(n, "WHEN a = # THEN '#'", " ")} END, count(*) FROM t GROUP BY 1 ORDER BY 1"),
        new("COALESCE", 200, n => $"SELECT coalesce({List(n, "c + #")}) FROM t"),
        new("arguments", 10, n => $"SELECT concat({List(n, "c + #")}) FROM t"),
        new("GREATEST", 200, n => $"SELECT greatest({List(n, "d + #")}) FROM t"),
        new("statements", 50, n => List(n, "SELECT c FROM t WHERE a = #", "; ")),
        new("parameters in IN", 200, n => $"{Where}a IN ({List(n, "$@")})"),
        new("parameters in OR", 200, n => $"{Where}{List(n, "c = $@", " OR ")}"),
        new("parameters in AND", 200, n => $"{Where}{List(n, "c > $@", " AND ")}"),
        new("parameters in INSERT", 200, n => $"INSERT INTO t (a, b) VALUES {List(n, "($@, 1)")}"),
    ];

    public static GrowthShape[] Terms { get; } =
    [
        new("AND", 200, n => Where + List(n, "c <> #", " AND ")),
        new("AND of equalities", 200, n => Where + List(n, "d = #", " AND ")),
        new("AND of bounds", 200, n => Where + List(n, "c > #", " AND ")),
        new("AND of failing terms", 200, n => Joined + List(n, "x.c / y.d > #", " AND ")),
        new("OR", 200, n => Where + List(n, "c = #", " OR ")),
        new("OR of columns", 200, n => Where + List(n, "c = # OR s = '#'", " OR ")),
        new("OR of ranges", 200, n => Where + List(n, "c BETWEEN # AND @", " OR ")),
        new("OR of patterns", 200, n => Where + List(n, "s LIKE '#%' OR s ~ '^x#'", " OR ")),
        new("OR of ANDs", 200, n => Where + List(n, "d = # AND c > #", " OR ")),
        new("OR of two long ANDs", 200, n => Joined + List(2, List(n, "x.c <> #", " AND ") + " AND y.a = #", " OR ")),
        new("AND of ORs", 200, n => Where + List(n, "(c = # OR d = #)", " AND ")),
        new("AND of ORs without an index", 200, n => Where + List(n, "(c = # OR b = #)", " AND ")),
        new("AND of ORs of one column", 200, n => Where + List(n, "(c = # OR c = @)", " AND ")),
        new("AND of ORs of ANDs", 100, n => Joined + List(n, "(x.c = # AND y.d = 1 OR x.d = # AND y.d = 2)", " AND ")),
        new("optional conditions", 100, n => Where + List(n, "($@::int IS NULL OR c = $@)", " AND ")),
        new("terms of a join", 200, n => $"SELECT 1 FROM t x LEFT JOIN t y ON {List(n, "x.a + # = y.c", " AND ")} WHERE y.s IS NULL"),
        new("terms of a full join", 200, n => $"SELECT 1 FROM t x FULL JOIN t y USING (a) WHERE {List(n, "a <> #", " AND ")}"),
        new("terms of HAVING", 200, n => $"SELECT c FROM t GROUP BY c HAVING {List(n, "sum(d + #) > c", " AND ")}"),
        new("AND of EXISTS", 10, n => Where + List(n, "EXISTS (SELECT FROM t u WHERE u.c = t.a + #)", " AND ")),
        new("OR of EXISTS", 50, n => Where + List(n, "EXISTS (SELECT FROM t u WHERE u.c = t.a + #)", " OR ")),
        new("AND of IN queries", 10, n => Where + List(n, "a IN (SELECT c FROM t WHERE d = #)", " AND ")),
        new("sum", 19, n => $"SELECT {List(n, "c", " + ")} FROM t"),
        new("sum of a group", 19, n => $"SELECT {List(n, "c", " + ")} FROM t GROUP BY c, d + 1"),
        new("concatenation", 19, n => $"{Where}{List(n, "s", " || ")} = 'x'"),
        new("constant concatenation", 19, n => $"SELECT {List(n, "'#'", " || ")}"),
        new("alternating AND and OR", 6, n => Where + Nest(n, "c = # OR d = # AND (", "a = 1", ")")),
        new("nested NOT", 6, n => Where + Nest(n, "NOT (c = # AND ", "a = 1", ")")),
        new("nested CASE", 15, n => $"SELECT {Nest(n, "CASE WHEN c = # THEN # ELSE ", "0", " END")} FROM t"),
        new("nested operands of CASE", 15, n => $"SELECT {Nest(n, "CASE ", "c", " WHEN 1 THEN 2 WHEN # THEN 3 END")} FROM t"),
        new("nested operands of IN queries", 6, n => Where + Nest(n, "(", "(c > 0)", " IN (SELECT d > # FROM t))")),
        new("nested NULLIF", 9, n => $"SELECT {Nest(n, "coalesce(nullif(", "c", ", 1), 2)")} FROM t"),
        new("ordered rows", 10, n => $"{Where}({List(n, "c + #")}) < ({List(n, "#")})"),
    ];

    public static GrowthShape[] Tables { get; } =
    [
        new("chain of joins", 10, n => $"SELECT t0.a FROM t t0 {List(n, "JOIN t t@ ON t@.a = t#.c", " ")}"),
        new("star of joins", 10, n => $"SELECT t0.a FROM t t0 {List(n, "JOIN t t@ ON t@.a = t0.c AND t@.b = #", " ")} ORDER BY 1 LIMIT 5"),
        new("UNION ALL", 50, n => List(n, "SELECT a FROM t WHERE c = #", " UNION ALL ")),
        new("UNION", 50, n => $"SELECT * FROM ({List(n, "SELECT a, # FROM t", " UNION ")}) u WHERE a = 1 ORDER BY 2 LIMIT 5"),
        new("EXCEPT", 15, n => List(n, "SELECT a FROM t WHERE c = #", " EXCEPT ")),
        new("WITH", 15, n => $"WITH {List(n, "w# AS (SELECT a FROM t WHERE c = #)")} {List(n, "TABLE w#", " UNION ALL ")}"),
        new("WITH read twice", 8, n => $"WITH w0 AS (TABLE t), {List(n, "w@ AS (SELECT x.a FROM w# x JOIN w# y USING (a))")} TABLE w{n}"),
        new("derived tables that double", 9, n => $"{Nest(n, "SELECT c + c c FROM (", "TABLE t", ") u")} WHERE c > 1"),
        new("derived tables with limits", 9, n => Nest(n, "SELECT a, c FROM (", "TABLE t", ") u ORDER BY c LIMIT 5")),
        new("derived tables with groups", 9, n => Nest(n, "SELECT a, max(c) c FROM (", "TABLE t", ") u GROUP BY a")),
        new("nested EXISTS", 6, n => "SELECT a FROM t u0 WHERE " + Nest(n, "EXISTS (SELECT FROM t u@ WHERE u@.a = u#.c AND ", "true", ")")),
        new("nested IN queries", 6, n => Where + Nest(n, "a IN (SELECT c FROM t WHERE ", "true", ")")),
        new("nested keys", 6, n => Where + Nest(n, "a = (SELECT max(c) FROM t WHERE ", "true", ")")),
    ];

    public static GrowthShape[] Columns { get; } =
    [
        new("select list", 150, n => $"SELECT {List(n, "c + # AS x#")} FROM t"),
        new("columns of derived tables", 150, n => $"SELECT {List(n, "x#")} FROM (SELECT {List(n, "c + # AS x#")} FROM t) u"),
        new("scalar queries", 50, n => $"SELECT {List(n, "(SELECT max(d) FROM t u WHERE u.c = t.a + #)")} FROM t"),
        new("aggregates", 150, n => $"SELECT {List(n, "sum(c) FILTER (WHERE d = #)")} FROM t GROUP BY a"),
        new("DISTINCT", 150, n => $"SELECT DISTINCT {List(n, "c + #")} FROM t"),
        new("DISTINCT ON", 150, n => $"SELECT DISTINCT ON ({List(n, "c + #")}) a FROM t ORDER BY {List(n, "c + #")}"),
        new("ORDER BY", 150, n => $"SELECT a FROM t ORDER BY {List(n, "c + #")} LIMIT 5"),
        new("ORDER BY names", 150, n => $"SELECT {List(n, "c + # AS x#")} FROM t ORDER BY {List(n, "x#")}"),
        new("GROUP BY", 150, n => $"SELECT {List(n, "c + #")} FROM t GROUP BY {List(n, "c + #")} ORDER BY {List(n, "@")}"),
        new("calls of one window", 150, n => $"SELECT {List(n, "lag(c, #) OVER (ORDER BY a)")} FROM t"),
        new("windows", 12, n => $"SELECT {List(n, "rank() OVER (ORDER BY c + #)")} FROM t"),
        new("keys of a window", 150, n => $"SELECT rank() OVER (PARTITION BY {List(n, "c + #")} ORDER BY {List(n, "d + #")}) FROM t"),
        new("all columns", 25, n => $"SELECT * FROM wide{n} x NATURAL JOIN wide{n} y"),
        new("a term for each column", 25, n => $"SELECT 1 FROM wide{n} WHERE {List(n, "c# = #", " AND ")}"),
        new("assignments", 25, n => $"UPDATE wide{n} SET {List(n, "c# = c# + 1")} WHERE c0 = 1 RETURNING *"),
        new("assignments of a row", 25, n => $"UPDATE wide{n} SET ({List(n, "c#")}) = (SELECT {List(n, "c + #")} FROM t)"),
        new("upsert", 25, n => $"INSERT INTO wide{n} VALUES ({List(n, "#")}) ON CONFLICT (c0) DO UPDATE SET {List(n, "c# = excluded.c#")}"),
        new("MERGE", 15, n => $"MERGE INTO t USING t u ON u.a = t.a {List(n, "WHEN MATCHED AND u.c = # THEN UPDATE SET d = #", " ")}"),
    ];

    /// <summary>
    /// Plans that grow faster than their texts, so that only a limit helps. A join carries all columns below it, and a condition moves
    /// through all levels below it. The last shapes double at each level.
    /// </summary>
    public static GrowthShape[] Limited { get; } =
    [
        new("left joins", 10, n => $"SELECT {List(n, "t@.s")} FROM t t0 {List(n, "LEFT JOIN t t@ ON t@.a = t#.c", " ")}"),
        new("nested left joins", 4, n => Nest(n, "SELECT x.a FROM t x LEFT JOIN (", "TABLE t", ") y ON y.a = x.c")),
        new("full joins", 10, n => $"SELECT a FROM t t0 {List(n, "FULL JOIN t t@ USING (a)", " ")}"),
        new("joins with commas", 10, n => $"SELECT t0.a FROM t t0, {List(n, "t t@")} WHERE {List(n, "t@.a = t#.c", " AND ")}"),
        new("lateral joins", 10, n => $"SELECT t0.a FROM t t0, {List(n, "LATERAL (SELECT c FROM t WHERE a = t#.c LIMIT 1) t@")}"),
        new("chain of WITH", 10, n => $"WITH w0 AS (TABLE t), {List(n, "w@ AS (SELECT * FROM w# WHERE c <> #)")} TABLE w{n}"),
        new("derived tables", 9, n => Nest(n, "SELECT a, c + 1 c FROM (", "TABLE t", ") u WHERE c > 1")),
        new("nested unions", 4, n => Nest(n, "SELECT a FROM (SELECT c a FROM t UNION ALL (", "VALUES (1)", ")) u ORDER BY a LIMIT 5")),
        new("nested views", 7, n => $"SELECT * FROM chain{n} WHERE a = 1"),
        new("nested scalar queries", 6, n => $"SELECT {Nest(n, "(SELECT ", "a", " FROM t u# WHERE u#.c = t.a LIMIT 1)")} FROM t"),
        new("grouping sets", 50, n => $"SELECT count(*) FROM t GROUP BY GROUPING SETS ({List(n, "(c + #)")})"),
        new("terms over a union", 15, n => $"SELECT * FROM ({List(n, "TABLE t", " UNION ALL ")}) u WHERE {List(n, "c <> #", " AND ")}"),
        new("nested BETWEEN", 4, n => $"SELECT {Nest(n, "(", "true", " BETWEEN false AND true)")}"),
        new("nested IN", 4, n => $"SELECT {Nest(n, "(", "b", " IN (b, NOT b))")} FROM (SELECT true b) u"),
        new("nested rows", 4, n => $"SELECT {Nest(n, "((", "true", ", 1) <= (true, 2))")}"),
        new("nested stars", 4, n => Nest(n, "SELECT *, * FROM (", "SELECT 1", ") u")),
        new("views read twice", 3, n => $"TABLE twice{n}"),
        new("CUBE", 3, n => $"SELECT count(*) FROM t GROUP BY CUBE ({List(n, "c + #")})"),
    ];

    private static string List(int count, string item, string separator = ", ") =>
        string.Join(separator, Enumerable.Range(0, count).Select(i => item.Replace("#", $"{i}").Replace("@", $"{i + 1}")));

    private static string Nest(int count, string before, string middle, string after) => List(count, before, "") + middle
        + string.Concat(Enumerable.Range(0, count).Reverse().Select(i => after.Replace("#", $"{i}")));
}
