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
}
