using OrleansGeo.Consensus;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests which differences from the plan make an operation wait for its ranges.</summary>
public sealed class PlacementCheckTests
{
    [Fact]
    public void A_replica_that_moves_for_balance_counts_as_placed()
    {
        var host = new ScenarioHost(72);
        var view = host.NodeOf(new(1)).System;
        var range = host.RangeOf(ScenarioHost.Zonal);
        var voters = range.Configuration.Voters;
        var (west, other) = (range.Configuration.NonVoters[0], range.Configuration.NonVoters[1]);
        var next = ScenarioHost.NodesOf(ScenarioHost.RegionOf(west)).First(node => node != west);
        var check = new PlacementCheck(view, PlacementNodes.Of(view, host.NodeOf(new(1)).StatusOf));
        string? Difference(Configuration members) => check.Difference(range with { Configuration = members });

        Assert.Null(Difference(Configuration.Of(voters, [west, next, other])));
        Assert.Contains("needs a non-voter on", Difference(Configuration.Of(voters, [west])), StringComparison.Ordinal);
        Assert.Contains("needs a voter on", Difference(Configuration.Of(voters[..2], [west, other])), StringComparison.Ordinal);

        var regional = host.RangeOf(ScenarioHost.Regional);
        var before = regional.Configuration.Voters;
        var from = before.First(node => ScenarioHost.RegionOf(node) == "europe-west1");
        var to = ScenarioHost.NodesOf("europe-west1").First(node => !before.Contains(node));
        Configuration exchange = new([.. before.Remove(from).Add(to).Order()], before, [], []);
        Assert.Null(check.Difference(regional with { Configuration = exchange }));
        exchange = exchange with { Voters = before.Remove(from) };
        Assert.Contains("needs a voter on", check.Difference(regional with { Configuration = exchange }), StringComparison.Ordinal);
    }
}
