using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// A region with all voters of a table is lost and dropped by force. The table is recovered from replicas in other regions. Nodes that
/// return later change nothing, and writes that may be missing are reported.
/// </summary>
public sealed class LostRegionTests
{
    private const string Geo = "geo";
    private static readonly IReadOnlyList<NodeId> s_home = ScenarioHost.NodesOf(ScenarioHost.Home);
    private readonly ScenarioHost _host = new(
        67, options => options with { LogKeepBytes = 64 << 10, TimeUntilDeadMicros = 20_000_000 }, syncMicros: 200);
    private readonly SimWatch _watch;

    public LostRegionTests()
    {
        _watch = new(_host.Cluster);
        Done(Ask(4, store => store.MoveTableAsync(
            ScenarioHost.Regional, new(Survive: new(SurvivalGoal.Zone)), Patient, CancellationToken.None)));
    }

    [Fact]
    public void A_table_is_writable_again_after_its_region_was_lost_permanently()
    {
        Write(1, "before", 20);
        _host.RunFor(2_000);
        _host.Crash(s_home);
        _host.RunFor(3_000);
        Assert.Equal("quorum-unavailable", _host.Write(4, ScenarioHost.Zonal, "k", "no").Error!.Code);
        var dropped = Done(DropHome());
        Assert.Equal(["geo.regional", "geo.zonal"], dropped.StartedAnew.Select(range => range.Table).Order(StringComparer.Ordinal));
        Assert.All(dropped.StartedAnew, range => Assert.True(range.CompleteUpTo < range.At && range.LeftBehind.IsEmpty));
        Assert.Equal(0, Missing(4, "before", 20));
        Write(4, "after", 5);
        Assert.Equal("us-west1", ScenarioHost.RegionOf(_host.LeaseholderOf(ScenarioHost.Zonal)));
        Assert.Equal(3, _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters.Length);
        Assert.Null(_watch.CompareReplicas());

        // All nodes return, with and without the lost data.
        _host.Restart(s_home);
        _host.RunUntil(() => Reported(dropped) == 3, 30_000, "the returned nodes did not report their data");
        Assert.All(Report(dropped).LeftBehind, left => Assert.Equal((0, true), (left.Writes, left.IsExact)));
        Write(1, "later", 5);
        Assert.Equal(0, Missing(1, "before", 20) + Missing(7, "after", 5) + Missing(4, "later", 5));
        _host.RunFor(25_000);
        Assert.All(s_home, node => Assert.DoesNotContain(new RangeId(Report(dropped).Was), _host.NodeOf(node).ReplicasHere()));
        Assert.Null(_watch.CompareReplicas());
    }

    [Fact]
    [ShowsPlantedBug("renewing.old-lives-on", "needs a voter on n5, n6")]
    public void Writes_of_a_partitioned_region_are_reported_after_the_region_was_dropped()
    {
        Write(1, "before", 20);
        _host.RunFor(2_000);
        var cut = _host.Cluster.Network.Partition(WanSide.Regions(ScenarioHost.Home), CutDirection.Both);
        _host.RunFor(3_000);
        Write(1, "cut off", 7);
        var dropped = Done(DropHome());
        Write(1, "still", 4);
        Write(4, "before", 3);
        Assert.Equal(7, Missing(4, "cut off", 7));

        _host.Cluster.Network.Heal(cut);
        _host.RunUntil(() => Reported(dropped) == 3, 30_000, "the returned nodes did not report their data");
        Assert.All(Report(dropped).LeftBehind, left => Assert.Equal((11, true), (left.Writes, left.IsExact)));
        foreach (var node in new[] { 1, 4, 7 })
        {
            Assert.Equal(7 + 4, Missing(node, "cut off", 7) + Missing(node, "still", 4));
            Assert.Equal(0, Missing(node, "before", 20));
        }

        var left = Ask(9, store => store.ListLeftBehindAsync(dropped.Id, null, 6, Patient, CancellationToken.None));
        var rest = Ask(5, store => store.ListLeftBehindAsync(dropped.Id, left.Next, 100, Patient, CancellationToken.None));
        Assert.Equal((6, 5), (left.Rows.Length, rest.Rows.Length));
        Assert.All(left.Rows, row => Assert.Equal(("geo.zonal", "cut off"), (row.Table, row.Row!["v"].AsString())));
        Assert.Equal("still 3", rest.Rows[^1].Key[0].AsString());
        Assert.Empty(Ask(5, store => store.ListLeftBehindAsync(dropped.Id, rest.Next, 100, Patient, CancellationToken.None)).Rows);

        Write(1, "later", 5);
        Assert.Equal(0, Missing(7, "later", 5));
        Assert.Null(_watch.CompareReplicas());
    }

