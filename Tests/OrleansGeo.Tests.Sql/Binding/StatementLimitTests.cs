using System.Runtime.ExceptionServices;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Binding;

/// <summary>Runs the largest statement of each shape that the limits allow, and the next larger one, on a stack of 1 MiB.</summary>
public sealed class StatementLimitTests
{
    private const int StackBytes = 1 << 20;

    private static readonly Dictionary<string, (int Largest, string State, Func<int, string> Write)> s_shapes = new()
    {
        ["parentheses"] = (198, "54001", n => $"SELECT {Nest(n, "(", "1", ")")}"),
        ["sum"] = (198, "54001", n => $"SELECT 1{Repeat(n, " + 1")}"),
        ["sums in parentheses"] = (18, "54001", n => $"SELECT {Nest(n, "(", "1", Repeat(10, " + 1") + ")")}"),
        ["not"] = (198, "54001", n => $"SELECT {Repeat(n, "NOT ")}true"),
        ["casts"] = (198, "54001", n => $"SELECT random(){Repeat(n / 2, "::text::float8")}{Repeat(n % 2, "::text")}"),
        ["calls"] = (198, "54001", n => $"SELECT {Nest(n, "abs(", "random()", ")")}"),
        ["case"] = (197, "54001", n => $"SELECT {Nest(n, "CASE WHEN k = 1 THEN ", "k", " END")} FROM one GROUP BY k + 1, k"),
        ["subqueries"] = (99, "54001", n => $"SELECT {Nest(n, "(SELECT ", "k", ")")} FROM one"),
        ["exists"] = (99, "54001", n => $"SELECT k FROM one WHERE {Nest(n, "EXISTS (SELECT FROM one WHERE ", "true", ")")}"),
        ["derived tables"] = (99, "54001", n => Nest(n, "SELECT k + 1 k FROM (", "SELECT 1 k", ") t")),
        ["derived tables with all clauses"] = (45, "54001", n =>
            Nest(n, "SELECT DISTINCT rank() OVER () k FROM (", "SELECT 1 k", ") t WHERE k > 0 GROUP BY k HAVING k > 0 ORDER BY 1 LIMIT 1")),
        ["groups"] = (99, "54001", n =>
            Nest(n, "SELECT DISTINCT max(k + 1) k FROM (", "SELECT 1 k", ") t GROUP BY k + 1 ORDER BY 1 LIMIT 1")),
        ["laterals"] = (65, "54001", n => Nest(n, "SELECT t.k FROM one o, LATERAL (", "SELECT o.k", " ORDER BY o.k + 1 LIMIT 1) t")),
        ["quantifiers"] = (98, "54001", n => $"SELECT {Nest(n, "true IN (SELECT ", "k = 1", ")")} FROM one"),
        ["queries in parentheses"] = (198, "54001", n => Nest(n, "(", "SELECT 1", ")")),
        ["joins"] = (198, "54001", n => $"SELECT k FROM one{List(n, "", i => $" JOIN one t{i} USING (k)")}"),
        ["full joins"] = (198, "54001", n => $"SELECT 1 FROM one{List(n, "", i => $" FULL JOIN one t{i} ON true")}"),
        ["commas"] = (198, "54001", n => $"SELECT 1 FROM one{List(n, "", i => $", one t{i}")}"),
        ["joins in parentheses"] = (100, "54001", n => $"SELECT 1 FROM {List(n, ", ", i => $"(one a{i} CROSS JOIN one b{i})")}"),
        ["except"] = (198, "54001", n => $"SELECT 1{Repeat(n, " EXCEPT SELECT 2")}"),
        ["intersect"] = (198, "54001", n => $"SELECT 1{Repeat(n, " INTERSECT SELECT 1")}"),
        ["with"] = (200, "54001", n => $"WITH {List(n, ", ", i => $"w{i} AS (SELECT 1)")} TABLE w0"),
        ["chain of with"] = (165, "54001", n => $"WITH w0 AS (SELECT 1){List(n, "", i => $", w{i + 1} AS (TABLE w{i})")} TABLE w{n}"),
        ["backward chain of with"] = (123, "54001", n =>
            $"WITH RECURSIVE {List(n, "", i => $"w{i} AS (TABLE w{i + 1}), ")}w{n} AS (SELECT 1) TABLE w0"),
        ["windows"] = (124, "54001", n => $"SELECT {List(n, ", ", i => $"rank() OVER (ORDER BY k + {i})")} FROM one"),
        ["ordered rows"] = (249, "54001", n => $"SELECT ({List(n, ", ", _ => "k")}) < ({List(n, ", ", _ => "1")}) FROM one"),
        ["between"] = (14, "54001", n => $"SELECT {Nest(n, "(", "true", " BETWEEN false AND true)")}"),
        ["in"] = (15, "54001", n => $"SELECT {Nest(n, "(", "b", " IN (b, NOT b))")} FROM (SELECT true b) t"),
        ["stars"] = (10, "54011", n => Nest(n, "SELECT *, * FROM (", "SELECT 1", ") t")),
        ["select list"] = (BindingBudget.ListLengthMax, "54011", n => $"SELECT {List(n, ", ", _ => "1")}"),
        ["columns"] = (99, "54001", n =>
            $"WITH w AS (SELECT {List(999, ", ", _ => "1")}) {List(n, " UNION ALL ", _ => "SELECT FROM w")}"),
        ["wide joins"] = (21, "54001", n =>
            $"WITH w AS (SELECT {List(990, ", ", _ => "1")}) SELECT FROM {List(n, ", ", i => $"w t{i}")} LIMIT 0"),
    };

