using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using OrleansGeo.Simulation;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>
/// Whole clusters with random faults. No answer to a client may be false, and the cluster must work again afterwards.
/// <see cref="Scenario"/> describes what the seeds of a scenario do and what they test.
/// </summary>
[Collection(NameOrder.First)]
public sealed partial class SeedTests(ITestOutputHelper output)
{
    /// <summary>Each scenario with its first seed, and the number of seeds in which all its events happen.</summary>
    private static readonly (string Scenario, int From, int Seeds)[] s_series =
    [
        ("rows", 1, 150),
        ("transactions", 1, 220),
        ("transactions", 301, 120),
        ("global", 1, 80),
        ("global-transactions", 1, 24),
        ("global-transactions", 301, 24),
        ("by-row", 1, 100),
        ("by-row-transactions", 1, 24),
        ("by-row-transactions", 301, 16),
        ("witness", 1, 80),
        ("witness-transactions", 1, 24),
        ("overtaken", 1, 24),
        ("super-regions", 1, 120),
        ("indexes", 1, 24),
        ("changing-indexes", 1, 24),
        ("changing-columns", 1, 6),
        ("repeated-requests", 1, 12),
        ("busy-tables", 1, 8),
        ("operations", 1, 12),
        ("lost-regions", 1, 12),
        ("fleet", 1, 6),
        ("sleeps", 1, 24),
        ("catch-up", 1, 10),
        ("failing-replicas", 1, 24),
        ("carried-requests", 1, 40),
        ("merges", 1, 64),
        ("changes", 1, 32),
        ("lost-merges", 1, 6),
        ("swarm", 1, 120),
        ("hot-rows", 1, 40),
        ("loads", 1, 24),
        ("upserts", 1, 40),
        ("calls", 1, 40),
        ("tenants", 1, 40),
        ("erasure", 1, 10),
    ];

    public static TheoryData<string, int, int> Series => [.. s_series];

    /// <summary>The scenarios of the default tier: one with short seeds for each part of the engine.</summary>
    public static TheoryData<string> Quick =>
    [
        "rows", "transactions", "global-transactions", "by-row-transactions", "witness-transactions", "overtaken", "super-regions",
        "changing-indexes", "repeated-requests", "lost-regions", "swarm",
    ];

    [Theory]
    [Long]
    [MemberData(nameof(Series))]
    public void Seeds_break_no_promise(string scenario, int from, int seeds) => Assert.Empty(Run(scenario, from, seeds).NeverHappened);

    [Theory]
    [MemberData(nameof(Quick))]
    public void First_seed_of_a_scenario_breaks_no_promise(string scenario) => Run(scenario, 1, 1);

    [Fact]
    [Long]
    public void A_seed_goes_alike_in_two_processes() => Assert.Equal(DigestInAnotherProcess(5), DigestInAnotherProcess(5));

    [Fact]
    [Long]
    public void Different_seeds_go_differently() => Assert.NotEqual(DigestInAnotherProcess(5), DigestInAnotherProcess(6));

    private SeedReport Run(string scenario, int from, int seeds)
    {
        var (first, count) = ((ulong)from + TestSeeds.First - 1, seeds * TestSeeds.Factor);
        var report = SeedRunner.Run(Scenario.Find(scenario)!, first, count, take: static _ => TimeLimitAttribute.Renew());
        output.WriteLine(report.ToString());
        var failures = string.Join("\n\n", report.Failures);
        Assert.True(failures.Length == 0, failures);
        return report;
    }

    private static string DigestInAnotherProcess(int seed)
    {
        var start = new ProcessStartInfo("dotnet") { RedirectStandardOutput = true, UseShellExecute = false };
        start.ArgumentList.Add(typeof(SimRun).Assembly.Location);
        foreach (var argument in (string[])["--seeds", "1", "--from", seed.ToString(CultureInfo.InvariantCulture), "--show"])
        {
            start.ArgumentList.Add(argument);
        }

        using var process = Process.Start(start)!;
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return Digest().Match(text).Value;
    }

    [GeneratedRegex("digest [0-9a-f]{16}", RegexOptions.CultureInvariant, 1000)]
    private static partial Regex Digest();
}
