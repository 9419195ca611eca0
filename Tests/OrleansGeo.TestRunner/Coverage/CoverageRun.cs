using System.Text.Json;

namespace OrleansGeo.TestRunner;

/// <summary><c>./geo check --record</c>: runs the tests with probes, and writes the <see cref="CoverageMap"/>.</summary>
internal static class CoverageRun
{
    // Each of their tests runs many seeds, or repeats another test with a planted bug.
    private static readonly string[] s_leftOut = ["*.Seeds.SeedTests.Seeds_break_no_promise", "*.Seeds.Kept*", "*.Seeds.Planted*"];

    private static readonly string s_folder = Path.Combine(Checkout.Root, "artifacts", "coverage");

    public static async Task<ExitCode> RunAsync(CancellationToken stop)
    {
        if (Directory.Exists(s_folder))
        {
            Directory.Delete(s_folder, recursive: true);
        }

        var projects = CheckPlan.Projects.ToList();
        var weaver = new ProbeWeaver();
        var woven = new Dictionary<string, string>();
        projects.ForEach(project => CopyWithProbes(project, weaver, woven));

        var endedEarly = false;
        var twoAtOnce = new ParallelOptions { MaxDegreeOfParallelism = 2 };
        await Parallel.ForEachAsync(Enumerable.Reverse(projects), twoAtOnce, async (project, _) =>
        {
            if (!stop.IsCancellationRequested && !await RecordAsync(project, stop))
            {
                endedEarly = true;
            }
        });
        if (endedEarly || stop.IsCancellationRequested)
        {
            return ExitCode.Failed;
        }

        var map = CoverageMap.Of([.. projects.SelectMany(ReadReport)], weaver.Files);
        map.Save();
        Directory.Delete(s_folder, recursive: true);
        Console.WriteLine($"{CoverageMap.FileName}: {map.Groups.Count} groups of tests cover {map.Files.Count} files");
        return ExitCode.Passed;
    }

    private static string FolderOf(string project) => Path.Combine(s_folder, project, Checkout.OutputFolders);

    private static string ReportOf(string project) => Path.Combine(s_folder, $"{project}.jsonl");

    // An assembly is woven once, so that its probes have the same numbers in all projects.
    private static void CopyWithProbes(string project, ProbeWeaver weaver, Dictionary<string, string> woven)
    {
        var output = Path.GetDirectoryName(Checkout.AssemblyOf(project))!;
        foreach (var file in Directory.EnumerateFiles(output, "*", SearchOption.AllDirectories))
        {
            var name = Path.GetRelativePath(output, file);
            var copy = Path.Combine(FolderOf(project), name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            var hasSources = name.EndsWith(".dll", StringComparison.Ordinal) && File.Exists(Path.ChangeExtension(file, "pdb"));
            if (hasSources && name != ProbeWeaver.ProbesAssembly && woven.TryAdd(name, copy))
            {
                weaver.Weave(file, copy);
            }
            else if (!name.EndsWith(".pdb", StringComparison.Ordinal))
            {
                File.Copy(woven.GetValueOrDefault(name, file), copy);
            }
        }
    }

    // Returns false after a crash. A failed test still shows what it covers; one that starts a program with probes always fails.
    private static async Task<bool> RecordAsync(string project, CancellationToken stop)
    {
        var results = new ProjectResults(Console.WriteLine);
        var assembly = Path.Combine(FolderOf(project), $"{project}.dll");
        var filters = s_leftOut.SelectMany(static name => new[] { "-method-", name });
        var command = new TestCommand(assembly, [.. filters, "-parallelMode", "none"])
        {
            Environment = ImmutableDictionary<string, string>.Empty.Add("GEO_COVERAGE_REPORT", ReportOf(project)),
        };
        var code = await TestProcess.RunAsync(command, results, stop);
        var failedTests = results.Failures.Count;
        results.End(project, code, needsTests: true);
        Console.WriteLine($"{project}: {Summary.Counts([results])}");
        return results.Failures.Count == failedTests;
    }

    private static IEnumerable<GroupCoverage> ReadReport(string project) => File.ReadLines(ReportOf(project))
        .Select(static line => JsonSerializer.Deserialize<GroupCoverage>(line)!)
        .AggregateBy(static test => test.Group, static name => new GroupCoverage(name, 0, []), static (all, test) =>
        {
            all.Probes.UnionWith(test.Probes);
            return all with { Seconds = all.Seconds + test.Seconds };
        })
        .Select(static pair => pair.Value);
}
