using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Scans and counts that read much: replicas apply their conditions, and no node stands still for them.</summary>
public sealed class LongScanTests
{
    private const int West = 4;
    private static readonly TableRef s_table = new("geo", "items");
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly ScanRequest s_all = new([], null, null, [], false, GeoLimits.PageRowsMax, null);

    [Fact]
    public void Large_counts_and_queues_are_read_beside_the_thread_of_the_node()
    {
        const int Rows = 14_000;
        var host = new ScenarioHost(72, syncMicros: 200);
        Create(host, new("items", [new("k", DatumType.Int64), new("v", DatumType.Int64)], ["k"], new TableLocality.Regional()));
        WriteMany(host, Rows, static key => new(WriteKind.Put, [Number(key)], [new("v", Number(key % 7))], Precondition.None));
        var sundays = s_all with { Where = [new("v", ScanOperator.Equal, Number(0))] };
        var count = host.Ask(West, store => store.CountRowsAsync(s_table, sundays, ReadBound.Strong, s_patient, default));
        Assert.Equal((new RowCount(Rows / 7, null), 1), (Ok(count), count.Meta.RoundTrips));

        WriteMany(host, Rows - 1, static key => new(WriteKind.Delete, [Number(key)], [], Precondition.None));
        var leader = host.LeaseholderOf(s_table).Value;
        var (first, again) = (host.Measure(FirstKey), host.Measure(FirstKey));
        Assert.Equal((Rows - 1, Rows - 1), (first.Value, again.Value));
        Assert.InRange(again.Ms, 0, first.Ms / 10);

        // A transaction neither reads nor checks the deleted rows.
        var (found, ms) = host.Measure(() => InTransaction(host, leader, s_all with { Limit = 1 }, TransactionIsolation.Strict));
        Assert.Equal(Rows - 1, Assert.Single(found).Key[0].AsInt64());
        Assert.InRange(ms, 0, first.Ms / 5);
        Assert.All(host.Cluster.Cluster.Nodes.Values, static node => Assert.InRange(node.Scheduler!.LongestTurn.TotalMilliseconds, 0, 10));

        long FirstKey() => Ok(host.Ask(leader, store => store.ScanAsync(
            s_table, s_all with { Limit = 1 }, ReadBound.Strong, s_patient, default))).Rows[0].Key[0].AsInt64();
    }

    [Fact]
    [ShowsPlantedBug(LongRefresh.BugEndsEarly, "the commit succeeded")]
    public void Commit_finds_a_change_at_the_end_of_a_long_scan()
    {
        const int Rows = 2_000;
        var host = new ScenarioHost(76, syncMicros: 200);
        Create(host, new("items", [new("k", DatumType.Int64), new("v", DatumType.Int64)], ["k"], new TableLocality.Regional()));
        WriteMany(host, Rows, static key => Put(key, key));
        var id = Ok(host.Ask(1, store => store.BeginTransactionAsync("geo", new(), s_patient, default))).Id;
        Ok(Step(new TransactionStep.Scan(s_table.Table, s_all)));
        Ok(host.Ask(1, store => store.WriteRowAsync(s_table, Put(Rows - 1, -1), s_patient, default)));

        // This read also makes the transaction write later than it has read.
        ImmutableArray<ImmutableArray<Datum>> keys = [.. Enumerable.Range(Rows - 600, 601).Reverse().Select(static key => Put(key, 0).Key)];
        var read = Ok(host.Ask(West, store => store.ReadRowsAsync(s_table, keys, ReadBound.Strong, s_patient, default)));
        Assert.Equal(
            [null, -1, .. Enumerable.Range(Rows - 600, 599).Reverse().Select(static key => (long?)key)],
            read.Items.Select(static row => row?.Row["v"].AsInt64()));
        Ok(Step(new TransactionStep.Write([new(s_table.Table, Put(Rows, 0))])));
        Assert.True(Step(new TransactionStep.Commit()).Error?.Kind == GeoErrorKind.Conflict, "the commit succeeded");

        static RowWrite Put(long key, long value) => new(WriteKind.Put, [Number(key)], [new("v", Number(value))], Precondition.None);

        GeoResult<TransactionAnswer> Step(TransactionStep step) =>
            host.Ask(1, store => store.StepTransactionAsync("geo", id, step, s_patient, default));
    }

