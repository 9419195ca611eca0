using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>Splits and changes of the catalog take their ids from one counter.</summary>
public sealed class CatalogUnderSplitsTests
{
    [Fact]
    [ShowsPlantedBug(RangeIdPool.BugReservesOne, "deadline-exceeded")]
    public void A_distant_node_creates_a_table_while_ranges_are_split_without_pause()
    {
        var host = new LocalityStory().Host;
        var leader = host.Nodes.First(node => host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var distant = host.Nodes.First(node => ScenarioHost.RegionOf(node) != ScenarioHost.RegionOf(leader)).Value;
        var (splits, isOver) = (0, false);
        host.Begin(() => SplitAsync(ScenarioHost.Zonal));
        host.Begin(() => SplitAsync(ScenarioHost.Regional));
        host.RunUntil(() => splits >= 4, 10_000, "no range was split");

        TableSpec spec = new("new", [new("k", DatumType.String, Nullable: false)], ["k"], new TableLocality.Regional());
        Ok(host.Ask(distant, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(5)), default)));
        isOver = true;

        // The keys descend, so each is in the first range.
        async Task SplitAsync(TableRef table)
        {
            for (var (range, key) = (host.RangeOf(table).Id.Value, 999); !isOver; key--)
            {
                splits += (await host.StoreOf(leader)!.SplitRangeAsync(range, ScenarioHost.Key($"{key}"), Patient, default)).IsOk ? 1 : 0;
            }
        }
    }

    [Fact]
    public void A_distant_node_creates_a_table_while_a_leader_splits_by_itself()
    {
        var host = new ScenarioHost(840_001, syncMicros: 200);
        var (table, region) = (new TableRef("geo", "near"), ScenarioHost.RegionOf(host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId)));
        host.CreateTable(table, SurvivalGoal.Zone, new TableLocality.Regional(region));
        host.RunFor(1_000);
        var (range, leader) = (host.RangeOf(table), host.Cluster.Cluster.Nodes[host.LeaseholderOf(table)]);
        var distant = host.Nodes.Last(node => ScenarioHost.RegionOf(node) != region).Value;
        var isOver = false;
        host.Begin(async () =>
        {
            for (var key = 9_999; !isOver; key--)
            {
                var at = TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString($"{key}"));
                leader.Scheduler!.Post(_ => leader.Node!.Replicas[range.Id].Splits.Request(at), null);
                await Task.Delay(TimeSpan.FromMilliseconds(20), host.Time);
            }
        });
        host.RunFor(1_000);

        TableSpec spec = new("new", [new("k", DatumType.String, Nullable: false)], ["k"], new TableLocality.Regional());
        Ok(host.Ask(distant, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(5)), default)));
        isOver = true;
        Assert.True(leader.Node!.Replicas.Count > 10, "the range was not split");
    }
}
