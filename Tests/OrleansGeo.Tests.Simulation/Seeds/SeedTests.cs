using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using OrleansGeo.Simulation;
using Xunit;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>
/// Whole clusters with random faults. No answer to a client may be false, and the cluster must work again afterwards.
/// <see cref="Scenario"/> describes what the seeds of a scenario do and what they test.
/// </summary>
public sealed partial class SeedTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("rows", 1, 150)]
    [InlineData("transactions", 1, 220)]
    [InlineData("transactions", 301, 120)]
    [InlineData("global", 1, 80)]
    [InlineData("global-transactions", 1, 24)]
    [InlineData("global-transactions", 301, 24)]
    [InlineData("by-row", 1, 100)]
    [InlineData("by-row-transactions", 1, 24)]
    [InlineData("by-row-transactions", 301, 16)]
    [InlineData("witness", 1, 80)]
    [InlineData("witness-transactions", 1, 24)]
    [InlineData("overtaken", 1, 24)]
    [InlineData("super-regions", 1, 120)]
    [InlineData("indexes", 1, 24)]
    [InlineData("changing-indexes", 1, 24)]
    [InlineData("changing-columns", 1, 6)]
    [InlineData("repeated-requests", 1, 12)]
    [InlineData("busy-tables", 1, 8)]
    [InlineData("operations", 1, 12)]
    [InlineData("lost-regions", 1, 12)]
    [InlineData("fleet", 1, 6)]
    [InlineData("sleeps", 1, 24)]
    [InlineData("catch-up", 1, 10)]
    [InlineData("failing-replicas", 1, 24)]
    [InlineData("carried-requests", 1, 40)]
    [InlineData("merges", 1, 64)]
    [InlineData("changes", 1, 32)]
    [InlineData("lost-merges", 1, 6)]
    [InlineData("rows", 1_000_001, 60)]
    [InlineData("transactions", 1_000_001, 40)]
    [InlineData("global", 1_000_001, 24)]
    public void Seeds_break_no_promise(string scenario, int from, int seeds)
    {
        var report = SeedRunner.Run(Scenario.Find(scenario)!, (ulong)from, seeds);
        output.WriteLine(report.ToString());
        AssertGood(report.Failures);
        Assert.Empty(report.NeverHappened);
    }

    [Fact]
    public void Seeds_that_once_found_a_bug_stay_good()
    {
        var seeds = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Seeds", "kept.txt"))
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split(' '))
            .Select(words => (Scenario: Scenario.Find(words[0])!, Seed: ulong.Parse(words[1], CultureInfo.InvariantCulture)));
        AssertGood(seeds.SelectMany(seed => SeedRunner.Run(seed.Scenario, seed.Seed, 1).Failures));
    }

    [Fact]
    public void A_seed_goes_alike_in_two_processes() => Assert.Equal(DigestInAnotherProcess(5), DigestInAnotherProcess(5));

    [Fact]
    public void Different_seeds_go_differently() => Assert.NotEqual(DigestInAnotherProcess(5), DigestInAnotherProcess(6));

    private static void AssertGood(IEnumerable<SimResult> failures)
    {
        var text = string.Join("\n\n", failures);
        Assert.True(text.Length == 0, text);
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
