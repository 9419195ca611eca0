using OrleansGeo.Reports;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Statistics;

/// <summary>Tests which work counts as evidence for advice.</summary>
[Long]
public sealed class EvidenceTests
{
    private const int Home = 1;
    private const int West = 4;
    private const int Europe = 7;
    private const string ToEurope = "ALTER TABLE public.zonal SET LOCALITY REGIONAL BY TABLE IN \"europe-west1\"";

    private readonly ScenarioHost _host = new(680_007, syncMicros: 200);

    [Fact]
    public void The_rows_that_a_job_moves_are_not_writes_of_the_application()
    {
        Define("""
            CREATE TABLE moved (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            INSERT INTO moved (id, region) SELECT generate_series(1, 20), 'us-west1'
            """);

        Ok(_host.Define("ALTER TABLE moved SET LOCALITY REGIONAL BY TABLE IN \"europe-west1\""));
        _host.RunUntil(
            () => TableOf("moved") is { Spec.Locality: TableLocality.Regional, Becomes: null }, 120_000, "the rows have not moved");

        Assert.Empty(Calls());
    }

    [Fact]
    public void A_deletion_that_always_times_out_gets_the_advice_of_an_index()
    {
        Define("""
            CREATE TABLE teams (id int PRIMARY KEY);
            CREATE TABLE players (id int PRIMARY KEY, team int REFERENCES teams) LOCALITY REGIONAL BY TABLE IN "europe-west1";
            INSERT INTO teams VALUES (0), (1); INSERT INTO players SELECT generate_series(1, 6000), 0
            """);
        var session = new SqlClientSession(_host, Home);
        session.Run("SET statement_timeout = 300");

        for (var i = 0; i < 6; i++)
        {
            Assert.Equal("57014", session.Run("DELETE FROM teams WHERE id = 1"));
        }

        Assert.Equal("CREATE INDEX ON public.players (team)", Assert.Single(Advice()).Statement);
    }

    [Fact]
    public void A_step_counts_once_and_only_if_it_reads_the_present()
    {
        var written = Ok(_host.Write(Home, ScenarioHost.Zonal, "a", "b"));
        var read = new TransactionStep.Read([new("zonal", ScenarioHost.Key("a"))]);
        Reset();

        Step(West, Begin(new()), read);
        Step(Europe, Begin(new(AsOf: written.Version)), read);

        Assert.Equal(["europe-west1 1 1"], Calls().Select(static one => $"{one.Region} {one.Calls} {one.RoundTrips}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Transactions_that_travel_only_at_their_commit_show_a_wrong_home(bool isOptimistic)
    {
        var session = new SqlClientSession(_host, Europe);
        session.Run("SET geo.optimistic_transactions = on");
        _host.RunFor(60_000);

        for (var i = 0; i < 100; i++)
        {
            if (isOptimistic)
            {
                session.Run($"BEGIN; INSERT INTO zonal VALUES ('{i}', 'b')");
                Assert.Equal("COMMIT", session.Run("COMMIT"));
            }
            else
            {
                var id = Begin(new());
                Step(Europe, id, new TransactionStep.Write([new("zonal", ScenarioHost.Put($"{i}", "b"))]));
                Step(Europe, id, new TransactionStep.Commit());
            }
        }

        Assert.Equal(ToEurope, Assert.Single(Advice()).Statement);
    }

    [Fact]
    public void The_commits_of_blocks_count_with_the_round_trips_that_they_took()
    {
        var session = new SqlClientSession(_host, Europe);
        Reset();

        session.Run("BEGIN; INSERT INTO zonal VALUES ('a', 'b')");
        session.Run("COMMIT");
        session.Run("BEGIN; INSERT INTO zonal VALUES ('b', 'b'); COMMIT");

        Assert.Equal(3, Calls().Where(static one => one.Region == "europe-west1").Sum(static one => one.RoundTrips));
    }

    [Fact]
    public void Only_the_tables_that_are_changed_or_locked_count_as_written()
    {
        Define("""
            CREATE TABLE a (id int PRIMARY KEY, n int);
            CREATE TABLE b (
                id int PRIMARY KEY, a int REFERENCES a ON DELETE CASCADE ON UPDATE CASCADE, b int REFERENCES b ON DELETE CASCADE);
            CREATE TABLE c (id int PRIMARY KEY, b int REFERENCES b ON DELETE SET NULL);
            CREATE TABLE d (id int PRIMARY KEY, a int REFERENCES a, c int REFERENCES c ON DELETE CASCADE);
            INSERT INTO a SELECT generate_series(1, 4)
            """);
        var delete = new RowWrite(WriteKind.Delete, [Datum.FromInt64(3)], [], Precondition.None);

        Assert.Equal("reads d, writes abc", UseOf("DELETE FROM a WHERE id = 1"));
        Assert.Equal("reads d, writes ab", UseOf("UPDATE a SET id = 5 WHERE id = 2"));
        Assert.Equal("reads , writes a", UseOf("UPDATE a SET n = 5 WHERE id = 4"));
        Assert.Equal("reads a, writes b", UseOf("SELECT * FROM a JOIN b ON b.a = a.id FOR UPDATE OF b"));
        Assert.Equal("reads b, writes a", UseOf("INSERT INTO a SELECT id FROM b ON CONFLICT (id) DO UPDATE SET n = 1 WHERE a.n > 0"));
        Reset();
        Ok(_host.Ask(Home, store => store.WriteRowAsync(new(SqlHost.Database, "a"), delete, SqlHost.Patient, default)));
        Assert.Equal("reads d, writes abc", Describe(Assert.Single(Calls())));
    }

    private string UseOf(string sql)
    {
        Reset();
        Ok(_host.Query(Home, sql));
        return Describe(Assert.Single(Calls()));
    }

    private string Describe(TableCalls calls) => $"reads {NamesOf(calls.Read)}, writes {NamesOf(calls.Written)}";

    private string NamesOf(ImmutableArray<long> ids) =>
        string.Concat(ids.Select(id => _host.NodeOf(new(Home)).System.TableOf(id)!.Info.Spec.Name).Order(StringComparer.Ordinal));

    private TableDescriptor? TableOf(string name) => _host.NodeOf(new(Home)).System.FindTable(new(SqlHost.Database, name))?.Info;

    private void Define(string sql)
    {
        Ok(_host.Define(sql));
        _host.RunFor(5_000);
        Reset();
    }

    private string Begin(TransactionBegin begin) =>
        Ok(_host.Ask(Europe, store => store.BeginTransactionAsync(SqlHost.Database, begin, SqlHost.Patient, default))).Id;

    private void Step(int node, string id, TransactionStep step) =>
        Ok(_host.Ask(node, store => store.StepTransactionAsync(SqlHost.Database, id, step, SqlHost.Patient, default)));

    private void Reset() => Ok(_host.Ask(Home, store => store.ResetStatementsAsync(SqlHost.Database, SqlHost.Patient, default)));

    private TableCalls[] Calls() =>
    [
        .. _host.Nodes.SelectMany(node =>
            Ok(_host.Ask(node.Value, store => store.GetNodeTableUseAsync(SqlHost.Database, SqlHost.Patient, default))).Calls),
    ];

    private ImmutableArray<TableAdvice> Advice() =>
        Ok(_host.Ask(Home, store => store.ListAdviceAsync(SqlHost.Database, SqlHost.Patient, default))).Advice;
}
