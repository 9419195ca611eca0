using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Tests.Unit.Localities;
using OrleansGeo.Tests.Unit.Network;
using static OrleansGeo.Tests.Unit.Localities.GatewaySetup;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>
/// Changes of the location of data through the gateway: their effect on records, concurrent changes, and their operations.
/// </summary>
public sealed class OperationTests
{
    private static readonly DatabaseChange s_west = new DatabaseChange.Set(PrimaryRegion: "west");

    private static GeoResult<OperationInfo> Change(FakeCluster cluster, DatabaseChange change, RequestOptions? options = null) =>
        cluster.Run(store => store.ChangeDatabaseAsync("app", change, options ?? RequestOptions.Default, default));

    private static GeoResult<OperationInfo> Steer(FakeCluster cluster, string operation, OperationCommand command) =>
        cluster.Run(store => store.SteerOperationAsync(operation, command, RequestOptions.Default, default));

    private static GeoResult<OperationInfo> Get(FakeCluster cluster, string operation) =>
        cluster.Run(store => store.GetOperationAsync(operation, RequestOptions.Default, default));

    private static TableInfo Items(FakeCluster cluster) =>
        cluster.Run(store => store.GetTableAsync(Table, ReadBound.Strong, RequestOptions.Default, default)).Value!;

    private static DatabaseSpec App(FakeCluster cluster) =>
        cluster.Run(store => store.GetDatabaseAsync("app", RequestOptions.Default, default)).Value!.Spec;

    // Moves the range to its planned placement, and runs the operations of the system range's leader.
    private static void Arrive(FakeCluster cluster, string home)
    {
        var range = cluster.TableRange();
        var nodes = cluster.System.Nodes.Values.ToLookup(node => node.Region == home, node => node.Id);
        cluster.Truth[range.Id] = range with
        {
            Configuration = new([.. nodes[true]], [], [nodes[false].First(), nodes[false].Last()], []),
            LeasePreferences = [home],
            Generation = range.Generation + 1,
        };
        cluster.PublishRange(range.Id);
        cluster.Run(async store =>
        {
            cluster.Gateway.RunJobs();
            return await store.GetClusterAsync(RequestOptions.Default, default);
        });
    }

    [Fact]
    public void An_operation_ends_when_the_ranges_have_moved()
    {
        var cluster = WithTable();
        var begun = Change(cluster, s_west);
        Assert.True(begun.IsOk, begun.Error?.Detail);
        Assert.Equal((OperationState.Running, 1, 0), (begun.Value.State, begun.Value.Ranges, begun.Value.RangesDone));
        Assert.Equal(("change-database", "primary region: west"), (begun.Value.Kind, begun.Value.What));
        Assert.Equal(("west", "west"), (Items(cluster).HomeRegion, Assert.Single(Items(cluster).Partitions).Region));
        cluster.Gateway.RunJobs();
        Assert.Equal(OperationState.Running, Get(cluster, begun.Value.Id).Value!.State);
        Arrive(cluster, "west");
        var ended = Get(cluster, begun.Value.Id).Value!;
        Assert.Equal((OperationState.Done, 1, 1), (ended.State, ended.Ranges, ended.RangesDone));
        Assert.Equal("operation-ended", Steer(cluster, ended.Id, OperationCommand.Cancel).Error!.Code);
    }

    [Fact]
    public void Dropping_a_region_and_moving_a_table_there_cannot_both_succeed()
    {
        var cluster = WithTable();
        cluster.Script = call => new FakeAnswer(cluster.Answer(call.To, call.Range, call.Operation), DelayMs: 3);
        IGeoStore other = new Gateway(cluster);
        var (drop, move) = cluster.Loop.Run(async () =>
        {
            var first = cluster.Store.ChangeDatabaseAsync("app", new DatabaseChange.DropRegion("west"), RequestOptions.Default, default);
            var second = other.MoveTableAsync(Table, new(new TableLocality.Regional("west")), RequestOptions.Default, default);
            return (await first, await second);
        });
        Assert.NotEqual(drop.IsOk, move.IsOk);
        Assert.Contains((drop.Error ?? move.Error)!.Code, new[] { "region-is-home", "region-not-in-database" });
        Assert.Contains(Items(cluster).HomeRegion, App(cluster).Regions);
    }

    [Fact]
    public void A_cancelled_operation_is_undone_unless_there_was_a_later_change()
    {
        var cluster = WithTable();
        var begun = Change(cluster, s_west).Value!;
        Assert.Equal(OperationState.Paused, Steer(cluster, begun.Id, OperationCommand.Pause).Value!.State);
        Assert.Equal(OperationState.Running, Steer(cluster, begun.Id, OperationCommand.Resume).Value!.State);
        Assert.Equal(OperationState.Cancelling, Steer(cluster, begun.Id, OperationCommand.Cancel).Value!.State);
        Assert.Equal(("east", "east"), (App(cluster).PrimaryRegion, Items(cluster).HomeRegion));
        Assert.Equal("operation-cancelled", Steer(cluster, begun.Id, OperationCommand.Pause).Error!.Code);
        Arrive(cluster, "east");
        Assert.Equal(OperationState.Cancelled, Get(cluster, begun.Id).Value!.State);

        var second = Change(cluster, s_west).Value!;
        Assert.True(Change(cluster, new DatabaseChange.Set(PrimaryRegion: "europe")).IsOk);
        Assert.Equal("changed-since", Steer(cluster, second.Id, OperationCommand.Cancel).Error!.Code);
        Assert.Equal("europe", App(cluster).PrimaryRegion);
    }

