using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Indexes are added, dropped and verified while clients use the table. No request uses an older schema.</summary>
public sealed class IndexStoryTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly IndexSpec s_byValue = new("by-v", ["v"]);
    private readonly ScenarioHost _host = new(71, syncMicros: 200);

    [Fact]
    public void An_index_is_added_and_dropped_under_load_although_a_node_crashes()
    {
        for (var i = 0; i < 40; i++)
        {
            var writes = Enumerable.Range(0, 50).Select(n => ScenarioHost.Put($"r{i:D2}{n:D2}", $"v{n}")).ToImmutableArray();
            Assert.True(_host.Ask(1, store => store.WriteRowsAsync(ScenarioHost.Zonal, writes, s_patient, default)).IsOk);
        }

        var load = new ScenarioLoad(_host, ScenarioHost.Zonal);
        load.AwaitProgress(3_000);
        var begun = Work(new IndexWork.Add(s_byValue));
        Assert.Equal(("add-index", OperationState.Running, "by-v"), (begun.Kind, begun.State, begun.Index));
        Assert.Equal("index-not-ready", Scan().Error!.Code);
        var plan = new ExplainRequest.Scan(ScenarioHost.Zonal, All(null), ReadBound.Strong);
        Assert.Equal("index-not-ready", _host.Ask(1, store => store.ExplainAsync(plan, s_patient, default)).Error!.Code);
        _host.RunUntil(() => Get(begun).Examined > 0, 30_000, "the index is not filled");
        var worker = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        _host.Crash([worker]);
        _host.RunFor(3_000);
        _host.Restart([worker]);
        _host.AwaitReady();
        Assert.Equal(OperationState.Done, EndOf(begun).State);
        load.AwaitProgress(5_000);
        var verified = EndOf(Work(new IndexWork.Verify("by-v")));
        Assert.Equal((OperationState.Done, 0), (verified.State, verified.Faults));
        Assert.InRange(verified.Examined, 4_000, 4_100);
        Assert.Equal(40, Scan("v7").Value!.Rows.Length);

        var id = Table().IndexStates[0].Id;
        Assert.Equal(OperationState.Done, EndOf(Work(new IndexWork.Drop("by-v"))).State);
        Assert.Empty(Table().Spec.Indexes);
        Assert.Equal(0, EntriesOf(id));
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());
    }

    [Fact]
    public void A_unique_index_over_duplicate_values_fails_and_reports_the_rows()
    {
        Assert.True(_host.Write(1, ScenarioHost.Zonal, "a", "x").IsOk);
        Assert.True(_host.Write(4, ScenarioHost.Zonal, "b", "x").IsOk);
        var unique = new IndexWork.Add(s_byValue with { Unique = true });
        var failed = EndOf(Work(unique));
        Assert.Equal(OperationState.Failed, failed.State);
        Assert.Contains("by-v must be unique", failed.Failure, StringComparison.Ordinal);
        var finding = Assert.Single(failed.Findings);
        Assert.Equal(IndexFault.Duplicate, finding.Fault);
        Assert.Equal(["a", "b"], finding.Key.Concat(finding.Other).Select(value => value.AsString()).Order());
        Assert.Empty(Table().Spec.Indexes);
        Assert.True(_host.Write(1, ScenarioHost.Zonal, "b", "y").IsOk);
        Assert.Equal(OperationState.Done, EndOf(Work(unique)).State);
        Assert.Equal("unique-violation", _host.Write(7, ScenarioHost.Zonal, "b", "x").Error!.Code);
    }

    /// <summary>
    /// The node that fills the index also leads the range, so its calls end immediately. A loop without a pause would never end, and
    /// neither would the simulation. The test has its own thread because a cluster belongs to the thread that created it, and this thread
    /// may never end.
    /// </summary>
    [Fact]
    public Task Index_fails_when_the_entry_of_a_row_is_too_large() =>
        Task.Run(static () => new IndexStoryTests().FillWithTooLargeEntry(), TestContext.Current.CancellationToken);

    // The entry of a unique index also holds the key of its row, so it can be larger than the row.
    private void FillWithTooLargeEntry()
    {
        var worker = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var table = new TableRef("geo", "files");
        ColumnSpec[] columns = [new("id", DatumType.String, Nullable: false), new("code", DatumType.String), new("body", DatumType.String)];
        Ok(_host.Ask(1, store => store.CreateTableAsync(
            "geo", new(table.Table, [.. columns], ["id"], new TableLocality.Regional(ScenarioHost.RegionOf(worker))), s_patient, default)));
        _host.RunFor(2_000);
        var row = new RowWrite(
            WriteKind.Put, ScenarioHost.Key(new('k', 1_000)),
            [new("code", Datum.FromString("a")), new("body", Datum.FromString(new('b', GeoLimits.LargeRowBytesMax - 500)))],
            Precondition.None);
        Ok(Write(row));
        Ok(_host.Ask(1, store => store.TransferLeaderAsync(_host.RangeOf(table).Id.Value, $"{worker}", s_patient, default)));
        Assert.Equal(OperationState.Failed, Add().State);
        Ok(Write(row with { Kind = WriteKind.Delete, Values = [] }));
        Assert.Equal(OperationState.Done, Add().State);
        Assert.Equal("row-too-large", Write(row).Error!.Code);

        GeoResult<WriteResult> Write(RowWrite write) => _host.Ask(1, store => store.WriteRowAsync(table, write, s_patient, default));

        OperationInfo Add() => EndOf(Ok(_host.Ask(1, store => store.WorkOnIndexAsync(
            table, new IndexWork.Add(new("by-code", ["code"], Unique: true) { Storing = ["body"] }), s_patient, default))));
    }

    [Fact]
    public void An_index_operation_can_be_paused_cancelled_and_replaced_by_a_drop()
    {
        Assert.True(_host.Write(1, ScenarioHost.Zonal, "a", "x").IsOk);
        var begun = Work(new IndexWork.Add(s_byValue));
        Steer(begun, OperationCommand.Pause);
        _host.RunFor(10_000);
        Assert.Equal((OperationState.Paused, "index-not-ready"), (Get(begun).State, Scan().Error!.Code));
        Steer(begun, OperationCommand.Resume);
        Assert.Equal(OperationState.Done, EndOf(begun).State);

        var dropping = Work(new IndexWork.Drop("by-v"));
        Assert.Equal(OperationState.Cancelling, Steer(dropping, OperationCommand.Cancel).State);
        Assert.Equal(OperationState.Cancelled, EndOf(dropping).State);
        Assert.Single(Scan("x").Value!.Rows);
        Assert.Equal(OperationState.Done, EndOf(Work(new IndexWork.Drop("by-v"))).State);

        begun = Work(new IndexWork.Add(s_byValue));
        Assert.Equal(begun.Id, Work(new IndexWork.Drop("by-v")).Id);
        Assert.Equal(OperationState.Cancelled, EndOf(begun).State);
        Assert.Empty(Table().Spec.Indexes);
    }

    [Fact]
    public void An_index_cannot_be_scanned_at_a_time_before_it_existed()
    {
        Assert.True(_host.Write(1, ScenarioHost.Zonal, "a", "x").IsOk);
        _host.RunFor(2_000);
        var before = _host.Read(1, ScenarioHost.Zonal, "a").Meta.ReadTimestamp!.Value;
        Assert.Equal(OperationState.Done, EndOf(Work(new IndexWork.Add(s_byValue))).State);
        _host.RunFor(1_000);
        Assert.Equal("index-too-young", Scan("x", new ReadBound.At(before)).Error!.Code);
        Assert.Single(Scan("x", new ReadBound.Bounded(60_000)).Value!.Rows);
        Assert.Single(Scan("x").Value!.Rows);
    }

    [Fact]
    public void Rows_get_index_entries_when_a_node_has_an_old_schema()
    {
        var leader = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var outdated = _host.Nodes.First(node => node != leader && node != _host.LeaseholderOf(ScenarioHost.Zonal));
        Assert.True(_host.Write(outdated.Value, ScenarioHost.Zonal, "a", "x").IsOk);
        CutOff(outdated, leader);
        var add = new IndexWork.Add(s_byValue);
        var begun = Ok(_host.Ask(leader.Value, store => store.WorkOnIndexAsync(ScenarioHost.Zonal, add, s_patient, default)));
        _host.RunUntil(() => Ok(_host.Ask(
            leader.Value, store => store.GetOperationAsync(begun.Id, s_patient, default))).Ended is not null, 60_000, "no end");
        var late = _host.Write(outdated.Value, ScenarioHost.Zonal, "b", "x", new(TimeSpan.FromSeconds(3)));
        Assert.Equal("schema-changed", late.Error?.Code);
        _host.Cluster.Network.HealAll();
        Assert.True(_host.Write(outdated.Value, ScenarioHost.Zonal, "b", "x", s_patient).IsOk);
        Assert.Equal(0, EndOf(Work(new IndexWork.Verify("by-v"))).Faults);
        Assert.Equal(2, Scan("x").Value!.Rows.Length);
    }

    /// <summary>
    /// One node does not learn of a new region, because the leader of the system range cannot reach it. Therefore it does not check that
    /// region for a key. It still reaches the ranges of the table, and they reject its request.
    /// </summary>
    [Fact]
    [ShowsPlantedBug("schema.lets-old-in", "the key is in two regions")]
    public void A_key_stays_unique_when_a_node_misses_a_new_region()
    {
        var leader = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var home = ScenarioHost.RegionOf(leader) == "us-west1" ? "us-east1" : "us-west1";
        var added = home == "us-west1" ? "europe-west1" : "us-west1";
        var table = new TableRef("solo", "t");
        Ok(_host.Ask(1, store => store.CreateDatabaseAsync(new("solo", home, [home]), s_patient, default)));
        _host.CreateTable(table, SurvivalGoal.Zone, new TableLocality.RegionalByRow("region"));
        _host.RunFor(2_000);
        var outdated = ScenarioHost.NodesOf(home).First(node => node != _host.LeaseholderOf(table));
        Assert.True(_host.Write(outdated.Value, table, "first", "outdated").IsOk);

        CutOff(outdated, leader);
        Ok(_host.Ask(leader.Value, store => store.ChangeDatabaseAsync("solo", new DatabaseChange.AddRegion(added), s_patient, default)));
        var near = ScenarioHost.NodesOf(added)[0].Value;
        _host.RunUntil(() => _host.Write(near, table, "probe", "x").IsOk && RegionOf("probe") == added, 60_000, "the region takes no rows");
        Assert.True(Insert(near, "k").IsOk);
        var second = Insert(outdated.Value, "k");
        Assert.False(second.IsOk, "the key is in two regions");
        _host.Cluster.Network.HealAll();
        _host.RunFor(3_000);
        Assert.Equal("row-exists", Insert(outdated.Value, "k").Error!.Code);
        Assert.Equal(added, RegionOf("k"));

        GeoResult<WriteResult> Insert(int node, string key) => _host.Ask(node, store => store.WriteRowAsync(
            table, ScenarioHost.Put(key, "v") with { Kind = WriteKind.Insert }, new(TimeSpan.FromSeconds(5)), default));

        string RegionOf(string key) => _host.Read(leader.Value, table, key).Value!.Row["region"].AsString();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_request_is_executed_once_when_the_region_of_its_client_changed(bool isAdded)
    {
        const string Home = "us-east1";
        const string Other = "us-west1";
        var table = new TableRef("solo", "t");
        Ok(_host.Ask(1, store => store.CreateDatabaseAsync(new("solo", Home, isAdded ? [Home] : [Home, Other]), s_patient, default)));
        ColumnSpec[] columns = [new("k", DatumType.String, Nullable: false), new("v", DatumType.Int64)];
        Ok(_host.Ask(1, store => store.CreateTableAsync(
            "solo", new("t", [.. columns], ["k"], new TableLocality.RegionalByRow("region")), s_patient, default)));
        _host.RunFor(2_000);
        var put = new RowWrite(WriteKind.Put, ScenarioHost.Key("k"), [new("v", Datum.FromInt64(1))], Precondition.None);
        Ok(_host.Ask(1, store => store.WriteRowAsync(table, put, s_patient, default)));
        AddOnce();
        var change = isAdded ? (DatabaseChange)new DatabaseChange.AddRegion(Other) : new DatabaseChange.DropRegion(Other);
        var changing = Ok(_host.Ask(1, store => store.ChangeDatabaseAsync("solo", change, s_patient, default)));
        Assert.Equal(OperationState.Done, EndOf(changing).State);
        _host.RunFor(3_000);
        AddOnce();
        Assert.Equal(2, _host.Read(1, table, "k").Value!.Row["v"].AsInt64());

        void AddOnce() => Ok(_host.Ask(ScenarioHost.NodesOf(Other)[0].Value, store => store.WriteRowAsync(
            table, put with { Kind = WriteKind.Increment }, s_patient with { IdempotencyKey = "once", Region = Other }, default)));
    }

    [Fact]
    public void A_repeated_write_returns_its_result_after_its_index_was_dropped()
    {
        // The row and its index entry are in different ranges, so the request record does not name a single row.
        Assert.Equal(OperationState.Done, EndOf(Work(new IndexWork.Add(s_byValue))).State);
        foreach (var at in new[] { "zz", "a" })
        {
            var range = _host.RangeOf(ScenarioHost.Zonal).Id.Value;
            Ok(_host.Ask(1, store => store.SplitRangeAsync(range, ScenarioHost.Key(at), s_patient, default)));
        }

        var options = s_patient with { IdempotencyKey = "once" };
        var made = Ok(_host.Write(1, ScenarioHost.Zonal, "k", "v", options));
        Assert.Equal(OperationState.Done, EndOf(Work(new IndexWork.Drop("by-v"))).State);
        var again = Ok(_host.Write(2, ScenarioHost.Zonal, "k", "v", options));
        Assert.Equal((made.Version, made.Created), (again.Version, again.Created));
        Assert.Equal("v", again.Row!["v"].AsString());
    }

    [Fact]
    public void A_fence_concurrent_with_a_split_returns_the_other_half()
    {
        Assert.True(_host.Write(1, ScenarioHost.Zonal, "a", "x").IsOk);
        Assert.True(_host.Write(1, ScenarioHost.Zonal, "b", "x").IsOk);
        var (range, leader) = (_host.RangeOf(ScenarioHost.Zonal), _host.LeaseholderOf(ScenarioHost.Zonal));
        var (split, fenced) = _host.World.RunTask(_host.Cluster.Driver, async () =>
        {
            var splitting = CallAsync(new RangeOperation.Split(null, new(900)));
            var fencing = CallAsync(new RangeOperation.Fence(range.Span, 7));
            return (await splitting, await fencing);
        }, 20_000_000);
        Assert.IsType<RangeOutcome.Described>(split.Outcome);
        Assert.IsType<RangeOutcome.Moved>(fenced.Outcome);

        Task<CallResult> CallAsync(RangeOperation operation) =>
            _host.Cluster.CallAsync(leader, range.Id, operation, TimeSpan.FromSeconds(5));
    }

    private void CutOff(NodeId outdated, NodeId leader)
    {
        _host.Cluster.Network.Cut(WanSide.Nodes(leader), WanSide.Nodes(outdated));
        _host.Cluster.Network.Cut(WanSide.Nodes(outdated), WanSide.Nodes(leader));
        _host.RunFor(6_000);
    }

    private OperationInfo Work(IndexWork work) =>
        Ok(_host.Ask(1, store => store.WorkOnIndexAsync(ScenarioHost.Zonal, work, s_patient, default)));

    private OperationInfo Steer(OperationInfo operation, OperationCommand command) =>
        Ok(_host.Ask(1, store => store.SteerOperationAsync(operation.Id, command, s_patient, default)));

    private OperationInfo Get(OperationInfo operation)
    {
        var node = _host.Nodes.First(node => _host.StoreOf(node) is not null).Value;
        return Ok(_host.Ask(node, store => store.GetOperationAsync(operation.Id, s_patient, default)));
    }

    private OperationInfo EndOf(OperationInfo operation)
    {
        _host.RunUntil(() => Get(operation).Ended is not null, 120_000, "the operation did not end");
        return Get(operation);
    }

    private TableInfo Table() => Ok(_host.Ask(1, store => store.GetTableAsync(ScenarioHost.Zonal, ReadBound.Strong, s_patient, default)));

    private static ScanRequest All(string? value) =>
        new(value is null ? [] : [Datum.FromString(value)], null, null, [], false, 1_000, null) { Index = "by-v" };

    private GeoResult<ScanPage> Scan(string? value = null, ReadBound? bound = null) =>
        _host.Ask(5, store => store.ScanAsync(ScenarioHost.Zonal, All(value), bound ?? ReadBound.Strong, s_patient, default));

    // The entries that the range stores, whatever the catalog says.
    private int EntriesOf(long index)
    {
        var (range, leader) = (_host.RangeOf(ScenarioHost.Zonal), _host.LeaseholderOf(ScenarioHost.Zonal));
        var scan = new RangeOperation.Scan(TableKeys.Span(range.PartitionId, index), null, false, 1_000, GeoLimits.PageBytesMax);
        var answer = _host.World.RunTask(_host.Cluster.Driver, () => _host.Cluster.CallAsync(
            leader, range.Id, new RangeOperation.Versioned(int.MaxValue, scan), TimeSpan.FromSeconds(5)), 20_000_000);
        return Assert.IsType<RangeOutcome.Scanned>(answer.Outcome).Rows.Length;
    }
}
