using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Replicas evaluate filters, top rows and partial aggregates. Every scan continues beside the node's thread, in pieces.</summary>
public sealed class SqlPushdownTests
{
    private const int Rows = 60;
    private const int Europe = 7;
    private const string Totals = "SELECT count(*), sum(id) FROM # WHERE id % 2 = 0";
    private const string Count = "SELECT count(*) FROM t";

    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    private static readonly string[] s_queries =
    [
        Totals,
        "SELECT n, count(*), avg(price), max(name), count(region) FROM # WHERE name <> 'n1' GROUP BY n ORDER BY n",
        "SELECT region, min(id) FROM # GROUP BY region ORDER BY 2",
        "SELECT sum(f), avg(f) FROM # WHERE id % 7 <> 0",
        "SELECT id, name FROM # WHERE price > 3 ORDER BY price DESC, name LIMIT 4 OFFSET 1",
        "SELECT id FROM # WHERE id % 9 = 1 ORDER BY id DESC LIMIT 3",
        "SELECT count(*), max(id) FROM # WHERE n IN (0, 2, 4)",
        "SELECT count(*), sum(n) FROM (SELECT n FROM # ORDER BY n) sorted",
        $"SELECT n, count(*) FROM # WHERE n IN ({string.Join(", ", Enumerable.Range(-254, 258))}) GROUP BY n ORDER BY n",
        "SELECT a.id, count(*), sum(b.price) FROM # a JOIN # b ON b.n = a.id WHERE a.id IN (1, 2, 4) GROUP BY a.id ORDER BY 1",
    ];