    public static TheoryData<string> Shapes => [.. s_shapes.Keys];

    [Theory]
    [Long]
    [MemberData(nameof(Shapes))]
    public void Every_shape_runs_at_the_limit_and_is_refused_above(string shape) =>
        A_statement_runs_at_the_limit_and_is_refused_above(shape);

    [Theory]
    [InlineData("sums in parentheses")]
    [InlineData("calls")]
    [InlineData("except")]
    [InlineData("windows")]
    [InlineData("ordered rows")]
    [InlineData("with")]
    [InlineData("select list")]
    public void A_statement_runs_at_the_limit_and_is_refused_above(string shape)
    {
        var (largest, state, write) = s_shapes[shape];
        RunOnSmallStack(write(largest));
        Assert.Equal(state, Assert.Throws<SqlException>(() => RunOnSmallStack(write(largest + 1))).State);
    }

    [Theory]
    [InlineData("SELECT ", "(")]
    [InlineData("SELECT ", "- ")]
    [InlineData("SELECT ", "ARRAY[")]
    [InlineData("SELECT k", "[1]")]
    [InlineData("SELECT k", " IS NULL")]
    [InlineData("SELECT ", "f(1 ORDER BY ")]
    [InlineData("SELECT ", "f() OVER (ORDER BY ")]
    [InlineData("SELECT * FROM ", "(")]
    [InlineData("SELECT * FROM one", " JOIN one")]
    [InlineData("SELECT * FROM one", " CROSS JOIN one")]
    [InlineData("SELECT 1", " UNION TABLE one UNION ALL TABLE one")]
    [InlineData("", "WITH w AS (")]
    [InlineData("", "INSERT INTO one WITH w AS (")]
    public void The_parser_stops_at_the_limit_of_nesting(string start, string link)
    {
        var error = Assert.Throws<SqlException>(() => RunOnSmallStack(start + Repeat(5_000, link)));

        Assert.Equal(SqlStates.TooComplex, error.State);
        Assert.InRange(error.Offset!.Value, 0, start.Length + (link.Length * SyntaxLimits.NestingMax));
    }

    [Theory]
    [InlineData("SELECT k FROM one WHERE k = 0", " OR k = #", "")]
    [InlineData("SELECT k FROM one WHERE k > 0", " AND k < # + 2", "")]
    [InlineData("SELECT k FROM one WHERE k IN (0", ", #", ")")]
    [InlineData("SELECT CASE k", " WHEN # THEN 1", " END FROM one")]
    [InlineData("SELECT 1", " UNION SELECT 1", "")]
    [InlineData("SELECT count(*) FROM (VALUES (0)", ", (#)", ") v")]
    public void Flat_lists_do_not_count_as_nesting(string start, string link, string end) =>
        Assert.Equal(1, RunOnSmallStack(start + List(1_000, "", i => link.Replace("#", $"{i}")) + end));

    private static string Repeat(int count, string text) => string.Concat(Enumerable.Repeat(text, count));

    private static string Nest(int count, string before, string middle, string after) =>
        Repeat(count, before) + middle + Repeat(count, after);

    private static string List(int count, string separator, Func<int, string> item) =>
        string.Join(separator, Enumerable.Range(0, count).Select(item));

    // Returns the number of rows.
    private static int RunOnSmallStack(string text)
    {
        var rows = 0;
        Exception? error = null;
        var thread = new Thread(() => error = Record.Exception(() => rows = Run(text)), StackBytes);
        thread.Start();
        thread.Join();
        if (error is not null)
            ExceptionDispatchInfo.Throw(error);
        return rows;
    }

    private static int Run(string text)
    {
        var engine = new MemoryEngine(new());
        engine.Tables.Add(new("one", [new("k", SqlType.Integer, IsNullable: false)], [0], []), [[SqlValue.Int64(1)]]);
        var run = engine.RunAsync(text);
        Assert.True(run.IsCompleted, "the statement has left the thread with the small stack");
        return run.GetAwaiter().GetResult().Rows.Count;
    }
}
