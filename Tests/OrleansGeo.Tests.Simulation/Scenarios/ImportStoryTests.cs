using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Imports and index builds write sorted runs. A repeated import writes no row twice, whatever has changed in between.</summary>
public sealed class ImportStoryTests
{
    private const string Twice = "the row was written twice";
    private static readonly TableRef s_table = new("geo", "items");
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly IndexSpec s_byValue = new("by-v", ["v"]);
    private readonly ScenarioHost _host = new(32, syncMicros: 200);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Batch_is_one_log_entry_that_feeds_and_past_reads_see(bool isGlobal)
    {
        _host.CreateTable(s_table, SurvivalGoal.Zone, isGlobal ? new TableLocality.Global() : null);
        _host.RunFor(2_000);
        var old = Ok(_host.Write(1, s_table, KeyOf(7), "old"));
        var feed = Ok(_host.Ask(1, store => store.ReadChangesAsync(new("geo", "items", ChangeStart.Now), s_patient, default)));
        var before = _host.LogEndOf(s_table);
        var imported = Ok(Import(4, Puts(1_000)));
        Assert.Equal((1_000, 999, before.Next), (imported.Written, imported.Created, _host.LogEndOf(s_table)));
        Assert.Equal(("new", "old"), (ValueOf(7), ValueOf(7, new ReadBound.At(old.Version))));
        Assert.Equal(imported.Version, Ok(_host.Read(7, s_table, KeyOf(999))).Version);

        _host.RunFor(2_000);
        var changes = new List<CommittedChange>();
        for (var pages = 0; pages < 5; pages++)
        {
            var next = new ChangeRequest("geo", "items", new ChangeStart.After(feed.Cursor));
            feed = Ok(_host.Ask(1, store => store.ReadChangesAsync(next, s_patient, default)));
            changes.AddRange(feed.Changes);
        }

        Assert.Equal(1_000, changes.Count(change => change.Version == imported.Version));
    }

    [Fact]
    public void Each_row_of_a_batch_succeeds_or_fails_on_its_own()
    {
        Create();
        Ok(_host.Ask(1, store => store.SetExpiryAsync(s_table, new(null, TimeSpan.FromSeconds(10)), s_patient, default)));
        Ok(_host.Write(1, s_table, KeyOf(0), "expired"));
        _host.RunFor(10_100);
        Ok(_host.Write(1, s_table, KeyOf(1), "old"));
        Ok(_host.Write(1, s_table, KeyOf(2), "deleted"));
        Ok(_host.Ask(1, store => store.WriteRowAsync(s_table, Put(2) with { Kind = WriteKind.Delete, Values = [] }, s_patient, default)));
        RowWrite[] writes =
        [
            Put(5), Put(4) with { Values = [new("v", Datum.FromInt64(1))] }, Put(3), Put(2), Put(1), Put(0),
            Put(6) with { Key = [Datum.FromInt64(1)] },
        ];
        for (var node = 1; node <= 2; node++)
        {
            var imported = Ok(Import(node, [.. writes.Select(static write => write with { Kind = WriteKind.Insert })]));
            Assert.Equal(
                [(1, "wrong-type"), (4, "row-exists"), (6, "wrong-type")], imported.Failures.Select(one => (one.Position, one.Error.Code)));
            Assert.Equal((4, 4), (imported.Written, imported.Created));
        }

        Assert.Equal(["new", "old", "new", "new", null, "new"], Enumerable.Range(0, 6).Select(key => ValueOf(key)));
        Assert.Equal("idempotency-mismatch", Assert.Single(Ok(Import(1, [Put(0)])).Failures).Error.Code);
    }

    [Fact]
    public void Rows_between_stored_ones_are_taken_in_several_short_runs()
    {
        Create();
        for (var part = 0; part < 3; part++)
        {
            Assert.Equal(1_000, Ok(Import(1, [.. Enumerable.Range(part * 1_000, 1_000).Select(Put)], $"part-{part}")).Created);
        }

        var before = _host.LogEndOf(s_table);
        var imported = Ok(Import(1, [.. Enumerable.Range(0, 1_000).Select(static key => Put(4 * key))]));
        Assert.Equal((1_000, 250), (imported.Written, imported.Created));
        Assert.InRange(_host.LogEndOf(s_table).Value - before.Value, 3, 5);
    }

