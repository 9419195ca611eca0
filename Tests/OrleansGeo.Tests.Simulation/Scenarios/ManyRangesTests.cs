using OrleansGeo.Simulation;
using OrleansGeo.Simulation.ManyRanges;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A small size of the scenario <c>many-ranges</c>.</summary>
public sealed class ManyRangesTests(ITestOutputHelper output)
{
    [Theory]
    [Long]
    [InlineData(1)]
    [InlineData(2)]
    public void Leaders_finish_all_moves_and_replace_a_lost_region(ulong seed)
    {
        var world = new SimWorld(seed);
        var run = new ManyRangesRun(world, new(5, 5, 2_000));
        Assert.Null(run.Execute());
        output.WriteLine($"{run.TakeoverMicros / 1_000} ms, {string.Join(", ", world.Counts)}");
        Assert.InRange(run.TakeoverMicros!.Value, 1, ManyRangesRun.TakeoverMicrosMax);
        Assert.InRange(world.Counts[ManyRangesRun.Lost], 300, 500);
    }
}
