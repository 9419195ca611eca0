using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Databases and tables are changed while clients use them and nodes crash. No guarantee may break, and the data must move.
/// </summary>
public sealed class OperationStoryTests
{
    private const string Geo = "geo";
    private readonly ScenarioHost _host = new(61, options => options with { LogKeepBytes = 4 << 10 }, syncMicros: 200);
    private readonly SimWatch _watch;

    public OperationStoryTests() => _watch = new(_host.Cluster);

    [Fact]
    public void Tables_follow_the_primary_region_although_the_node_that_moves_them_crashes()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        load.AwaitProgress(3_000);
        var begun = Change(new DatabaseChange.Set(PrimaryRegion: "us-west1"));
        Assert.Equal((2, OperationState.Running), (begun.Ranges, begun.State));
        var worker = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        _host.Crash([worker]);
        var other = _host.Nodes.First(node => node != worker).Value;
        _host.RunUntil(
            () => HomeOf(ScenarioHost.Zonal) == "us-west1", 30_000, "the table did not move");
        _host.Restart([worker]);
        Assert.Equal(OperationState.Done, EndOf(begun, other).State);
        Assert.Null(_host.FirstMisplaced());
        Finish(load);
    }

    [Fact]
    [ShowsPlantedBug("operations.ends-early", "Collection: [n1, n2, n3, n4, n7]")]
    public void A_region_is_dropped_and_added_again_under_load()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal);
        load.AwaitProgress(2_000);
        Assert.Equal("too-few-regions", Refused(new DatabaseChange.DropRegion("europe-west1")));
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Regional, new(Survive: new(SurvivalGoal.Zone)))).State);
        Assert.Equal(OperationState.Done, EndOf(Change(new DatabaseChange.DropRegion("europe-west1"))).State);
        Assert.DoesNotContain(
            _host.RangeOf(ScenarioHost.Zonal).Configuration.Members(), node => ScenarioHost.RegionOf(node) == "europe-west1");
        Assert.Equal(OperationState.Done, EndOf(Change(new DatabaseChange.AddRegion("europe-west1"))).State);
        Assert.Contains(_host.RangeOf(ScenarioHost.Zonal).Configuration.NonVoters, node => ScenarioHost.RegionOf(node) == "europe-west1");
        Finish(load);
    }

    [Fact]
    [ShowsPlantedBug("operations.never-pauses", "Expected: europe-west1 Actual: us-west1")]
    public void An_empty_table_moves_within_a_second_and_a_paused_move_stops()
    {
        var (begun, ms) = _host.Measure(() =>
        {
            var moving = Move(ScenarioHost.Zonal, new(new TableLocality.Regional("europe-west1")));
            _host.RunUntil(() => HomeOf(ScenarioHost.Zonal) == "europe-west1", 10_000, "the table did not move");
            return moving;
        });
        Assert.InRange(ms, 0, 1_000);
        Assert.Equal(OperationState.Done, EndOf(begun).State);

        begun = Move(ScenarioHost.Zonal, new(new TableLocality.Regional("us-west1")));
        Assert.Equal(OperationState.Paused, Steer(begun, OperationCommand.Pause).State);
        _host.RunFor(5_000);
        var at = _host.RangeOf(ScenarioHost.Zonal);
        _host.RunFor(10_000);
        Assert.Equal(at.Generation, _host.RangeOf(ScenarioHost.Zonal).Generation);
        Assert.Equal("europe-west1", HomeOf(ScenarioHost.Zonal));
        Steer(begun, OperationCommand.Resume);
        Assert.Equal(OperationState.Done, EndOf(begun).State);
        Assert.Equal("us-west1", HomeOf(ScenarioHost.Zonal));
    }

    [Fact]
    [ShowsPlantedBug("operations.moves-alone", "both or neither began")]
    public void A_region_cannot_be_dropped_while_a_table_moves_there()
    {
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Regional, new(Survive: new(SurvivalGoal.Zone)))).State);
        for (var headStartMs = 0; headStartMs <= 100; headStartMs += 20)
        {
            var west = new TableLocality.Regional("us-west1");
            var (drop, move) = _host.Ask(1, async store =>
            {
                var dropping = store.ChangeDatabaseAsync(Geo, new DatabaseChange.DropRegion("us-west1"), Patient, CancellationToken.None);
                await Task.Delay(TimeSpan.FromMilliseconds(headStartMs), _host.Time);
                var moving = _host.StoreOf(new(4))!.MoveTableAsync(ScenarioHost.Zonal, new(west), Patient, CancellationToken.None);
                return (await dropping, await moving);
            });
            Assert.True(drop.IsOk != move.IsOk, $"both or neither began after {headStartMs} ms: {drop.Error}, {move.Error}");
            Change(new DatabaseChange.AddRegion("us-west1"));
            Move(ScenarioHost.Zonal, new(new TableLocality.Regional()));
        }
    }

    [Fact]
    public void A_table_becomes_global_and_regional_again_under_load()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        load.AwaitProgress(3_000);
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Zonal, new(new TableLocality.Global()))).State);
        Assert.True(_host.RangeOf(ScenarioHost.Zonal).IsGlobal);
        load.AwaitProgress(5_000);
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Zonal, new(new TableLocality.Regional("europe-west1")))).State);
        Assert.False(_host.RangeOf(ScenarioHost.Zonal).IsGlobal);
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Regional, new(new TableLocality.Global()))).State);
        Finish(load);
    }

    [Fact]
    public void A_table_becomes_regional_by_row_and_regional_again_under_load()
    {
        for (var i = 0; i < 30; i++)
        {
            Assert.True(_host.Write(1, ScenarioHost.Zonal, $"old{i}", "east").IsOk);
        }

        var load = new ScenarioLoad(_host, ScenarioHost.Zonal);
        load.AwaitProgress(3_000);
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Zonal, new(new TableLocality.RegionalByRow("region")))).State);
        for (var i = 0; i < 30; i++)
        {
            Assert.True(_host.Write(4 + (i % 6), ScenarioHost.Zonal, $"new{i}", "away").IsOk);
        }

        Assert.Equal("us-east1", RegionOf("old7"));
        Assert.Equal("us-west1", RegionOf("new0"));
        Assert.Equal("europe-west1", RegionOf("new3"));
        load.AwaitProgress(5_000);

        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Zonal, new(new TableLocality.Regional("europe-west1")))).State);
        _host.RunUntil(() => HomeOf(ScenarioHost.Zonal) == "europe-west1", 5_000, "the lease did not follow");
        for (var i = 0; i < 30; i++)
        {
            Assert.Equal("east", _host.Read(1, ScenarioHost.Zonal, $"old{i}").Value!.Row["v"].AsString());
            Assert.Equal("away", _host.Read(9, ScenarioHost.Zonal, $"new{i}").Value!.Row["v"].AsString());
        }

        Finish(load);
    }

    [Fact]
    public void A_region_can_be_dropped_only_without_rows_and_added_again()
    {
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Regional, new(Survive: new(SurvivalGoal.Zone)))).State);
        Assert.Equal(OperationState.Done, EndOf(Move(ScenarioHost.Zonal, new(new TableLocality.RegionalByRow("region")))).State);
        Assert.True(_host.Write(4, ScenarioHost.Zonal, "k", "west").IsOk);
        Assert.Equal("region-has-rows", Refused(new DatabaseChange.DropRegion("us-west1")));
        Assert.True(Give("k", "us-east1").IsOk);
        Assert.Equal(OperationState.Done, EndOf(Change(new DatabaseChange.DropRegion("us-west1"))).State);
        Assert.Equal("region-closed", Give("k", "us-west1").Error!.Code);
        Assert.True(_host.Write(4, ScenarioHost.Zonal, "other", "west").IsOk);
        Assert.Equal("us-east1", RegionOf("other"));
        Assert.Equal(OperationState.Done, EndOf(Change(new DatabaseChange.AddRegion("us-west1"))).State);
        Assert.True(Give("k", "us-west1").IsOk);
        Assert.Equal("us-west1", RegionOf("k"));
        Assert.Null(_host.FirstMisplaced());
    }

    [Fact]
    public void Only_ranges_without_quorum_are_recovered_when_a_dead_region_is_dropped()
    {
        Assert.True(_host.Write(1, ScenarioHost.Regional, "k", "kept").IsOk);
        _host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        _host.RunFor(5_000);
        Assert.Equal("region-is-primary", Refused(new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true), 4));
        Change(new DatabaseChange.Set(PrimaryRegion: "us-west1"), 4);
        Assert.Equal("too-few-regions", Refused(new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true), 4));
        Move(ScenarioHost.Regional, new(Survive: new(SurvivalGoal.Zone)), 4);
        var dropped = Change(new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true), 4);
        Assert.Equal("geo.zonal", Assert.Single(EndOf(dropped, 4).StartedAnew).Table);
        Assert.Equal("kept", _host.Read(4, ScenarioHost.Regional, "k").Value!.Row["v"].AsString());

        _host.Restart(ScenarioHost.NodesOf(ScenarioHost.Home));
        _host.RunFor(5_000);
        Assert.Equal("us-west1", HomeOf(ScenarioHost.Zonal));
        Assert.Null(_watch.CompareReplicas());
    }

    private static RequestOptions Patient => new(TimeSpan.FromSeconds(30));

    private string RegionOf(string key) => _host.Read(1, ScenarioHost.Zonal, key).Value!.Row["region"].AsString();

    private GeoResult<WriteResult> Give(string key, string region)
    {
        var write = new RowWrite(WriteKind.Merge, ScenarioHost.Key(key), [new("region", Datum.FromString(region))], Precondition.None);
        return _host.Ask(1, store => store.WriteRowAsync(ScenarioHost.Zonal, write, RequestOptions.Default, CancellationToken.None));
    }

    private string? HomeOf(TableRef table) =>
        _host.LeaseholderOf(table) is { IsSome: true } leader ? ScenarioHost.RegionOf(leader) : null;

    private OperationInfo Change(DatabaseChange change, int node = 1) =>
        Ok(_host.Ask(node, store => store.ChangeDatabaseAsync(Geo, change, Patient, CancellationToken.None)));

    private string? Refused(DatabaseChange change, int node = 1) =>
        _host.Ask(node, store => store.ChangeDatabaseAsync(Geo, change, Patient, CancellationToken.None)).Error?.Code;

    private OperationInfo Move(TableRef table, TableMove move, int node = 1) =>
        Ok(_host.Ask(node, store => store.MoveTableAsync(table, move, Patient, CancellationToken.None)));

    private OperationInfo Steer(OperationInfo operation, OperationCommand command) =>
        Ok(_host.Ask(1, store => store.SteerOperationAsync(operation.Id, command, Patient, CancellationToken.None)));

    private OperationInfo Get(OperationInfo operation, int node) =>
        Ok(_host.Ask(node, store => store.GetOperationAsync(operation.Id, Patient, CancellationToken.None)));

    private OperationInfo EndOf(OperationInfo operation, int node = 1)
    {
        _host.RunUntil(() => Get(operation, node).Ended is not null, 120_000, "the operation did not end");
        return Get(operation, node);
    }

    private void Finish(ScenarioLoad load)
    {
        load.AwaitProgress(3_000);
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());
        _host.RunFor(2_000);
        Assert.Null(_watch.CompareReplicas());
    }
}
