using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Rows reach a query in batches, from scans that are divided and that read ahead, and from reads of many keys.</summary>
[Long]
public sealed class ScanBatchTests
{
    private const int Rows = 600;
    private const int WideRows = 40;
    private const int Europe = 7;

    private static readonly IEnumerable<int> s_ids = Enumerable.Range(1, Rows);

    [Fact]
    public void Scans_of_another_node_give_each_row_once_and_in_order()
    {
        var host = Create(new(2, 8), "by row");
        OlderBuild.Keep(host);
        AssertScans(host);
    }

    [Fact]
    [ShowsPlantedBug(DividedScan.BugLosesRest, "a divided scan has lost rows")]
    public void A_divided_scan_counts_each_row() => Assert.True(
        Create(new(2, 8)).Query(1, "SELECT count(*), sum(id) FROM t").Text() == $"{Rows} {s_ids.Sum()}", "a divided scan has lost rows");

    [Fact]
    public void A_divided_scan_of_a_transaction_has_its_writes()
    {
        var answer = Create(new(2, 8)).Query(1, """
            UPDATE t SET n = 100 WHERE id IN (7, 300, 599); DELETE FROM t WHERE id IN (8, 301); INSERT INTO t (id, n) VALUES (0, 100);
            SELECT id FROM t WHERE n + 0 > 50 OR id % 293 = 8; SELECT count(*), max(n) FROM t
            """);
        Assert.Equal($"0; 7; 300; 594; 599; {Rows - 1} 100", answer.Text());
    }

    [Fact]
    public void A_divided_scan_does_not_see_later_writes()
    {
        var host = Create(new(2, 8));
        var answer = default(GeoResult<SqlResults>);
        host.World.BesideMicrosMax = 30_000;
        host.Begin(async () => answer = await host.StoreOf(new(1))!.ExecuteSqlAsync(
            SqlHost.Database, new("SELECT count(*), max(n) FROM t", []), ReadBound.Strong, SqlHost.Patient, default));
        host.RunFor(300);
        host.Fill(1, "t", s_ids.Skip(Rows - 20).Select(static id => Row(id + 10, 99, "")));

        Assert.Null(answer);
        host.RunUntil(() => answer is not null, 30_000, "the query has not ended");
        Assert.Equal($"{Rows} 6", answer!.Text());
    }

    [Theory]
    [InlineData("ALL", 2)]
    [InlineData("1000", 1)]
    public void A_query_without_a_limit_reads_one_answer_ahead(string limit, int expected)
    {
        var (host, answers, answer) = (CreateWide(), 0, default(GeoResult<SqlResults>));
        host.Cluster.Net.Delays = message =>
        {
            answers += message is RangeReply { Outcome: RangeOutcome.Scanned { Result.Batches.IsEmpty: false } } ? 1 : 0;
            return 0;
        };
        var text = $"SELECT length(name), pg_sleep(CASE id WHEN 1 THEN 5 ELSE 0 END) FROM t LIMIT {limit}";
        host.Begin(async () => answer = await host.StoreOf(new(Europe))!.ExecuteSqlAsync(
            SqlHost.Database, new(text, []), ReadBound.Strong, SqlHost.Patient, default));
        host.RunFor(4_000);

        Assert.Equal(expected, answers);
        host.RunUntil(() => answer is not null, 30_000, "the query has not ended");
        Assert.Equal(WideRows, Answers.Ok(answer!).Items[0].Rows.Length);
    }

    [Fact]
    public void The_step_that_takes_an_early_answer_counts_its_rows() => Assert.Matches(
        $"Scan t[^;]*read: {WideRows},", CreateWide().Query(Europe, "EXPLAIN ANALYZE SELECT length(name), pg_sleep(0.05) FROM t").Text());

    [Fact]
    public void A_query_may_end_while_an_early_call_runs()
    {
        var host = CreateWide();
        Assert.Equal("22012", host.Query(Europe, "SELECT length(name) / (id - 2) FROM t").State());
        host.RunFor(2_000);
        Assert.Equal($"{WideRows}", host.Query(Europe, "SELECT count(*) FROM t").Text());
    }

