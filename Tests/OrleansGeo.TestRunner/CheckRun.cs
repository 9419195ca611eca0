using System.Text.RegularExpressions;

namespace OrleansGeo.TestRunner;

/// <summary><c>./geo check</c>: runs the architecture tests, and the tests that a change can affect, as far as the time allows.</summary>
internal static partial class CheckRun
{
    public static async Task<ExitCode> RunAsync(IReadOnlyList<string> changedFiles, int seconds, CancellationToken stop)
    {
        var sources = CheckPlan.Projects.SelectMany(Checkout.SourcesOf)
            .ToDictionary(static path => path, static path => File.ReadAllText(Path.Combine(Checkout.Root, path)));
        var plan = new CheckPlan(CoverageMap.Load(), TestFiles(sources));
        var affected = plan.Affected([.. changedFiles.Union(changedFiles.SelectMany(file => ReadersOf(file, sources)))]);
        var chosen = plan.Fit(affected, seconds * Environment.ProcessorCount);
        Console.WriteLine($"running the architecture tests, and the best {chosen.Count} of {affected.Count} test groups for this change");

        var commands = chosen.GroupBy(TestGroup.ProjectOf)
            .Select(groups => CommandOf(groups.Key, [.. groups]) with { TimeLimit = TimeSpan.FromSeconds(seconds) })
            .Prepend(new(Checkout.AssemblyOf(CheckPlan.Architecture), [.. Selection.Default.Filter(CheckPlan.Architecture)]));
        var all = await Task.WhenAll(commands.Select(command => RunProjectAsync(command, stop)));
        return stop.IsCancellationRequested ? ExitCode.Interrupted : Summary.Print(all);
    }

    /// <summary>Returns the full names of the classes that have tests in the default tier and the name of their file.</summary>
    internal static Dictionary<string, string> TestFiles(IReadOnlyDictionary<string, string> sources) => sources
        .Select(static file => (Path: file.Key, Match: TestClass().Match(file.Value)))
        .Where(static file => file.Match.Groups["class"].Value == Path.GetFileNameWithoutExtension(file.Path))
        .ToDictionary(static file => file.Path, static file => $"{file.Match.Groups["namespace"]}.{file.Match.Groups["class"]}");

    /// <summary>Coverage does not show who reads a page, script or golden file. Returns the sources that name it or its folder.</summary>
    internal static IEnumerable<string> ReadersOf(string file, IReadOnlyDictionary<string, string> sources)
    {
        if (file.EndsWith(".cs", StringComparison.Ordinal))
        {
            return [];
        }

        var names = string.Join('|', file.Split('/').TakeLast(2).Select(Regex.Escape));
        var path = new Regex($"[\"/]({names})/?\"", RegexOptions.NonBacktracking);
        return sources.Where(source => path.IsMatch(source.Value)).Select(static source => source.Key);
    }

    private static TestCommand CommandOf(string project, List<string> groups)
    {
        var order = string.Join(' ', groups.Select(TestGroup.ClassOf).Distinct());
        return new(Checkout.AssemblyOf(project), [.. groups.SelectMany(static group => new[] { "-filter", TestGroup.QueryOf(group) })])
        {
            Environment = ImmutableDictionary<string, string>.Empty.Add("GEO_CLASS_ORDER", order),
        };
    }

    private static async Task<ProjectResults> RunProjectAsync(TestCommand command, CancellationToken stop)
    {
        var (project, results) = (Path.GetFileNameWithoutExtension(command.Assembly), new ProjectResults(Console.WriteLine));
        var code = await TestProcess.RunAsync(command, results, stop);
        if (!stop.IsCancellationRequested)
        {
            results.End(project, code, needsTests: project == CheckPlan.Architecture);
            Console.WriteLine($"{project}: {Summary.Counts([results])}{(results.HasStopped ? "; the time was up before the rest" : "")}");
        }

        return results;
    }

    [GeneratedRegex(
        @"^namespace (?<namespace>[\w.]+);.*?(?<!\[Long\]\n)^public sealed (partial )?class (?<class>\w+Tests)\b",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex TestClass();
}
