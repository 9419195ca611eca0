using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Imports into tables with indexes or regions write many rows in each transaction, and each of them once.</summary>
public sealed class GroupedImportTests
{
    private const string Europe = "europe-west1";
    private const string Twice = "the row was written twice";
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30), "import");
    private static readonly TableLocality s_byRow = new TableLocality.RegionalByRow("region");
    private readonly ScenarioHost _host = new(33, syncMicros: 200);
    private TableRef _table = new("geo", "items");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Batch_is_a_few_transactions(bool isByRow)
    {
        Create(isByRow);
        Ok(_host.Write(1, _table, KeyOf(7), "old"));
        var imported = Import(4, Puts(1_000));
        Assert.Equal((1_000, 999), (imported.Written, imported.Created));
        var rows = Scan();
        Assert.Equal(Enumerable.Range(0, 1_000).Select(ValueOf), rows.Select(static row => row.Row["v"].AsString()));
        Assert.InRange(rows.DistinctBy(static row => row.Version).Count(), 1, 5);
        Assert.Equal("unique-violation", _host.Write(7, _table, "other", ValueOf(500)).Error?.Code);
        Ok(_host.Write(7, _table, "other", "old"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_row_succeeds_or_fails_on_its_own_and_again_when_repeated(bool isByRow)
    {
        Create(isByRow);
        Ok(_host.Write(7, _table, KeyOf(10), "old"));
        Ok(_host.Write(7, _table, "other", ValueOf(250)));
        RowWrite[] writes = [.. Puts(600).Select(static write => write with { Kind = WriteKind.Insert })];
        writes[450] = writes[450] with { Values = [new("v", Datum.FromInt64(1))] };
        for (var node = 1; node <= 4; node += 3)
        {
            var imported = Import(node, [.. writes]);
            Assert.Equal(
                [(10, "row-exists"), (250, "unique-violation"), (450, "wrong-type")],
                imported.Failures.Select(static one => (one.Position, one.Error.Code)));
            Assert.Equal((597, 597), (imported.Written, imported.Created));
        }

        Assert.Equal(597 + 2, Scan().Length);
    }

    [Fact]
    public void Last_write_of_a_row_wins()
    {
        Create(isByRow: false);
        Assert.Equal(41, Import(1, Puts(40).Add(ScenarioHost.Put(KeyOf(5), "last"))).Written);
        Assert.Equal("last", Scan()[5].Row["v"].AsString());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(RowApplier.BugDropsCarried, Twice, false)]
    [ShowsPlantedBug(IntentEvaluator.BugCarriesDecided, Twice, true)]
    public void Repeated_import_writes_nothing(bool isByRow)
    {
        Create(isByRow);
        var first = Import(4, Puts(60));
        Ok(_host.Write(1, _table, KeyOf(50), "changed"));
        var again = Import(7, Puts(60));
        Assert.True(Scan()[50].Row["v"].AsString() == "changed", Twice);
        Assert.Equal((60, 60, first.Version), (again.Written, again.Created, again.Version));
    }

    // The simulated disks check that no key of a super region is stored outside of it.
    [Fact]
    public void Rows_go_to_their_regions_and_stay_in_their_super_region()
    {
        _table = new("bound", "items");
        DatabaseSpec bound = new("bound", ScenarioHost.Home, [ScenarioHost.Home, Europe]) { SuperRegions = [new("eu", [Europe])] };
        Ok(_host.Ask(1, store => store.CreateDatabaseAsync(bound, s_patient, default)));
        Create(isByRow: true);
        string[] regions = [ScenarioHost.Home, Europe];
        var writes = Puts(100).Select((put, i) => put with { Values = put.Values.Add(new("region", Datum.FromString(regions[i % 2]))) });
        Assert.Equal(100, Import(1, [.. writes]).Created);
        var rows = Scan();
        Assert.Equal(Enumerable.Range(0, 100).Select(i => regions[i % 2]), rows.Select(static row => row.Row["region"].AsString()));
        Assert.InRange(rows.DistinctBy(static row => row.Version).Count(), 1, 2);
    }

    [Fact]
    [ShowsPlantedBug(RecordedRequests.BugRefusesCarried, "Expected: typeof(OrleansGeo.Protocol.RangeOutcome+Claimed)")]
    public void Request_that_an_intent_carries_is_not_refused()
    {
        Create(isByRow: false);
        var range = new RangeCalls(_host, _table);
        var (key, name) = (range.KeyOf("k"), new RequestName([.. new byte[16]], [.. new byte[16]], 60_000));
        var intents = range.IntentsOf(range.Begin(key), key) with { Requests = [name] };
        Assert.IsType<RangeOutcome.IntentsWritten>(range.Call(intents));
        Assert.IsType<RangeOutcome.Claimed>(range.Call(new RangeOperation.RefuseRequest(key, name, new(0, RefusalReason.Exists, default))));
    }

    // The transaction that holds the row has its record in a range that cannot decide it.
    [Fact]
    public void Row_that_stays_locked_fails_alone()
    {
        Create(isByRow: false);
        var (range, far) = (new RangeCalls(_host, _table), ScenarioHost.Zonal with { Table = "far" });
        _host.CreateTable(far, SurvivalGoal.Zone, new TableLocality.Regional(Europe));
        var holder = range.Begin(new RangeCalls(_host, far).KeyOf("k"));
        _host.Crash(ScenarioHost.NodesOf(Europe));
        _host.RunFor(5_000);
        Assert.IsType<RangeOutcome.IntentsWritten>(range.Call(range.IntentsOf(holder, range.KeyOf(KeyOf(20)))));
        Assert.Equal([20], Import(1, Puts(40)).Failures.Select(static one => one.Position));
    }

    [Fact]
    public void Key_that_is_used_for_other_rows_is_refused()
    {
        Create(isByRow: true);
        Import(1, Puts(20));
        var other = Import(1, Puts(40)[20..]);
        Assert.Equal((0, "idempotency-mismatch"), (other.Written, other.Failures[0].Error.Code));
    }

    private static string KeyOf(int number) => $"k{number:D4}";

    private static string ValueOf(int number) => $"v{number}";

    private static ImmutableArray<RowWrite> Puts(int count) =>
        [.. Enumerable.Range(0, count).Select(static i => ScenarioHost.Put(KeyOf(i), ValueOf(i)))];

    private void Create(bool isByRow)
    {
        var spec = new TableSpec(
            _table.Table, [new("k", DatumType.String), new("v", DatumType.String)], ["k"], isByRow ? s_byRow : new TableLocality.Regional())
        {
            Indexes = [new("by-v", ["v"], Unique: true)],
        };
        Ok(_host.Ask(1, store => store.CreateTableAsync(_table.Database, spec, new(s_patient.Timeout), default)));
        _host.RunFor(2_000);
    }

    private ImportedRows Import(int node, ImmutableArray<RowWrite> writes) =>
        Ok(_host.Ask(node, store => store.ImportRowsAsync(_table, writes, s_patient, default)));

    private ImmutableArray<VersionedRow> Scan() => Ok(_host.Ask(1, store =>
        store.ScanAsync(_table, new([], null, null, [], false, 2_000, null), ReadBound.Strong, new(s_patient.Timeout), default))).Rows;
}
