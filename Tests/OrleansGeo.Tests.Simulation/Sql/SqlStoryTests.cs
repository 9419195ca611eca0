using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the cost of queries in three regions, and their behaviour during changes and failures.</summary>
public sealed class SqlStoryTests
{
    private const int Europe = 7;
    private const string Join = "SELECT c.name, count(*) FROM customers c JOIN orders o ON o.customer = c.id WHERE c.id = 1 GROUP BY c.id";
    private const string Endless = "SELECT count(*) FROM generate_series(1, 1000000000000)";

    private readonly ScenarioHost _host = new(880_002, syncMicros: 200);

    [Theory]
    [InlineData("regional", "regional", 1)]
    [InlineData("global", "regional", 1)]
    [InlineData("global", "global", 0)]
    public void A_join_costs_at_most_one_round_trip_from_another_region(string customers, string orders, int fromEurope)
    {
        Create(customers, orders);
        Assert.Equal(("c1 10", 0), CostOf(2, Join));
        Assert.Equal(("c1 10", fromEurope), CostOf(Europe, Join));
        Assert.Equal(("c1 10; c1 10; europe-west1", fromEurope), CostOf(Europe, $"{Join}; {Join}; SELECT gateway_region()"));
        Assert.Equal(("c1 10", 0), CostOf(Europe, Join, ReadBound.BoundedStaleness(TimeSpan.FromSeconds(10))));
        Assert.Equal(("30", 0), CostOf(Europe, "SELECT count(*) FROM orders AS OF SYSTEM TIME follower_read_timestamp()"));
        Assert.Equal(("30", 0), CostOf(Europe, "SELECT count(*) FROM orders AS OF SYSTEM TIME with_max_staleness('10s')"));
    }

    [Fact]
    public void A_row_in_the_own_region_costs_no_round_trip()
    {
        Create("by row", "by row");
        Assert.Equal(("c1", 0), CostOf(2, "SELECT name FROM customers WHERE id = 1"));
        Assert.Equal(("30", 0), CostOf(2, "SELECT count(*) FROM orders WHERE region = 'us-east1'"));
        Assert.Equal("c1 10", _host.Query(Europe, Join).Text());
    }

    [Fact]
    [ShowsPlantedBug(Snapshot.BugAsksOneTable, "an acknowledged order is missing")]
    public void A_query_sees_a_write_of_a_node_whose_clock_is_ahead()
    {
        Create("regional", "europe");
        _host.Cluster.JumpClock(_host.LeaseholderOf(new(SqlHost.Database, "orders")), 800);
        _host.Fill(Europe, "orders", [Order(100)]);
        Assert.True(_host.Query(1, Join).Text() == "c1 11", "an acknowledged order is missing");
    }

    [Fact]
    public void As_of_system_time_reads_all_statements_in_the_past()
    {
        Create("regional", "regional");
        var before = _host.Query(1, Join).Meta.ReadTimestamp!.Value;
        _host.Fill(1, "orders", [Order(100)]);
        _host.RunFor(1_000);

        Assert.Equal("31", _host.Query(1, "SELECT count(*) FROM orders").Text());
        Assert.Equal("30; c1 10", _host.Query(1, $"SELECT count(*) FROM orders AS OF SYSTEM TIME '-3s'; {Join}").Text());
        Assert.Equal("30", _host.Query(1, "SELECT count(*) FROM orders AS OF SYSTEM TIME $1", null, Datum.FromString($"{before}")).Text());
        Assert.Equal("30", _host.Query(1, "SELECT count(*) FROM orders", new ReadBound.At(before)).Text());
        Assert.Equal("22023", StateOf(_host.Query(1, "SELECT 1 FROM orders AS OF SYSTEM TIME '-3s'", new ReadBound.At(before))));
        Assert.Equal("22023", StateOf(_host.Query(1, "SELECT 1 FROM orders AS OF SYSTEM TIME '3s'")));
    }

    [Fact]
    public void An_index_is_not_used_for_a_time_before_it()
    {
        Create("regional", "regional");
        var before = new ReadBound.At(_host.Query(1, Join).Meta.ReadTimestamp!.Value);
        var table = new TableRef(SqlHost.Database, "customers");
        Ok(_host.Ask(1, store => store.WorkOnIndexAsync(table, new IndexWork.Add(new("byName", ["name"])), SqlHost.Patient, default)));
        const string Query = "SELECT id FROM customers WHERE name = 'c2'";
        _host.RunUntil(() =>
            _host.NodeOf(new(1)).System.FindTable(table)!.Info.IndexStates is [{ Phase: IndexPhase.Ready }], 60_000, "no index");

        Assert.Contains("byName", _host.Query(1, $"EXPLAIN {Query}").Text(), StringComparison.Ordinal);
        Assert.Equal(("2", "2"), (_host.Query(1, Query).Text(), _host.Query(1, Query, before).Text()));
    }