    [Fact]
    [ShowsPlantedBug(RunEvaluation.BugIgnoresRangeEnd, "Expected: 4")]
    public void Range_takes_only_its_own_rows_of_a_run()
    {
        Create();
        var range = new RangeCalls(_host, s_table);
        Split(4);
        ImmutableArray<byte> id = [.. new byte[16]];
        ImmutableArray<KeyWrite> writes = [.. Enumerable.Range(0, 9).Select(key => KeyWrite.Nothing(range.KeyOf(KeyOf(key))))];
        var run = new RangeOperation.Write(writes, id, id, 1_000, false) { Run = RunRules.Plain };
        Assert.Equal(4, Assert.IsType<RangeOutcome.RunDecided>(range.Call(run)).Result.Rows);
    }

    [Fact]
    [ShowsPlantedBug(SortedRuns.BugIgnoresRecordedRows, Twice)]
    public void Import_that_is_repeated_after_splits_writes_nothing()
    {
        Create();
        Split(10);
        IsWrittenOnce(() =>
        {
            Split(3);
            Split(45);
        });
    }

    [Fact]
    [ShowsPlantedBug(RowImport.BugSkipsRecords, Twice)]
    public void Import_that_is_repeated_after_an_index_was_added_writes_nothing()
    {
        Create();
        IsWrittenOnce(() => Work(new IndexWork.Add(s_byValue)));
    }

