using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Repeated reads take their rows from batches of columns in memory, and still see what storage has.</summary>
public sealed class ColumnCacheTests
{
    private const int Rows = 400;
    private const long QuietMs = 200;
    private const string Sum = "SELECT sum(n) FROM t";
    private const string Outdated = "a batch of columns has shown other rows than storage has";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");

    private ScenarioHost _host = null!;
    private int _node;

    private ColumnCache Cache => _host.NodeOf(new(_node)).Rows.Columns;

    [Theory]
    [Long]
    [InlineData(Sum, "400")]
    [InlineData("SELECT id FROM t WHERE n + id < 3 ORDER BY id DESC LIMIT 1", "1")]
    [InlineData("SELECT sum(n) FROM t WHERE id = ANY (ARRAY(SELECT generate_series(1, 400)))", "400")]
    public void Only_a_repeated_read_loads_its_rows_and_then_needs_no_storage(string query, string expected)
    {
        Start();
        var first = CountMoves();
        _host.RunFor(500);
        Assert.Equal(0, Cache.Bytes);

        Warm(query);
        Assert.InRange(CountMoves(), 0, first / 4);

        long CountMoves()
        {
            var before = MemoryCursor.MovesOfThread;
            Assert.Equal(expected, _host.Query(_node, query).Text());
            return MemoryCursor.MovesOfThread - before;
        }
    }

    [Fact]
    public void A_short_scan_loads_its_rows_unless_they_are_very_few()
    {
        Start(firstWork: 100);
        for (var i = 0; i < 5; i++)
        {
            _host.RunFor(QuietMs);
            Assert.Equal("1; 1", _host.Query(_node, "SELECT n FROM t WHERE id BETWEEN 101 AND 102").Text());
        }

        Assert.Equal(0, Cache.Bytes);
        Warm("SELECT n FROM t WHERE id BETWEEN 101 AND 140");
    }