    [Fact]
    public void Writes_to_both_halves_of_a_range_that_was_split_while_cut_off_are_reported()
    {
        _host.RunFor(2_000);
        var cut = _host.Cluster.Network.Partition(WanSide.Regions(ScenarioHost.Home), CutDirection.Both);
        _host.RunFor(3_000);
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var split = new RangeOperation.Split(
            TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m")), new(9_000));
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Zonal);
        var answer = _host.World.RunTask(_host.Cluster.Driver, () => _host.Cluster.CallAsync(
            leaseholder, range.Id, split, TimeSpan.FromSeconds(2)), 3_000_000);
        Assert.IsType<RangeOutcome.Described>(answer.Outcome);
        Write(1, "after", 7);
        Write(1, "upper", 4);
        var dropped = Done(DropHome());

        _host.Cluster.Network.Heal(cut);
        _host.RunUntil(() => Reported(dropped) == 3, 30_000, "the returned nodes did not report their data");
        Assert.All(Report(dropped).LeftBehind, left => Assert.Equal(7 + 4, left.Writes));
        var rows = Ask(9, store => store.ListLeftBehindAsync(dropped.Id, null, 100, Patient, CancellationToken.None)).Rows;
        Assert.Equal(7 + 4, rows.Length);
    }

    [Fact]
    [ShowsPlantedBug("renewing.takes-first", "Expected: europe-west1 Actual: us-west1")]
    public void A_range_is_recovered_from_the_replica_with_the_most_data()
    {
        Write(1, "early", 5);
        _host.RunFor(1_000);
        var cut = _host.Cluster.Network.Partition(WanSide.Regions("us-west1"), CutDirection.Both);
        Write(1, "late", 5);
        _host.RunFor(500);
        _host.Crash(s_home);
        _host.Cluster.Network.Heal(cut);
        _host.RunFor(4_000);
        var dropped = Done(DropHome());
        Assert.Equal("europe-west1", ScenarioHost.RegionOf(new(int.Parse(Report(dropped).From![1..]))));
        Assert.Equal(0, Missing(4, "early", 5) + Missing(4, "late", 5));
    }

    [Fact]
    public void A_range_without_surviving_replicas_is_recovered_empty_on_request()
    {
        Done(Ask(1, store => store.ChangeDatabaseAsync(
            Geo, new DatabaseChange.Set(Placement: PlacementPolicy.Restricted), Patient, CancellationToken.None)));
        Write(1, "gone", 5);
        _host.Crash(s_home);
        _host.RunFor(3_000);
        var dropped = DropHome();
        _host.RunFor(15_000);
        var stuck = Get(dropped);
        Assert.Equal((OperationState.Running, 2), (stuck.State, stuck.Lost.Length));
        Assert.Contains("recover?empty=true", stuck.Waits!, StringComparison.Ordinal);

        Done(StartAnew(empty: true));
        Assert.Equal(5, Missing(4, "gone", 5));
        Write(4, "new", 5);
        _host.Restart(s_home);
        _host.RunFor(10_000);
        Assert.Equal(5, Missing(1, "gone", 5));
        Assert.Equal(0, Missing(1, "new", 5));
    }