    [Fact]
    public void Import_that_is_repeated_after_an_index_was_dropped_writes_nothing()
    {
        Create();
        Work(new IndexWork.Add(s_byValue));
        IsWrittenOnce(() => Work(new IndexWork.Drop(s_byValue.Name)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Import_that_is_repeated_after_a_change_of_locality_writes_nothing(bool wasByRow)
    {
        TableLocality[] localities = [new TableLocality.Regional(), new TableLocality.RegionalByRow("region")];
        _host.CreateTable(s_table, SurvivalGoal.Zone, localities[wasByRow ? 1 : 0]);
        _host.RunFor(2_000);
        IsWrittenOnce(() =>
            Await(_host.Ask(1, store => store.MoveTableAsync(s_table, new(localities[wasByRow ? 0 : 1]), s_patient, default))));
    }

    [Fact]
    public void Repeated_import_may_name_its_columns_in_another_order()
    {
        ImmutableArray<ColumnSpec> columns = [new("k", DatumType.String), new("v", DatumType.String), new("w", DatumType.String)];
        var spec = new TableSpec(s_table.Table, columns, ["k"], new TableLocality.Regional());
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        ImmutableArray<KeyValuePair<string, Datum>> values = [new("v", Datum.FromString("a")), new("w", Datum.FromString("b"))];
        var first = Ok(Import(1, [Put(0) with { Values = values }]));
        var again = Ok(Import(2, [Put(0) with { Values = [values[1], values[0]] }]));
        Assert.Equal((1, first.Version), (again.Written, again.Version));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [ShowsPlantedBug(IndexBackfill.BugOverwrites, "Expected: 0", false, false)]
    [ShowsPlantedBug(IncompleteIndexEntries.BugSkipsAbsent, "Expected: 0", true, false)]
    public void Late_run_of_an_index_leaves_out_rows_that_have_changed(bool isUnique, bool isOpen)
    {
        CreateAwayFromWorker(10);
        var adding = BeginIndexUntilLost(isUnique, IsRun);
        Ok(_host.Write(1, s_table, KeyOf(3), "changed"));
        var deletion = Put(5) with { Kind = WriteKind.Delete, Values = [] };
        if (isOpen)
        {
            var id = Ok(_host.Ask(1, store => store.BeginTransactionAsync(s_table.Database, new(), s_patient, default))).Id;
            TransactionStep[] steps = [new TransactionStep.Write([new(s_table.Table, deletion)]), new TransactionStep.Commit()];
            foreach (var step in steps)
            {
                Ok(_host.Ask(1, store => store.StepTransactionAsync(s_table.Database, id, step, s_patient, default)));
            }
        }
        else
        {
            Ok(_host.Ask(1, store => store.WriteRowAsync(s_table, deletion, s_patient, default)));
        }

        _host.Cluster.Net.Loses = null;
        Await(adding);
        var verified = Work(new IndexWork.Verify(s_byValue.Name));
        Assert.Equal(0, verified.Faults);
        Assert.Equal(2 * 9, verified.Examined);
    }

    // The two rows are in different pages of the backfill.
    [Fact]
    [ShowsPlantedBug(SortedEntries.BugDropsRepeated, "Expected: Failed")]
    public void Runs_of_a_unique_index_find_two_rows_with_one_value()
    {
        CreateAwayFromWorker(3_000);
        Ok(_host.Write(1, s_table, KeyOf(2_900), "v5"));
        var failed = Await(Begin(new IndexWork.Add(s_byValue with { Unique = true })), OperationState.Failed);
        Assert.Contains("the rows k0005 and k2900 have the same v", failed.Failure, StringComparison.Ordinal);
    }

    [Fact]
    [ShowsPlantedBug(IndexBackfill.BugIgnoresKept, "Expected: Failed")]
    public void Late_run_of_a_unique_index_finds_a_row_that_has_taken_its_value()
    {
        CreateAwayFromWorker(10);
        var adding = BeginIndexUntilLost(isUnique: true, IsRun);
        Ok(_host.Write(1, s_table, KeyOf(20), "v5"));
        _host.Cluster.Net.Loses = null;
        Assert.Contains("the rows k0020 and k0005", Await(adding, OperationState.Failed).Failure, StringComparison.Ordinal);
    }

    [Fact]
    [ShowsPlantedBug(SortedEntries.BugTakesLastTime, "Expected: 0")]
    public void Runs_of_an_index_leave_out_a_row_that_has_changed_between_two_pages()
    {
        CreateAwayFromWorker(3_000);
        var early = TableKeys.Row(_host.RangeOf(s_table).PartitionId, TableKeys.PrimaryIndex, Put(10).Key.AsSpan());
        var adding = BeginIndexUntilLost(isUnique: false, message => ScanOf(message)?.Span.Start > early);
        Ok(_host.Write(1, s_table, KeyOf(3), "changed"));
        _host.Cluster.Net.Loses = null;
        Await(adding);
        Assert.Equal(0, Work(new IndexWork.Verify(s_byValue.Name)).Faults);
    }

    // The values are not in the order of the keys: v10 is before v2.
    [Fact]
    public void Runs_of_an_index_do_not_overlap()
    {
        CreateAwayFromWorker(6_000);
        var runs = new List<Key[]>();
        _host.Cluster.Net.Loses = (_, message) =>
        {
            runs.AddRange(RunOf(message) is { } run ? [[.. run.Writes.Select(static write => write.Key)]] : []);
            return false;
        };
        Work(new IndexWork.Add(s_byValue));
        Key[] keys = [.. runs.OrderBy(static run => run[0]).SelectMany(static run => run)];
        Assert.Equal(6_000, keys.Length);
        Assert.Equal(keys.Order(), keys);
    }

    [Fact]
    public void Index_is_built_although_every_long_step_fails()
    {
        CreateAwayFromWorker(6_000);
        var sinceScan = 0;
        _host.Cluster.Net.Loses = (_, message) =>
        {
            sinceScan = ScanOf(message) is null ? sinceScan + (RunOf(message)?.Writes.Length ?? 0) : 0;
            return IsRun(message) && sinceScan > 4_000;
        };
        Assert.Equal(6_000, Work(new IndexWork.Add(s_byValue)).Examined);
    }

    private static ImmutableArray<RowWrite> DistinctPuts(int from, int count) =>
        [.. Enumerable.Range(from, count).Select(static key => ScenarioHost.Put(KeyOf(key), $"v{key}"))];

    private static bool IsRun(NodeMessage message) => RunOf(message) is not null;

    private static RangeOperation.Write? RunOf(NodeMessage message) =>
        message is RangeRequest { Operation.Unwrapped: RangeOperation.Write { Run: not null } run } ? run : null;

    private static RangeOperation.Scan? ScanOf(NodeMessage message) =>
        message is RangeRequest { Operation.Unwrapped: RangeOperation.Scan scan, Range: var range } && range != SystemKeys.RangeId
            ? scan
            : null;

    private static string KeyOf(int number) => $"k{number:D4}";

    private static RowWrite Put(int key) => ScenarioHost.Put(KeyOf(key), "new");

    // Not in the order of their keys.
    private static ImmutableArray<RowWrite> Puts(int count) => [.. Enumerable.Range(0, count).Select(i => Put(i * 7 % count))];

    private void IsWrittenOnce(Action change)
    {
        var first = Ok(Import(4, Puts(60)));
        Assert.Equal((60, 60), (first.Written, first.Created));
        Ok(_host.Write(1, s_table, KeyOf(50), "changed"));
        change();
        _host.RunFor(2_000);
        var again = Ok(Import(5, Puts(60)));
        Assert.True(ValueOf(50) == "changed", Twice);
        Assert.Equal((60, 60, first.Version), (again.Written, again.Created, again.Version));
    }

    private void Create()
    {
        _host.CreateTable(s_table, SurvivalGoal.Zone);
        _host.RunFor(2_000);
    }

    // So the requests of an index build cross the network.
    private void CreateAwayFromWorker(int rows)
    {
        var worker = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        Create();
        var other = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != worker);
        Ok(_host.Ask(1, store => store.TransferLeaderAsync(_host.RangeOf(s_table).Id.Value, $"{other}", s_patient, default)));
        for (var from = 0; from < rows; from += 1_000)
        {
            Ok(Import(1, DistinctPuts(from, Math.Min(1_000, rows - from)), $"from-{from}"));
        }
    }

    private GeoResult<OperationInfo> BeginIndexUntilLost(bool isUnique, Func<NodeMessage, bool> isLost)
    {
        var lost = 0;
        _host.Cluster.Net.Loses = (_, message) => isLost(message) && ++lost > 0;
        var adding = Begin(new IndexWork.Add(s_byValue with { Unique = isUnique }));
        _host.RunUntil(() => lost > 0, 20_000, "the build does not send the message");
        return adding;
    }

    private GeoResult<ImportedRows> Import(int node, ImmutableArray<RowWrite> writes, string key = "import") =>
        _host.Ask(node, store => store.ImportRowsAsync(s_table, writes, s_patient with { IdempotencyKey = key }, default));

    private string? ValueOf(int key, ReadBound? bound = null) => _host.Read(1, s_table, KeyOf(key), bound).Value?.Row["v"].AsString();

    private void Split(int key)
    {
        var ranges = Ok(_host.Ask(1, store => store.ListRangesAsync(s_table, s_patient, default))).Items;
        Assert.Contains(ranges, range => _host.Ask(1, store => store.SplitRangeAsync(range.Id, Put(key).Key, s_patient, default)).IsOk);
        _host.RunFor(1_000);
    }

    private OperationInfo Work(IndexWork work) => Await(Begin(work));

    private GeoResult<OperationInfo> Begin(IndexWork work) =>
        _host.Ask(1, store => store.WorkOnIndexAsync(s_table, work, s_patient, default));

    private OperationInfo Await(GeoResult<OperationInfo> begun, OperationState expected = OperationState.Done)
    {
        var operation = Ok(begun);
        _host.RunUntil(
            () => (operation = Ok(_host.Ask(1, store => store.GetOperationAsync(operation.Id, s_patient, default)))).Ended is not null,
            60_000, "the operation does not end");
        Assert.Equal(expected, operation.State);
        return operation;
    }
}