    [Fact]
    public void A_query_continues_here_when_its_home_node_fails()
    {
        Create("regional", "regional");
        _host.Crash([_host.LeaseholderOf(new(SqlHost.Database, "customers"))]);
        Assert.Equal("c1 10", _host.Query(Europe, Join).Text());

        _host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home).Where(node => _host.StoreOf(node) is not null));
        _host.RunFor(5_000);
        Assert.Equal("57P03", StateOf(_host.Query(Europe, Join)));
        Assert.Equal("c1 10", _host.Query(Europe, Join, ReadBound.BoundedStaleness(TimeSpan.FromHours(1))).Text());
    }

    [Fact]
    public void A_slow_query_is_not_executed_again_by_the_called_node()
    {
        Create("regional", "regional");
        _host.World.BesideMicrosMax = 1_000_000;
        var answer = _host.Query(Europe, "SELECT count(*) FROM orders, generate_series(1, 8000)");
        Assert.Equal(("240000", 1), (answer.Text(), answer.Meta.RoundTrips));
        Assert.InRange(answer.Meta.ElapsedMs, 10_000, 30_000);
    }

    [Fact]
    [Long]
    public void A_query_that_needs_a_second_page_of_an_index_counts_each_row_once()
    {
        Create("regional", "regional");
        foreach (var batch in Enumerable.Range(30, 3_300).Select(Order).Chunk(300))
        {
            _host.Fill(1, "orders", batch);
        }

        Assert.Equal("1110 0", _host.Query(1, "SELECT count(*), count(region) FROM orders WHERE customer = 0").Text());
    }

    [Fact]
    public void An_endless_query_ends_at_its_deadline_and_delays_no_write()
    {
        var (node, done) = (_host.LeaseholderOf(ScenarioHost.Zonal), default(GeoResult<SqlResults>));
        _host.World.BesideMicrosMax = 20_000;
        _host.Begin(async () => done = await _host.StoreOf(node)!.ExecuteSqlAsync(
            SqlHost.Database, new(Endless, []), ReadBound.Strong, new(TimeSpan.FromSeconds(2)), default));
        _host.RunFor(500);
        Assert.InRange(_host.Measure(() => Ok(_host.Write(node.Value, ScenarioHost.Zonal, "k", "v"))).Ms, 0, 20);

        _host.RunUntil(() => done is not null, 2_000, "the query has not ended");
        Assert.Equal("57014", StateOf(done!));
    }

    [Fact]
    public void Queries_above_the_limits_are_refused_and_other_callers_are_served()
    {
        Assert.Equal("54000", StateOf(_host.Query(1, "SELECT repeat('x', 100000) FROM generate_series(1, 1000)")));
        Assert.Equal("53200", StateOf(_host.Query(1, "SELECT array_agg(repeat(n::text, 100000)) FROM generate_series(1, 1000) n")));

        _host.World.BesideMicrosMax = 20_000;
        var states = new List<string?>();
        var greedy = new RequestOptions(TimeSpan.FromSeconds(1)) { Source = new("greedy", null, null, null) };
        for (var i = 0; i <= SharedLimit.RequestsOfCallerMax; i++)
        {
            _host.Begin(async () => states.Add(StateOf(await _host.StoreOf(new(1))!.ExecuteSqlAsync(
                SqlHost.Database, new(Endless, []), ReadBound.Strong, greedy, default))));
        }

        _host.RunUntil(() => states.Count > 0, 60_000, "no query was refused");
        Assert.Equal("1", _host.Query(1, "SELECT 1").Text());
        _host.RunUntil(() => states.Count > SharedLimit.RequestsOfCallerMax, 60_000, "the queries have not ended");
        Assert.Equal(["53000", "57014"], states.Distinct());
        Ok(_host.Ask(1, store => store.ExecuteSqlAsync(SqlHost.Database, new("SELECT 1", []), ReadBound.Strong, greedy, default)));
    }

    private static string? StateOf(GeoResult<SqlResults> answer) => answer.Error?.Facts?[SqlFacts.State];

    private static RowWrite Order(int id) =>
        new(WriteKind.Put, [Datum.FromInt64(id)], [new("customer", Datum.FromInt64(id % 3))], Precondition.None);

    private (string Rows, int RoundTrips) CostOf(int node, string sql, ReadBound? bound = null)
    {
        var answer = _host.Query(node, sql, bound);
        return (answer.Text(), answer.Meta.RoundTrips);
    }

    private void Create(string customers, string orders)
    {
        var (id, region) = (new ColumnSpec("id", DatumType.Int64), new ColumnSpec("region", DatumType.String));
        _host.Create(new("customers", [id, region, new("name", DatumType.String)], ["id"], SqlHost.LocalityOf(customers)));
        _host.Create(new("orders", [id, region, new("customer", DatumType.Int64)], ["id"], SqlHost.LocalityOf(orders))
        {
            Indexes = [new("byCustomer", ["customer"])],
        });
        _host.Fill(1, "customers", Enumerable.Range(0, 3).Select(static n =>
            new RowWrite(WriteKind.Put, [Datum.FromInt64(n)], [new("name", Datum.FromString($"c{n}"))], Precondition.None)));
        _host.Fill(1, "orders", Enumerable.Range(0, 30).Select(Order));
        _host.RunFor(6_000);
    }
}
