using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Statements that need more than a few milliseconds for their plans. Here each of them needs two seconds.</summary>
public sealed class SlowPlanningTests
{
    private const int Node = 1;
    private const string Timeout = "SET statement_timeout = '1s'";

    // The binder repeats the operand of BETWEEN, so this short text has a large plan.
    private static readonly string s_condition =
        $"{new string('(', 13)}(n = 0){string.Concat(Enumerable.Repeat(" BETWEEN true AND true)", 13))}";

    private static readonly string s_slow = $"SELECT count(*) FROM items WHERE {s_condition}";
    private static readonly string s_long = $"SELECT 1 /* {new string('x', KeptScripts.CharsMax)} */";

    private static readonly string[] s_statements =
    [
        "<query>",
        "<long>",
        "BEGIN; EXPLAIN <query>",
        "PREPARE slow AS <query>",
        "CREATE VIEW slow AS <query>",
        "BEGIN; CREATE TABLE slow AS <query>",
        "CREATE FUNCTION slow() RETURNS bigint LANGUAGE sql AS '<query>'",
        "DO $$ BEGIN EXECUTE '<query>'; EXCEPTION WHEN OTHERS THEN NULL; END $$",
        "DO $$ BEGIN EXECUTE 'SELECT 1 IN (0' || repeat(',1', 100000) || ')'; END $$",
        "DO $$ DECLARE n int = 0; BEGIN IF <condition> THEN NULL; END IF; END $$",
        "SELECT repeat('ab', 10000) ~ 'a{250}b{250}c'",
    ];

    private readonly LockStory _story = new();

    public SlowPlanningTests() => Scheduler.OwnThreadMicros = 2_000_000;

    private SimNodeScheduler Scheduler => (SimNodeScheduler)_story.Host.Cluster.Cluster.Nodes[new(Node)].Scheduler!;

    [Fact]
    [ShowsPlantedBug(PlanningThreads.BugIgnoresDeadline, "has outlasted its timeout")]
    public void Parsing_and_planning_end_at_the_statement_timeout()
    {
        // A statement that waited for a thread would time out for that reason.
        foreach (var batch in s_statements.Chunk(Scheduler.ScanThreads))
        {
            var answers = Array.ConvertAll(batch, text => _story.Start(Connect("client", Timeout), Expand(text)));
            _story.Host.RunFor(1_500);
            foreach (var (text, answer) in batch.Zip(answers))
            {
                Assert.True(answer.IsCompleted, $"{text} has outlasted its timeout");
                Assert.Equal((text, "57014"), (text, _story.Finish(answer).Text));
            }

            _story.Host.RunFor(1_000);
        }
    }

    [Fact]
    public void A_description_and_a_request_end_at_their_timeouts()
    {
        var (store, connection) = (_story.Host.StoreOf(new(Node))!, Connect("client", Timeout));
        var described = _story.Start(() =>
            store.DescribeSqlAsync(SqlHost.Database, connection.Session, s_slow, [], connection.Options, default));
        var executed = _story.Start(() =>
            store.ExecuteSqlAsync(SqlHost.Database, new(s_slow, []), ReadBound.Strong, new(TimeSpan.FromSeconds(1)), default));
        _story.Host.RunFor(1_500);

        Assert.True(described.IsCompleted && executed.IsCompleted);
        Assert.Equal(GeoErrorKind.DeadlineExceeded, _story.Finish(described).Error?.Kind);
        Assert.Equal("57014", _story.Finish(executed).State());
    }

    [Fact]
    public void Planning_ends_when_its_request_is_cancelled()
    {
        using var cancel = new CancellationTokenSource();
        var connection = Connect("client");
        var answer = _story.Start(() => connection.QueryAsync(s_slow, cancel.Token));
        _story.Host.RunFor(1_000);
        _story.Host.Begin(() =>
        {
            cancel.Cancel();
            return Task.CompletedTask;
        });
        _story.Host.RunFor(100);

        Assert.True(answer.IsCompleted);
        Assert.Equal("57014", _story.Finish(answer).Text);
    }

    [Fact]
    [ShowsPlantedBug(PlanningThreads.BugOneCallerTakesAll, "another caller has waited")]
    public void One_caller_cannot_take_all_threads()
    {
        Scheduler.OwnThreadMicros = 3_000_000;
        var flood = Enumerable.Range(0, Scheduler.ScanThreads + 2).Select(_ => _story.Start(Connect("greedy"), s_long)).ToList();
        _story.Host.RunFor(500);
        Scheduler.OwnThreadMicros = 0;
        var brief = _story.Start(Connect("greedy"), "SELECT n, count(*) FROM items GROUP BY 1");
        var queued = _story.Start(Connect("greedy", Timeout), s_long);
        var other = _story.Start(Connect("other"), s_long);
        _story.Host.RunFor(1_500);

        Assert.True(other.IsCompleted, "another caller has waited");
        Assert.True(brief.IsCompleted && queued.IsCompleted);
        Assert.Equal(("0 4", "57014", "1"), (_story.Finish(brief).Text, _story.Finish(queued).Text, _story.Finish(other).Text));
        Assert.All(flood, answer => Assert.Equal("1", _story.Finish(answer).Text));
    }

    [Fact]
    public void A_statement_that_restarts_on_its_own_thread_has_the_same_result()
    {
        Scheduler.OwnThreadMicros = 0;
        var connection = Connect("client");

        Assert.Equal("4", _story.Send(connection, s_slow));
        Assert.Equal("4", _story.Send(connection, $"CREATE VIEW slow AS {s_slow}; TABLE slow"));
    }

    private static string Expand(string text) =>
        text.Replace("<query>", s_slow).Replace("<long>", s_long).Replace("<condition>", s_condition);

    private SimSqlConnection Connect(string caller, string first = "")
    {
        var connection = new SimSqlConnection(_story.Host.StoreOf(new(Node))!, SqlHost.Database)
        {
            Options = new(TimeSpan.FromSeconds(60)) { Source = new(caller, Address: null, Span: null, TraceIdentifier: null) },
        };
        Assert.Null(_story.Finish(_story.Start(connection, first)).Error);
        return connection;
    }
}
