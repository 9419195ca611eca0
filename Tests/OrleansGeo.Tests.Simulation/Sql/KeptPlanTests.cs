using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests that a statement is parsed, planned and compiled once, and that this changes no result.</summary>
public sealed class KeptPlanTests
{
    private readonly ScenarioHost _host = new(880_066, syncMicros: 200);
    private readonly SqlClientSession _session;

    public KeptPlanTests()
    {
        _session = new(_host, 1);
        Run("CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, small smallint, price numeric, day date, code varchar(3))");
        _host.RunFor(3_000);
        Run("INSERT INTO t (id, u, small) SELECT i, 'u' || i, i FROM generate_series(1, 9) i");
    }

    [Fact]
    public void Statements_that_differ_in_literals_are_planned_once()
    {
        string[] StatementsOf(int n) =>
        [
            $"SELECT small FROM t WHERE id = {n}", $"SELECT small FROM t WHERE u = 'u{n}'",
            $"UPDATE t SET small = small + -{n} WHERE id = {n}",
            $"INSERT INTO t (id, u) VALUES ({10 + n}, 'v{n}')", $"DELETE FROM t WHERE id = {10 + n}",
        ];

        Assert.All(StatementsOf(1), text => Assert.True(CountWorkBeside(text) > 0));
        Assert.All(StatementsOf(2), text => Assert.Equal(0, CountWorkBeside(text)));
        Assert.Equal("1 0; 2 0; 3 3", Run("SELECT id, small FROM t WHERE id <= 3 OR id > 9 ORDER BY 1"));
    }

    [Fact]
    public void A_shared_plan_gives_the_results_and_errors_of_the_literals()
    {
        string[] values = ["1", "-2", "40000", "-2147483648", "3000000000", "1.50", "'3'", "'abcd'", "'2026-02-30'", "'2026-02-28'", "''"];
        string[] statements =
        [
            "SELECT pg_typeof(small + {0}), small - {0} FROM t WHERE id = 1",
            "SELECT id FROM t WHERE id IN ({0}, 2) ORDER BY 1",
            "SELECT id FROM t WHERE u = {0} AND nothing",
            "SELECT small + {0}, count(*) FROM t WHERE id = 1 GROUP BY small + {0}",
            "UPDATE t SET small = {0} WHERE id = 77",
            "UPDATE t SET price = {0} WHERE id = 2 RETURNING price",
            "UPDATE t SET day = {0} WHERE id = 2 RETURNING day",
            "UPDATE t SET code = {0} WHERE id = 2 RETURNING code",
        ];

        // A text with an empty statement has no template.
        foreach (var text in statements.SelectMany(one => values.Select(value => one.Replace("{0}", value, StringComparison.Ordinal))))
        {
            var (shared, own) = (_session.Query(text), _session.Query($"{text};;"));
            Assert.Equal((text, own.Text, own.Error?.Detail), (text, shared.Text, shared.Error?.Detail));
            Assert.Equal(own.Error?.Facts, shared.Error?.Facts);
        }
    }

    [Theory]
    [InlineData("floor(random() * 3) + 1")]
    [InlineData("floor(random() * 3) + 1 + 0")]
    public void A_volatile_result_with_literals_is_the_key_of_its_group(string result) => Assert.Equal(
        "1; 2; 3", Run($"SELECT {result} FROM generate_series(1, 200) GROUP BY floor(random() * 3) + 1 ORDER BY 1"));

    [Fact]
    [ShowsPlantedBug(KeptPlans.BugKeepsOldPlan, "57014")]
    public void A_change_of_a_table_drops_only_its_own_plans()
    {
        const string Select = "SELECT * FROM t WHERE id = 1";
        Run(Select);
        Run("CREATE TABLE other (id int PRIMARY KEY); ALTER TABLE other ADD n int");
        Assert.Equal(0, CountWorkBeside(Select));

        Run("ALTER TABLE t DROP price, DROP day, DROP code");
        Assert.Equal("1 u1 1", Run(Select));
    }

    [Theory]
    [InlineData("SELECT (SELECT small FROM t WHERE id = 1) FROM t WHERE id = 2")]
    [InlineData("SELECT (SELECT o.small FROM t o WHERE o.id = t.id - 1) FROM t WHERE id = 2")]
    [InlineData("SELECT id FROM t WHERE id IN (SELECT small FROM t WHERE u = 'u1') OR id IS NULL")]
    [InlineData("WITH one AS MATERIALIZED (SELECT small FROM t WHERE id = 1) SELECT a.small FROM one a, one b")]
    [InlineData("SELECT (SELECT max(o.small) FROM t o WHERE o.id + 0 = t.id - 1) FROM t WHERE id IN (2, 10)")]
    [InlineData("INSERT INTO t (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET code = 'x' RETURNING small")]
    public void Compiled_operators_remember_nothing_of_an_earlier_execution(string text)
    {
        foreach (var n in (int[])[1, 5, 7])
        {
            Run($"UPDATE t SET small = {n} WHERE id = 1");
            Assert.Equal($"{n}", Run(text));
        }
    }

    private string Run(string text)
    {
        var answer = _session.Query(text);
        Assert.True(answer.State is null, $"{text} failed with {answer.State}");
        return answer.Text;
    }

    // A node parses and plans beside its thread, and runs a statement by key on it.
    private int CountWorkBeside(string text)
    {
        var scheduler = (SimNodeScheduler)_host.Cluster.Cluster.Nodes[new(1)].Scheduler!;
        var before = scheduler.RunsBeside;
        Run(text);
        return scheduler.RunsBeside - before;
    }
}