    private readonly ScenarioHost _host = new(880_003, static options => options with { WorkLimits = new(2, 8) }, syncMicros: 200);

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("global")]
    public void Other_localities_give_the_results_of_plain_reads(string locality) => Fragments_give_the_results_of_plain_reads(locality);

    [Theory]
    [InlineData("by row")]
    public void Fragments_give_the_results_of_plain_reads(string locality)
    {
        Create(locality);
        var past = new ReadBound.At(Query(Totals).Meta.ReadTimestamp!.Value);
        Assert.Equal("30 870", Query(Totals).Text());
        AssertPlain(ReadBound.Strong);

        Split(20);
        _host.Fill(1, "t", [Row(100)]);
        _host.RunFor(3_000);
        Assert.Equal(("31 970", "30 870"), (Query(Totals).Text(), Query(Totals, past).Text()));
        Assert.All([ReadBound.Strong, past, ReadBound.BoundedStaleness(TimeSpan.FromSeconds(10), localOnly: true)], AssertPlain);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(FragmentReads.BugMixesTimestamps, "a row that moves was not counted once")]
    public void A_count_of_all_regions_takes_one_round_trip_and_sees_one_moment()
    {
        Create("by row");
        var quiet = Query(Count);
        Assert.Equal(("60", 1), (quiet.Text(), quiet.Meta.RoundTrips));
        Assert.Matches(@"\(rows: 3\).*At replicas: partial aggregates", Query($"EXPLAIN ANALYZE {Count}").Text());

        var moves = 0;
        _host.Begin(async () =>
        {
            for (; moves < 12; moves++)
            {
                var region = Datum.FromString(s_regions[(moves + 1) % 3]);
                var move = new RowWrite(WriteKind.Merge, [Datum.FromInt64(0)], [new("region", region)], Precondition.None);
                Ok(await _host.StoreOf(new(1))!.WriteRowAsync(s_table, move, SqlHost.Patient, default));
            }
        });
        for (var i = 0; moves < 12; i++)
        {
            Assert.True(_host.Query(1 + (i % 9), Count).Text() == "60", "a row that moves was not counted once");
        }
    }

    [Fact]
    [ShowsPlantedBug(FragmentSelector.BugIgnoresExpiry, "expired rows were counted")]
    public void Expired_rows_are_in_no_result()
    {
        Create("regional", TableExpiry.At("until"));
        var past = new ReadBound.At(Query(Totals).Meta.ReadTimestamp!.Value);
        var soon = Datum.FromTimestamp(_host.Time.GetUtcNow().ToUnixTimeSeconds() + 2, 0);
        _host.Fill(1, "t", Enumerable.Range(0, 10).Select(id => Row(id) with { Values = Row(id).Values.Add(new("until", soon)) }));
        _host.RunFor(2_100);

        Assert.True(Query(Totals).Text() == "25 850", "expired rows were counted");
        Assert.Equal("10; 11", Query("SELECT id FROM # ORDER BY -id DESC LIMIT 2").Text());
        Assert.Equal("18; 16", Query("SELECT count(*) FROM t WHERE n IN (0, 1); SELECT count(name) FROM t WHERE n < 2").Text());
        Assert.Equal("30 870", Query(Totals, past).Text());
    }

    [Fact]
    [Long]
    public void Added_and_widened_columns_have_their_values_at_the_replicas()
    {
        Create("regional");
        var added = new ColumnSpec("bonus", DatumType.Int64, Default: Datum.FromInt64(2));
        Ok(_host.Ask(1, store => store.ChangeTableAsync(s_table, new([added]), SqlHost.Patient, default)));
        Ok(_host.Ask(1, store => store.AlterTableAsync(
            s_table, new TableAlteration.WidenColumn("bonus", DatumType.Decimal), SqlHost.Patient, default)));
        _host.RunFor(3_000);
        Datum[] bonuses = [Datum.Null, Datum.FromDecimal(0.5m)];
        _host.Fill(1, "t", bonuses.Select(static (bonus, id) => Row(id) with { Values = [new("bonus", bonus)] }));

        Assert.Equal("59 116.5", Query("SELECT count(bonus), sum(bonus) FROM t").Text());
        Assert.Equal("0 null; 1 0.5; 2 2", Query("SELECT id, bonus FROM t WHERE id < 3 AND bonus IS DISTINCT FROM 7").Text());
    }

    [Fact]
    [Long]
    public void A_split_and_a_new_leaseholder_during_a_scan_change_nothing()
    {
        Create("regional");
        _host.Fill(1, "t", Enumerable.Range(Rows, 400).Select(Row));
        var (answer, range) = (default(GeoResult<SqlResults>), _host.RangeOf(s_table).Id.Value);
        _host.World.BesideMicrosMax = 30_000;
        _host.Begin(async () => answer = await _host.StoreOf(new(1))!.ExecuteSqlAsync(
            SqlHost.Database, new(Totals.Replace("#", "t"), []), ReadBound.Strong, SqlHost.Patient, default));
        _host.RunFor(300);

        var next = _host.LeaseholderOf(s_table).Value == 2 ? "n3" : "n2";
        Split(400);
        Ok(_host.Ask(1, store => store.TransferLeaderAsync(range, next, SqlHost.Patient, default)));
        _host.Fill(1, "t", [Row(1_000)]);
        Assert.Null(answer);
        _host.RunUntil(() => answer is not null, 30_000, "the query has not ended");
        Assert.Equal(("230 52670", "231 53670"), (answer!.Text(), Query(Totals).Text()));
    }

    [Fact]
    [Long]
    public void An_error_at_a_replica_is_reported_only_if_the_query_needs_its_row()
    {
        Create("regional");
        Assert.Equal("22012", Query("SELECT sum(1 / (id - 40)) FROM t").Error?.Facts?[SqlFacts.State]);
        Assert.Equal("22012", Query("SELECT id FROM t ORDER BY 1 / n LIMIT 1").Error?.Facts?[SqlFacts.State]);
        Assert.Equal("0; 1", Query("SELECT id FROM t WHERE 1 / (id - 2) <= 0 LIMIT 2").Text());
        Assert.Equal("11", Query("SELECT sum(1 / n) FILTER (WHERE n > 0) FROM t").Text());
        Assert.Equal("30 870", Query(Totals).Text());
    }

    [Fact]
    [Long]
    public void The_past_is_read_in_the_partitions_of_that_time()
    {
        Create("by row");
        var past = new ReadBound.At(Query(Totals).Meta.ReadTimestamp!.Value);
        var move = Ok(_host.Ask(1, store => store.MoveTableAsync(s_table, new(new TableLocality.Regional()), SqlHost.Patient, default)));
        while (Ok(_host.Ask(1, store => store.GetOperationAsync(move.Id, SqlHost.Patient, default))).Ended is null)
        {
            Assert.Equal(("30 870", "30 870"), (Query(Totals).Text(), Query(Totals, past).Text()));
            _host.RunFor(200);
        }

        Assert.All([ReadBound.Strong, past], AssertPlain);
        Assert.Equal("20; 30 870", Query($"SELECT count(*) FROM t WHERE region = 'us-west1'; {Totals}", past).Text());
    }

    private static RowWrite Row(int id) => new(
        WriteKind.Put,
        [Datum.FromInt64(id)],
        [
            new("region", Datum.FromString(s_regions[id % 3])), new("n", id % 11 == 10 ? Datum.Null : Datum.FromInt64(id % 5)),
            new("price", Datum.FromDecimal(id % 11 * 0.50m)), new("f", Datum.FromFloat64(id % 4 == 0 ? 1e16 / (id + 1) : 0.1 * id)),
            new("name", id % 6 == 0 ? Datum.Null : Datum.FromString($"n{id}")),
        ],
        Precondition.None);

    private GeoResult<SqlResults> Query(string sql, ReadBound? bound = null) => _host.Query(Europe, sql.Replace("#", "t"), bound);

    // Nothing is pushed below an OFFSET.
    private void AssertPlain(ReadBound bound) => Assert.All(s_queries, query =>
        Assert.Equal(Query($"WITH u AS (SELECT * FROM t OFFSET 0) {query.Replace("#", "u")}", bound).Text(), Query(query, bound).Text()));

    private void Split(int id)
    {
        var range = _host.RangeOf(s_table).Id.Value;
        Ok(_host.Ask(1, store => store.SplitRangeAsync(range, [Datum.FromInt64(id)], SqlHost.Patient, default)));
    }

    private void Create(string locality, TableExpiry? expiry = null)
    {
        ImmutableArray<ColumnSpec> columns =
        [
            new("id", DatumType.Int64), new("region", DatumType.String), new("n", DatumType.Int64), new("price", DatumType.Decimal),
            new("f", DatumType.Float64), new("name", DatumType.String), new("until", DatumType.Timestamp),
        ];
        _host.Create(new("t", columns, ["id"], SqlHost.LocalityOf(locality)) { Indexes = [new("byN", ["n"])], Expiry = expiry });
        _host.Fill(1, "t", Enumerable.Range(0, Rows).Select(Row));
    }
}
