using OrleansGeo.Reports;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Statistics;

/// <summary>Runs some work, follows the advice, and runs the same work again. The measured cost must fall as predicted.</summary>
[Long]
public sealed class FollowedAdviceTests(ITestOutputHelper output)
{
    private const int Home = 1;
    private const int West = 4;
    private const int Europe = 7;

    private readonly ScenarioHost _host = new(680_006, syncMicros: 200);

    [Fact]
    public void A_table_that_other_regions_read_becomes_global()
    {
        Define("CREATE TABLE plans (id int PRIMARY KEY, price int); INSERT INTO plans VALUES (1, 10), (2, 20)");

        var advice = Follow(() =>
        {
            Run(Europe, 80, "SELECT price FROM plans WHERE id = 1");
            Run(West, 58, "SELECT sum(price) FROM plans");
            Run(Home, 12, "SELECT price FROM plans WHERE id = 2");
            Run(Home, 2, "UPDATE plans SET price = price + 1 WHERE id = 1");
        });

        Assert.Equal("ALTER TABLE public.plans SET LOCALITY GLOBAL", advice.Statement);
        Assert.EndsWith(
            "92% of the reads of plans came from other regions than us-east1, and it was written twice.", advice.Reason,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_parent_that_only_foreign_keys_read_becomes_global()
    {
        Define("""
            CREATE TABLE plans (id int PRIMARY KEY); INSERT INTO plans VALUES (1);
            CREATE TABLE users (plan int REFERENCES plans, INDEX (plan)) LOCALITY REGIONAL BY TABLE IN "europe-west1"
            """);

        var advice = Follow(() =>
        {
            Run(Europe, 110, "INSERT INTO users VALUES (1)");
            Run(Home, 10, "TABLE plans");
        });

        Assert.Equal("ALTER TABLE public.plans SET LOCALITY GLOBAL", advice.Statement);
    }

    [Fact]
    public void Tables_that_are_used_together_move_together()
    {
        Define("""
            CREATE TABLE carts (id int PRIMARY KEY, n int); CREATE TABLE lines (cart int PRIMARY KEY, n int);
            INSERT INTO carts VALUES (1, 0); INSERT INTO lines VALUES (1, 0)
            """);

        var advice = Follow(() =>
        {
            Run(Europe, 60, "UPDATE carts SET n = n + 1 WHERE id = 1");
            Run(Europe, 40, "UPDATE lines SET n = n + 1 WHERE cart = 1");
            Run(Europe, 60, "SELECT * FROM carts JOIN lines ON cart = id");
            Run(Home, 20, "SELECT n FROM carts WHERE id = 1");
        });

        Assert.Equal((AdviceKind.HomeRegion, "carts lines"), (advice.Kind, string.Join(' ', advice.Tables)));
    }

    [Fact]
    public void A_foreign_key_gets_an_index()
    {
        Define("""
            CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE players (id int PRIMARY KEY, team int REFERENCES teams ON DELETE CASCADE);
            INSERT INTO teams SELECT generate_series(0, 999); INSERT INTO players SELECT i, i % 1000 FROM generate_series(1, 3000) i
            """);
        var team = 0;

        var advice = Follow(() => Run(Home, 5, () => $"DELETE FROM teams WHERE id = {team++}"));

        Assert.Equal("CREATE INDEX ON public.players (team)", advice.Statement);
    }

    [Fact]
    public void Writes_without_SQL_and_a_silent_region_hold_back_the_advice()
    {
        _host.RunFor(60_000);
        Run(Europe, 70, "SELECT v FROM zonal WHERE k = 'a'");
        Run(West, 70, "SELECT v FROM zonal WHERE k = 'a'");
        Assert.Equal(AdviceKind.GlobalTable, Assert.Single(Advice()).Kind);

        _host.Cluster.Pause(new(West + 1), 3_000_000);
        Assert.Empty(Advice());
        _host.RunFor(5_000);
        Assert.Single(Advice());

        for (var i = 0; i < 20; i++)
        {
            Ok(_host.Write(Home, ScenarioHost.Zonal, "a", "b"));
        }

        Assert.Empty(Advice());
    }

    private void Define(string sql)
    {
        Ok(_host.Define(sql));
        _host.RunFor(5_000);
    }

    private void Run(int node, int times, string sql) => Run(node, times, () => sql);

    // Half of the calls come from a connection, and half from REST.
    private void Run(int node, int times, Func<string> sql)
    {
        var session = new SqlClientSession(_host, node);
        for (var i = 0; i < times; i++)
        {
            Assert.Null(i % 2 == 0 ? session.Query(sql()).Error : _host.Query(node, sql()).Error);
        }
    }

    private ImmutableArray<TableAdvice> Advice() =>
        Ok(_host.Ask(Home, store => store.ListAdviceAsync(SqlHost.Database, SqlHost.Patient, default))).Advice;

    private (double RoundTrips, long RowsRead) Measure(Action work)
    {
        Assert.Empty(Ok(_host.Ask(Home, store => store.ResetStatementsAsync(SqlHost.Database, SqlHost.Patient, default))).Items);
        Assert.Empty(Advice());
        work();
        _host.RunFor(60_000);
        var all = Ok(_host.Ask(Home, store => store.ListStatementsAsync(SqlHost.Database, SqlHost.Patient, default))).Statements;
        return (all.Sum(static one => one.RoundTrips()), all.Sum(static one => one.RowsRead));
    }

    private TableAdvice Follow(Action work)
    {
        var before = Measure(work);
        var advice = Assert.Single(Advice());
        Define(advice.Statement);
        Assert.Empty(Advice());
        var after = Measure(work);

        output.WriteLine($"{advice}: from {before} to {after}");
        var (predicted, saved) = advice.Kind == AdviceKind.ForeignKeyIndex
            ? (advice.SavedRowsRead, before.RowsRead - after.RowsRead)
            : (advice.SavedRoundTrips, before.RoundTrips - after.RoundTrips);
        Assert.InRange(saved, 0.95 * predicted, 1.05 * predicted);
        Assert.Empty(Advice());
        return advice;
    }
}
