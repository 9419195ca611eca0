using System.Globalization;
using OrleansGeo.Simulation;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>The seeds of <c>kept.txt</c>.</summary>
public sealed class KeptSeedTests
{
    public static TheoryData<string, ulong> Kept(bool isSlow) =>
    [
        .. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Seeds", "kept.txt"))
            .Where(static line => line.Length > 0 && line[0] != '#')
            .Select(static line => line.Split(' '))
            .Where(words => (words[0] is "fleet" or "swarm") == isSlow)
            .Select(static words => (words[0], ulong.Parse(words[1], CultureInfo.InvariantCulture)))
            .Distinct(),
    ];

    [Theory]
    [MemberData(nameof(Kept), false)]
    public void Seeds_that_once_found_a_bug_stay_good(string scenario, ulong seed) => AssertGood(scenario, seed);

    // A seed of a fleet or of the swarm takes up to ten times as long as one of the others.
    [Theory]
    [Long]
    [MemberData(nameof(Kept), true)]
    public void Slow_seeds_that_once_found_a_bug_stay_good(string scenario, ulong seed) => AssertGood(scenario, seed);

    private static void AssertGood(string scenario, ulong seed)
    {
        var failures = string.Join("\n\n", SeedRunner.Run(Scenario.Find(scenario)!, seed, 1).Failures);
        Assert.True(failures.Length == 0, failures);
    }
}