    [Fact]
    public void A_table_can_move_to_another_region_and_back()
    {
        var cluster = WithTable();
        var before = Items(cluster);
        var begun = cluster.Run(store => store.MoveTableAsync(
            Table, new(new TableLocality.Regional("europe"), new(SurvivalGoal.Region), ["west"]), RequestOptions.Default, default));
        Assert.True(begun.IsOk, begun.Error?.Detail);
        var moved = Items(cluster);
        Assert.Equal(("europe", SurvivalGoal.Region, 2), (moved.HomeRegion, moved.EffectiveGoal, moved.SchemaVersion));
        Assert.Equal([new(before.Id, "europe")], moved.Partitions);
        Assert.True(Steer(cluster, begun.Value.Id, OperationCommand.Cancel).IsOk);
        Assert.Equal(AnyValue.Describe(before with { SchemaVersion = 3 }), AnyValue.Describe(Items(cluster)));
        Assert.Equal("region-not-in-database", cluster.Run(store => store.MoveTableAsync(
            Table, new(new TableLocality.Regional("mars")), RequestOptions.Default, default)).Error!.Code);
    }

    [Fact]
    public void A_repeated_change_with_its_idempotency_key_is_executed_once()
    {
        var cluster = WithTable();
        var drop = new DatabaseChange.DropRegion("west");
        var first = Change(cluster, drop, WithKey("k"));
        var again = cluster.Loop.Run(() => ((IGeoStore)new Gateway(cluster)).ChangeDatabaseAsync("app", drop, WithKey("k"), default));
        Assert.True(again.IsOk, again.Error?.Detail);
        Assert.Equal(first.Value!.Id, again.Value.Id);
        Assert.Equal(GeoErrorKind.NotFound, Change(cluster, drop).Error!.Kind);
    }

    [Fact]
    public void Down_nodes_block_a_higher_goal_but_not_moving_away()
    {
        var cluster = WithTable();
        cluster.Down.UnionWith([new(4), new(5), new(6)]);
        Assert.True(Change(cluster, new DatabaseChange.Set(PrimaryRegion: "europe")).IsOk);
        Assert.Equal("goal-cannot-be-met", Change(cluster, new DatabaseChange.Set(Survive: SurvivalGoal.Region)).Error!.Code);
        Assert.Equal("region-is-alive", Change(cluster, new DatabaseChange.DropRegion("east", Force: true)).Error!.Code);
        Assert.True(Change(cluster, new DatabaseChange.DropRegion("west", Force: true)).IsOk);
        Assert.Equal(["east", "europe"], App(cluster).Regions);
    }

    [Fact]
    public void An_operation_without_a_quorum_reports_the_lost_range()
    {
        var cluster = WithTable(self: 4);
        cluster.Leaders[SystemKeys.RangeId] = new(4);
        cluster.Down.UnionWith([new(1), new(2), new(3)]);
        var begun = Change(cluster, s_west);
        Assert.True(begun.IsOk, begun.Error?.Detail);
        Assert.True(Change(cluster, new DatabaseChange.DropRegion("east", Force: true)).IsOk);
        cluster.Gateway.RunJobs();
        Assert.All(cluster.Run(store => store.ListOperationsAsync(RequestOptions.Default, default)).Value!.Items, operation =>
        {
            Assert.Equal(OperationState.Running, operation.State);
            var lost = Assert.Single(operation.Lost);
            Assert.Equal(("app.items", "n1,n2,n3"), (lost.Table, string.Join(',', lost.Gone)));
        });
    }

    [Fact]
    public void Ended_operations_are_removed_after_a_day()
    {
        var cluster = WithTable();
        var id = Change(cluster, new DatabaseChange.AddRegion("west")).Value!.Id;
        Arrive(cluster, "east");
        Assert.Equal(OperationState.Done, Get(cluster, id).Value!.State);
        Arrive(cluster, "east");
        Assert.True(Get(cluster, id).IsOk);
        cluster.ClockAheadMs = 86_400_001;
        Arrive(cluster, "east");
        Assert.Equal(GeoErrorKind.NotFound, Get(cluster, id).Error!.Kind);
    }

    [Fact]
    public void The_cluster_survives_only_what_all_its_databases_survive()
    {
        var cluster = WithTable();
        var survival = cluster.Run(store => store.GetSurvivalAsync(RequestOptions.Default, default)).Value!;
        Assert.True(survival.System.AnyRegion);
        var app = Assert.Single(survival.Databases);
        Assert.Equal(("app", true, true, false), (app.Name, app.AnyNode, app.AnyZone, app.AnyRegion));
        Assert.Equal(["europe", "west"], app.Regions);
        Assert.Equal("region east", Assert.Single(survival.Cluster.Shortfalls).Loss);
    }

    [Fact]
    public void An_operation_record_round_trips()
    {
        var at = HlcTimestamp.FromMillis(5);
        foreach (var change in DatabaseChangeRulesTests.Changes.Select(row => row.Data.Item2))
        {
            var record = new OperationRecord("a", "app", null, OperationState.Running, at, null) { Change = change, Undo = change };
            Assert.Equal(record.Encode(), OperationRecord.Decode(record.Encode(), at).Encode());
        }

        var moved = new OperationRecord("a", "app", "t", OperationState.Done, at, at.Next)
        {
            Move = new(new TableLocality.Global(), new(null), ["x"]),
            UndoMove = new(null, new(SurvivalGoal.Zone)),
            Ranges = 7,
        };
        Assert.Equal(moved.Encode(), OperationRecord.Decode(moved.Encode(), at).Encode());
    }
}