    [Fact]
    public void Ranges_are_recovered_when_an_operator_declares_their_nodes_lost()
    {
        Write(1, "before", 10);
        NodeId[] gone = [new(1), new(2)];
        _host.Crash(gone);
        _host.RunFor(3_000);
        var early = _host.Ask(4, store => store.ChangeDatabaseAsync(Geo, new DatabaseChange.StartAnew(), Patient, CancellationToken.None));
        Assert.Equal("nothing-lost", early.Error!.Code);
        foreach (var node in gone)
        {
            Ask(4, store => store.ChangeNodeAsync($"n{node.Value}", NodeLifecycleAction.Leave, true, Patient, CancellationToken.None));
        }

        Assert.All(Done(StartAnew(empty: false)).StartedAnew, range => Assert.Equal("n3", range.From));
        Assert.Equal(0, Missing(4, "before", 10));
        Write(4, "after", 5);
    }

    [Fact]
    public void A_range_is_recovered_again_when_its_new_node_is_lost()
    {
        Write(1, "before", 10);
        _host.RunFor(2_000);
        _host.Crash(s_home);

        // System data must survive the second loss.
        _host.RunFor(40_000);
        var dropped = DropHome();
        _host.RunUntil(() => Get(dropped).StartedAnew.Length == 2, 10_000, "no range was recovered");
        var first = new NodeId(int.Parse(Report(dropped).From![1..]));
        _host.Crash([first]);
        _host.RunFor(2_000);
        var asked = first.Value == 4 ? 7 : 4;
        Ask(asked, store => store.ChangeNodeAsync($"n{first.Value}", NodeLifecycleAction.Leave, true, Patient, CancellationToken.None));
        _host.RunUntil(
            () => _host.Read(asked, ScenarioHost.Zonal, "before 0").Value is not null, 60_000, "the table was not recovered again");
        Assert.Equal(0, Missing(asked, "before", 10));
        Write(asked, "after", 5);
    }

    [Fact]
    public void Open_transactions_are_decided_and_global_tables_readable_after_a_region_loss()
    {
        var (away, everywhere) = (new TableRef(Geo, "away"), new TableRef(Geo, "everywhere"));
        _host.CreateTable(away, SurvivalGoal.Zone, new TableLocality.Regional("europe-west1"));
        _host.CreateTable(everywhere, SurvivalGoal.Zone, new TableLocality.Global());
        Assert.True(_host.Write(1, everywhere, "k", "v").IsOk);
        var asked = 0;
        foreach (var node in new[] { 1, 2, 3 })
        {
            _host.Begin(async () =>
            {
                while (_host.StoreOf(new(node)) is { } store)
                {
                    var row = $"{asked++}";
                    await store.TransactAsync(
                        Geo,
                        new(TransactionIsolation.Serializable, [], [], [
                            new(ScenarioHost.Zonal.Table, ScenarioHost.Put(row, row)), new(away.Table, ScenarioHost.Put(row, row)),
                            new(everywhere.Table, ScenarioHost.Put(row, row)),
                        ]),
                        new(TimeSpan.FromSeconds(1)), CancellationToken.None);
                }
            });
        }

        _host.RunFor(4_000);
        _host.Crash(s_home);
        _host.RunFor(3_000);
        Done(DropHome());
        Assert.InRange(asked, 20, 1_000);
        foreach (var table in new[] { ScenarioHost.Zonal, away, everywhere })
        {
            for (var row = 0; row < asked; row++)
            {
                var read = _host.Read(4, table, $"{row}");
                Assert.True(read.IsOk || read.Error.Kind == GeoErrorKind.NotFound, $"{row} of {table.Table}: {read.Error}");
                Assert.True(row >= 10 || read.IsOk, $"{row} of {table.Table} was written long before");
            }
        }

        Assert.True(_host.Write(4, everywhere, "k", "w").IsOk);
        _host.RunFor(2_000);
        var (local, ms) = _host.Measure(() => _host.Read(8, everywhere, "k"));
        Assert.Equal("w", local.Value?.Row["v"].AsString());
        Assert.InRange(ms, 0, 20);
    }

