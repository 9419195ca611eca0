using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests what a node reports about a transaction that another node holds: its round trips, and why it has ended.</summary>
public sealed class ReportedCostTests
{
    private const int Home = 1;
    private const int Europe = 7;

    private readonly ScenarioHost _host = new(880_012, syncMicros: 200);

    [Fact]
    public void Round_trips_of_a_block_explain_its_time()
    {
        var far = new SqlClientSession(_host, Europe);
        far.Run("CREATE TABLE lines (id serial PRIMARY KEY, n int) SURVIVE REGION FAILURE");
        _host.RunFor(5_000);
        far.Run("INSERT INTO lines (n) VALUES (0)");

        // Each setval takes a round of consensus. Forty of them are more than a path can list.
        const string Set = "SELECT setval('lines_id_seq', 7);";
        foreach (var (step, trips) in ((string, int)[])
            [($"BEGIN; INSERT INTO lines VALUES (2, 1); {Set}", 2), (string.Concat(Enumerable.Repeat(Set, 40)), 41), ("COMMIT", 2)])
        {
            var (answer, ms) = _host.Measure(() => far.Query(step));
            Assert.Null(answer.State);
            AssertExplains(far.Session.RoundTrips, ms);
            Assert.Equal(trips, far.Session.RoundTrips);
        }
    }

    [Fact]
    public void Round_trips_of_a_commit_through_another_node_explain_its_time()
    {
        var id = Ok(_host.Ask(Home, store => store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default))).Id;
        Ok(Step(id, new TransactionStep.Write([new(ScenarioHost.Regional.Table, ScenarioHost.Put("a", "1"))])));
        var (commit, ms) = _host.Measure(() => Step(id, new TransactionStep.Commit()));
        AssertExplains(commit.Meta.RoundTrips, ms);
        Assert.Equal((2, 2), (commit.Meta.RoundTrips, commit.Meta.WanPath.Length));
    }

    [Fact]
    public void A_timeout_below_the_way_to_a_healthy_node_is_a_timeout()
    {
        var far = new SqlClientSession(_host, Europe);
        foreach (var ms in (int[])[10, 80, 100])
        {
            Assert.Equal("BEGIN; 0; SET", far.Run($"BEGIN; SELECT count(*) FROM regional; SET LOCAL statement_timeout = {ms}"));
            Assert.Equal(("57014", "ROLLBACK"), (far.Run("SELECT pg_sleep(1), count(*) FROM regional"), far.Run("END")));
        }

        var id = Ok(_host.Ask(Home, store => store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default))).Id;
        var read = new TransactionStep.Read([new(ScenarioHost.Regional.Table, ScenarioHost.Key("a"))]);
        Assert.Equal(GeoErrorKind.DeadlineExceeded, Step(id, read, new(TimeSpan.FromMilliseconds(30))).Error?.Kind);
    }

    [Fact]
    public void A_write_that_meets_no_other_never_ends_with_a_conflict()
    {
        var session = new SqlClientSession(_host, Home);
        session.Run("CREATE TABLE lines (id int PRIMARY KEY)");
        foreach (var ms in Enumerable.Range(1, 5))
        {
            session.Run($"SET statement_timeout = {ms}");
            var rows = string.Join(", ", Enumerable.Range(ms * 10_000, 2_000).Select(static id => $"({id})"));
            Assert.NotEqual("40001", session.Run($"INSERT INTO lines VALUES {rows}"));
        }
    }

    // The round trips of the home region take 64 and 66 ms, and the work within a region takes little time.
    private static void AssertExplains(int trips, double ms) => Assert.InRange(ms / trips, 64, 72);

    private GeoResult<TransactionAnswer> Step(string id, TransactionStep step, RequestOptions? options = null) =>
        _host.Ask(Europe, store => store.StepTransactionAsync(SqlHost.Database, id, step, options ?? SqlHost.Patient, default));
}
