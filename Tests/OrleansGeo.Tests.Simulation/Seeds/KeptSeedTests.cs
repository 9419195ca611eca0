using System.Globalization;
using OrleansGeo.Simulation;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>The seeds of <c>kept.txt</c>. The default tier runs one seed of each scenario instead.</summary>
[Long]
public sealed class KeptSeedTests
{
    public static TheoryData<string, ulong> Kept() =>
    [
        .. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Seeds", "kept.txt"))
            .Where(static line => line.Length > 0 && line[0] != '#')
            .Select(static line => line.Split(' '))
            .Select(static words => (words[0], ulong.Parse(words[1], CultureInfo.InvariantCulture)))
            .Distinct(),
    ];

    [Theory]
    [MemberData(nameof(Kept))]
    public void Seeds_that_once_found_a_bug_stay_good(string scenario, ulong seed)
    {
        var failures = string.Join("\n\n", SeedRunner.Run(Scenario.Find(scenario)!, seed, 1).Failures);
        Assert.True(failures.Length == 0, failures);
    }
}