    [Fact]
    public void Writes_that_only_a_witness_has_are_reported_after_recovery()
    {
        var pair = new TableRef("pair", "t");
        _host.CreatePair(pair, "us-west1", "europe-west1");
        Assert.True(_host.Write(1, pair, "before", "v").IsOk);
        _host.RunFor(2_000);
        var members = _host.RangeOf(pair).Configuration;
        NodeId[] away = [.. members.Voters.Where(static node => ScenarioHost.RegionOf(node) == "us-west1")];

        // System data survives this, because it has voters on the other nodes.
        NodeId[] gone = [away[1], .. members.Voters.Where(static node => ScenarioHost.RegionOf(node) == ScenarioHost.Home)];
        var cut = _host.Cluster.Network.Partition(WanSide.Nodes(away), CutDirection.Both);
        for (var i = 0; i < 5; i++)
        {
            Assert.True(_host.Write(gone[1].Value, pair, $"last {i}", "v").IsOk);
        }

        _host.Crash(gone);
        _host.Cluster.Network.Heal(cut);
        _host.RunFor(4_000);
        foreach (var node in gone)
        {
            Ask(4, store => store.ChangeNodeAsync($"n{node.Value}", NodeLifecycleAction.Leave, true, Patient, CancellationToken.None));
        }

        var begun = Ask(4, store => store.ChangeDatabaseAsync(
            pair.Database, new DatabaseChange.StartAnew(), Patient, CancellationToken.None));
        _host.RunUntil(() => Get(begun).StartedAnew is [{ LeftBehind.Length: 2 }], 30_000, "not all nodes reported their data");
        var range = Get(begun).StartedAnew[0];
        Assert.Equal($"n{away[0].Value}", range.From);
        Assert.Equal(
            [($"n{away[0].Value}", 0, true), ($"n{members.Witnesses[0].Value}", 5, true)],
            range.LeftBehind.Select(static left => (left.Node, left.Writes, left.IsExact)).OrderBy(static left => left.Writes));
        var rows = Ask(4, store => store.ListLeftBehindAsync(begun.Id, null, 100, Patient, CancellationToken.None)).Rows;
        Assert.Equal(
            Enumerable.Range(0, 5).Select(static i => ($"last {i}", "v")),
            rows.Select(static row => (row.Key[0].AsString(), row.Row!["v"].AsString())));
        Assert.Equal("v", _host.Read(4, pair, "before").Value?.Row["v"].AsString());
    }

    private OperationInfo StartAnew(bool empty) => Ask(
        4, store => store.ChangeDatabaseAsync(Geo, new DatabaseChange.StartAnew(empty), Patient, CancellationToken.None));

    private static RequestOptions Patient => new(TimeSpan.FromSeconds(30));

    private T Ask<T>(int node, Func<IGeoStore, Task<GeoResult<T>>> ask)
        where T : class
    {
        var result = _host.Ask(node, ask);
        Assert.True(result.IsOk, $"{result.Error}");
        return result.Value;
    }

    private OperationInfo DropHome()
    {
        Ask(4, store => store.ChangeDatabaseAsync(
            Geo, new DatabaseChange.Set(PrimaryRegion: "us-west1"), Patient, CancellationToken.None));
        return Ask(4, store => store.ChangeDatabaseAsync(
            Geo, new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true), Patient, CancellationToken.None));
    }

    private OperationInfo Get(OperationInfo operation) =>
        Ask(4, store => store.GetOperationAsync(operation.Id, Patient, CancellationToken.None));

    private OperationInfo Done(OperationInfo operation)
    {
        for (var i = 0; i < 60 && Get(operation).Ended is null; i++)
        {
            _host.RunFor(1_000);
        }

        var end = Get(operation);
        Assert.True(end.Ended is not null, $"it did not end: {end.Waits}; {string.Join("; ", end.StartedAnew)}");
        return end;
    }

    private RenewedRange Report(OperationInfo operation) => Get(operation).StartedAnew.Single(range => range.Table == "geo.zonal");

    private int Reported(OperationInfo operation) => Report(operation).LeftBehind.Length;

    private void Write(int node, string name, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var written = _host.Write(node, ScenarioHost.Zonal, $"{name} {i}", name);
            Assert.True(written.IsOk, $"{written.Error}");
        }
    }

    private int Missing(int node, string name, int count) =>
        Enumerable.Range(0, count).Count(i => _host.Read(node, ScenarioHost.Zonal, $"{name} {i}").Value is null);
}
