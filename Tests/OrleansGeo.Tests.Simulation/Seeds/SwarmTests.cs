using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Swarm;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>What the swarm draws and reports. <see cref="SeedTests"/> runs its seeds.</summary>
public sealed class SwarmTests
{
    [Fact]
    public void Every_feature_is_drawn_by_some_seed()
    {
        var classes = typeof(SwarmFeature).Assembly.GetTypes()
            .Where(static type => type.IsSubclassOf(typeof(SwarmFeature)) && !type.IsAbstract).Select(static type => type.Name);
        var first = SwarmFeatures.Create().Max(static feature => feature.FirstSeed);
        var drawn = Enumerable.Range(1, 200).SelectMany(seed => SwarmFeatures.Draw(first + (ulong)seed).Features.AsEnumerable());
        Assert.Empty(classes.Except(drawn.Select(static feature => feature.Name)));
    }

    [Fact]
    public void A_failing_seed_prints_its_features_and_its_replay()
    {
        var (world, options) = (new SimWorld(7), SwarmFeatures.Draw(7));
        var report = new SimResult(Scenario.Swarm, null, "a violation", world, new SimRun(world, options)).ToString();
        Assert.All(options.Features, feature => Assert.Contains(feature.Name, report, StringComparison.Ordinal));
        Assert.EndsWith("./geo sim swarm --seeds 1 --from 7", report, StringComparison.Ordinal);
    }
}