    // The gateway applies the conditions of a scan in a transaction.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Replicas_choose_the_same_rows_as_the_gateway(bool isByRow)
    {
        var (host, chance) = (new ScenarioHost(73, static options => options with { WorkLimits = new(3, 7, 1) }, 200), new Prng(5));
        var (number, text) = (DatumType.Int64, DatumType.String);
        IndexSpec[] indexes =
        [
            new("byName", [IndexSpec.Lower("name"), "n"]) { Storing = ["name"] }, new("byCode", ["code"], Unique: true) { Storing = ["n"] },
        ];
        Create(host, new(
            "items", [new("a", number), new("b", text), new("name", text), new("n", number), new("code", number), new("sum", number)],
            ["a", "b"], isByRow ? new TableLocality.RegionalByRow("region") : new TableLocality.Regional())
        {
            Indexes = [.. indexes],
        });
        string[] columns = ["a", "b", "name", "n", "code", "sum", "added", .. isByRow ? (string[])["region"] : []];
        Insert(0, "name", "n", "sum");
        Ok(host.Ask(1, store => store.AlterTableAsync(
            s_table, new TableAlteration.WidenColumn("sum", DatumType.Decimal), s_patient, default)));
        Ok(host.Ask(1, store => store.ChangeTableAsync(s_table, new([new("added", number, Default: Number(1))]), s_patient, default)));
        host.RunFor(2_000);
        Insert(2, "name", "n", "sum", "added");

        var matched = 0;
        for (var round = 0; round < 60; round++)
        {
            var scan = s_all with
            {
                Where = [chance.Chance(0.7) ? Comparison() : Comparison().Or(Comparison().And(Comparison()))],
                Index = chance.Chance(0.4) ? null : indexes[chance.Below(2)].Name,
                Descending = chance.Chance(0.3),
            };
            var expected = InTransaction(host, 1, scan, TransactionIsolation.Serializable).Select(NameOf).ToArray();
            var rows = Ok(host.Ask(1, store => store.ScanAsync(s_table, scan, ReadBound.Strong, s_patient, default))).Rows;
            Assert.Equal(expected, rows.Select(NameOf));
            var count = Ok(host.Ask(1, store => store.CountRowsAsync(s_table, scan, ReadBound.Strong, s_patient, default)));
            Assert.Equal(new(expected.Length, null), count);
            matched += expected.Length is > 0 and < 16 ? 1 : 0;
        }

        Assert.InRange(matched, 30, 60);

        static string NameOf(VersionedRow row) => string.Join('/', row.Key);

        void Insert(int from, params string[] given)
        {
            for (var i = 4 * from; i < 4 * (from + 2); i++)
            {
                var values = given.Select(column => KeyValuePair.Create(column, chance.Chance(0.2) ? Datum.Null : ValueOf(column, i > 7)))
                    .Append(new("code", i % 3 == 0 ? Datum.Null : Number(i - 6)));
                var put = new RowWrite(
                    WriteKind.Put, [Number(i / 4), Datum.FromString($"{"abcd"[i % 4]}")], [.. values], Precondition.None);
                Ok(host.Ask(1 + (i % 9), store => store.WriteRowAsync(s_table, put, s_patient, default)));
            }
        }

        Datum ValueOf(string column, bool isWidened) => column switch
        {
            "b" or "name" => Datum.FromString($"{"abcAB"[chance.Below(5)]}"),
            "region" => Datum.FromString(ScenarioHost.RegionOf(new(1 + chance.Below(9)))),
            "sum" when isWidened => Datum.FromDecimal(chance.Below(8) / 2m),
            _ => Number(chance.Below(4)),
        };

        ScanCondition Comparison()
        {
            var (column, comparison) = (columns[chance.Below(columns.Length)], (ScanOperator)(1 + chance.Below(8)));
            return new(column, comparison, comparison >= ScanOperator.IsNull ? Datum.Null : ValueOf(column, chance.Chance(0.5)));
        }
    }

    private static Datum Number(long value) => Datum.FromInt64(value);

    private static void Create(ScenarioHost host, TableSpec spec)
    {
        Ok(host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        host.RunFor(5_000);
    }

    private static void WriteMany(ScenarioHost host, int rows, Func<int, RowWrite> writeOf)
    {
        foreach (var keys in Enumerable.Range(0, rows).Chunk(GeoLimits.TransactionStepsMax))
        {
            var writes = keys.Select(key => new TransactionWrite(s_table.Table, writeOf(key)));
            var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. writes]);
            Ok(host.Ask(1, store => store.TransactAsync("geo", request, s_patient, default)));
        }
    }

    private static ImmutableArray<VersionedRow> InTransaction(ScenarioHost host, int node, ScanRequest scan, TransactionIsolation isolation)
    {
        var id = Ok(host.Ask(node, store => store.BeginTransactionAsync("geo", new(isolation), s_patient, default))).Id;
        var page = Step(new TransactionStep.Scan(s_table.Table, scan));
        Step(new TransactionStep.Commit());
        return ((TransactionAnswer.Page)page).Content.Rows;

        TransactionAnswer Step(TransactionStep step) =>
            Ok(host.Ask(node, store => store.StepTransactionAsync("geo", id, step, s_patient, default)));
    }
}
