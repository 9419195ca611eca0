using OrleansGeo.Simulation;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>Tests the seeded tests: each planted bug is activated alone, and some seed must find it.</summary>
[Long]
public sealed class PlantedBugTests(ITestOutputHelper output)
{
    private const int SeedsMax = 160;

    public static TheoryData<string> Bank() => [.. PlantedBugs.All.Select(bug => bug.Name)];

    [Theory]
    [MemberData(nameof(Bank))]
    public void A_planted_bug_is_caught(string bug)
    {
        var caught = SeedRunner.FirstFailure(PlantedBugs.All.Single(planted => planted.Name == bug), SeedsMax);
        Assert.True(caught is not null, $"{bug} was not found in {SeedsMax} seeds");
        output.WriteLine($"{caught.Replay}: {caught.Failure!.Split('\n')[0]}");
    }
}