    [Fact]
    public void Many_keys_give_their_rows_without_the_expired_ones()
    {
        var host = Create(new(), expiry: TableExpiry.At("until"));
        var soon = Datum.FromTimestamp(host.Time.GetUtcNow().ToUnixTimeSeconds() + 2, 0);
        host.Fill(1, "t", [Row(9, 2, "") with { Values = [new("until", soon)] }]);
        host.RunFor(2_100);

        var keys = Enumerable.Range(0, 400).Select(static i => i * 9 % 700).ToList();
        Assert.Equal(
            string.Join("; ", keys.Where(static id => id is > 0 and <= Rows and not 9).Order().Select(static id => $"{id} n{id}")),
            host.Query(1, $"SELECT id, name FROM t WHERE id IN ({string.Join(", ", keys)}) ORDER BY id").Text());
    }

    [Fact]
    public void A_join_by_equalities_leaves_the_thread_of_the_node_only_if_it_has_many_rows()
    {
        const string Join = "SELECT count(*), max(b.name) FROM t a JOIN t b ON b.n = a.id WHERE a.id = $1";
        var host = Create(new());
        host.Fill(1, "t", Enumerable.Range(1, 10).Select(static id => Row(1_000 + id, 50, "few")));
        var scheduler = (SimNodeScheduler)host.Cluster.Cluster.Nodes[new(1)].Scheduler!;
        CountWorkBeside(50, "10 few");

        Assert.Equal(0, CountWorkBeside(50, "10 few"));
        Assert.InRange(CountWorkBeside(3, "86 n94"), 1, 20);

        int CountWorkBeside(long id, string expected)
        {
            var before = scheduler.RunsBeside;
            Assert.Equal(expected, host.Query(1, Join, null, Datum.FromInt64(id)).Text());
            return scheduler.RunsBeside - before;
        }
    }

    private static void AssertScans(ScenarioHost host)
    {
        (string Query, IEnumerable<string> Rows)[] cases =
        [
            ("SELECT id, name FROM t", s_ids.Select(static id => $"{id} n{id}")),
            ("SELECT id FROM t WHERE n + 1 = 3", s_ids.Where(static id => id % 7 == 2).Select(static id => $"{id}")),
            ("SELECT id FROM t WHERE name LIKE '%55%' LIMIT 3", ["55", "155", "255"]),
            ("SELECT id FROM t ORDER BY -n, -id LIMIT 2", ["594", "587"]),
            ("SELECT n, count(*), max(id) FROM t WHERE n < 2 OR id < 0 GROUP BY n ORDER BY n", ["0 85 595", "1 86 596"]),
        ];
        Assert.All(cases, one => Assert.Equal(string.Join("; ", one.Rows), host.Query(Europe, one.Query).Text()));
    }

    private static RowWrite Row(int id, long number, string name) => new(
        WriteKind.Put, [Datum.FromInt64(id)],
        [new("region", Datum.FromString("us-east1")), new("n", Datum.FromInt64(number)), new("name", Datum.FromString(name))],
        Precondition.None);

    // Its rows fill four answers.
    private static ScenarioHost CreateWide()
    {
        var host = Create(new(), "by row", rows: 0);
        Assert.All(Enumerable.Range(1, WideRows), id => host.Fill(1, "t", [Row(id, 0, new('x', 100_000))]));
        return host;
    }

    private static ScenarioHost Create(WorkLimits limits, string locality = "regional", int rows = Rows, TableExpiry? expiry = null)
    {
        var host = new ScenarioHost(730_001, options => options with { WorkLimits = limits }, syncMicros: 200);
        ImmutableArray<ColumnSpec> columns =
        [
            new("id", DatumType.Int64), new("region", DatumType.String), new("n", DatumType.Int64), new("name", DatumType.String),
            new("until", DatumType.Timestamp),
        ];
        host.Create(new("t", columns, ["id"], SqlHost.LocalityOf(locality)) { Indexes = [new("byN", ["n"])], Expiry = expiry });
        Assert.All(s_ids.Take(rows).Chunk(100), some => host.Fill(1, "t", some.Select(static id => Row(id, id % 7, $"n{id}"))));
        return host;
    }
}