    [Fact]
    [ShowsPlantedBug(ColumnCache.BugKeepsWritten, Outdated)]
    public void A_scan_sees_each_kind_of_write_into_a_batch()
    {
        Start();
        (string Write, int Sum)[] steps =
        [
            ("UPDATE t SET n = 11 WHERE id = 200", Rows + 10), ("DELETE FROM t WHERE id = 200", Rows - 1),
            ("INSERT INTO t VALUES (200, 5)", Rows + 4), ("INSERT INTO t VALUES (9999, 1)", Rows + 5),
        ];
        foreach (var (write, sum) in steps)
        {
            Warm();
            Answers.Ok(_host.Query(_node, write));
            AssertSum(sum);
        }
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ColumnCache.BugMissesConcurrentWrite, Outdated)]
    public void A_row_that_is_written_while_it_is_loaded_is_not_kept()
    {
        Start();
        AssertSum(Rows);

        // The first piece of the load has read its rows when the second scan ends, and takes long to return.
        _host.World.BesideMicrosMax = 300_000;
        AssertSum(Rows);
        Fill(2);
        _host.World.BesideMicrosMax = 0;
        _host.RunFor(3_000);
        AssertSum(2 * Rows);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ColumnBatches.BugShowsLaterVersions, Outdated)]
    public void A_read_of_the_past_takes_no_newer_batch()
    {
        Start();
        var before = new ReadBound.At(_host.Query(_node, Sum).Meta.ReadTimestamp!.Value);
        Answers.Ok(_host.Query(_node, "UPDATE t SET n = 11 WHERE id = 100; DELETE FROM t WHERE id = 300"));
        Warm();
        AssertSum(Rows, before);
        AssertSum(Rows + 9);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ColumnCache.BugKeepsRemoved, Outdated)]
    public void A_snapshot_removes_the_batches_of_its_range()
    {
        Start();
        var (leader, stale) = (_node, ReadBound.ExactStaleness(TimeSpan.FromSeconds(1)));
        var follower = _host.RangeOf(s_table).Configuration.Voters.First(node => node.Value != leader);
        _node = follower.Value;
        _host.RunFor(2_000);
        Warm(bound: stale);

        _host.Cluster.Network.Partition(WanSide.Nodes(follower), CutDirection.Both);
        _host.RunFor(3_000);

        // The snapshot then has no version that would be written over a batch.
        Answers.Ok(_host.Query(leader, "DELETE FROM t"));
        _host.RunUntil(() => _host.NodeOf(new(leader)).Counters.VersionsCollected >= 2 * Rows, 120_000, "no garbage was collected");
        var snapshots = _host.NodeOf(follower).Counters.SnapshotsApplied;
        _host.Cluster.Network.HealAll();
        _host.RunUntil(() => _host.NodeOf(follower).Counters.SnapshotsApplied > snapshots, 30_000, "no snapshot was sent");
        _host.RunFor(3_000);
        Assert.True(_host.Query(_node, "SELECT count(n) FROM t", stale).Text() == "0", Outdated);
    }

    [Fact]
    [Long]
    public void A_table_that_does_not_fit_keeps_a_part_until_that_is_unused()
    {
        const long BytesMax = 8_000;
        Start(BytesMax);
        Warm();
        Assert.InRange(Cache.Bytes, BytesMax, 2 * BytesMax);
        AssertSum(Rows);
        Assert.Equal([true, false], [IsKept(1), IsKept(Rows - 50)]);

        for (var minute = 0; minute < 2; minute++)
        {
            _host.RunFor(61_000);
            Warm($"{Sum} WHERE id >= {Rows - 50}");
        }

        Assert.Equal([false, true], [IsKept(1), IsKept(Rows - 50)]);

        bool IsKept(long id)
        {
            var key = TableKeys.Row(TableKeys.TableOf(_host.RangeOf(s_table).Span.Start.Span), TableKeys.PrimaryIndex, Datum.FromInt64(id));
            return Cache.At(HlcTimestamp.Max).Find(key) is not null;
        }
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(ReadEvaluator.BugBatchMoves, "a conflict for a row that it does not read")]
    public void A_later_row_beside_its_span_does_not_move_a_transaction()
    {
        Start();
        Answers.Ok(_host.Query(_node, "CREATE TABLE u (id int PRIMARY KEY, n int); INSERT INTO u VALUES (1, 1)"));
        var connection = new SimSqlConnection(_host.StoreOf(new(_node))!, SqlHost.Database) { Options = SqlHost.Patient };
        Assert.Equal("1", _host.Ask(_node, _ => connection.QueryAsync("BEGIN; SELECT n FROM u WHERE id = 1")).Text);
        Answers.Ok(_host.Query(_node, "UPDATE u SET n = 2; UPDATE t SET n = 2 WHERE id IN (198, 205)"));
        Warm();
        var read = _host.Ask(_node, _ => connection.QueryAsync($"{Sum} WHERE id > 200 AND id <= 201"));
        Assert.True(read.Results.SingleOrDefault()?.Work.Retries == 0, "the statement has met a conflict for a row that it does not read");
    }

    [Fact]
    [Long]
    public void Inserts_into_a_full_batch_do_not_each_leave_another()
    {
        Start();
        Answers.Ok(_host.Query(_node, "DELETE FROM t WHERE id BETWEEN 100 AND 106"));
        Warm();
        var before = Cache.Count;
        for (var id = 100; id <= 106; id++)
        {
            Answers.Ok(_host.Query(_node, $"INSERT INTO t VALUES ({id}, 1)"));
            Warm();
        }

        Assert.InRange(Cache.Count, before, before + 1);
    }

    private void Start(long bytesMax = 1 << 20, int firstWork = 4)
    {
        _host = new(760_001, Tune, syncMicros: 200);
        _host.Create(new("t", [new("id", DatumType.Int64), new("n", DatumType.Int64)], ["id"], new TableLocality.Regional()));
        _node = _host.LeaseholderOf(s_table).Value;
        Fill(1);
        _host.RunFor(2 * QuietMs);

        NodeOptions Tune(NodeOptions options) => options with
        {
            WorkLimits = new(firstWork, PieceWork: 128) { QuietMs = QuietMs },
            ColumnBatchBytes = bytesMax,
            LogKeepBytes = 1 << 10,
            VersionRetentionMs = 5_000,
            CollectMicros = 2_000_000,
        };
    }

    private void Fill(long number) => _host.Fill(_node, "t", Enumerable.Range(1, Rows).Select(id =>
        new RowWrite(WriteKind.Put, [Datum.FromInt64(id)], [new("n", Datum.FromInt64(number))], Precondition.None)));

    private void Warm(string query = Sum, ReadBound? bound = null)
    {
        for (var i = 0; i < 5; i++)
        {
            _host.RunFor(QuietMs);
            Answers.Ok(_host.Query(_node, query, bound));
        }

        _host.RunFor(QuietMs);
        Assert.NotEqual(0, Cache.Bytes);
    }

    private void AssertSum(int expected, ReadBound? bound = null) =>
        Assert.True(_host.Query(_node, Sum, bound).Text() == $"{expected}", Outdated);
}
