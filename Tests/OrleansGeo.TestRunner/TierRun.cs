using System.Diagnostics;

namespace OrleansGeo.TestRunner;

/// <summary><c>./geo test</c>: runs the tests of a selection, one project after the other.</summary>
internal static class TierRun
{
    public static async Task<ExitCode> RunAsync(Selection selection, CancellationToken stop)
    {
        var journal = selection.IsResumable ? Journal.OfThisBuild(selection) : null;
        var all = new List<ProjectResults>();
        foreach (var stage in selection.Projects(Checkout.TestProjects).GroupBy(Selection.RunsAlone))
        {
            var lanes = stage.GroupBy(selection.RunsBeside).Select(lane => RunInOrderAsync(selection, lane, journal, stop));
            all.AddRange((await Task.WhenAll(lanes)).SelectMany(static lane => lane));
        }

        if (stop.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }

        journal?.Delete();
        if (all.Count == 0)
        {
            await Console.Error.WriteLineAsync($"no test class of this tier has '{selection.Name}' in its name.", CancellationToken.None);
            return ExitCode.Usage;
        }

        return Summary.Print(all);
    }

    private static async Task<List<ProjectResults>> RunInOrderAsync(
        Selection selection, IEnumerable<string> lane, Journal? journal, CancellationToken stop)
    {
        var ended = new List<ProjectResults>();
        foreach (var project in lane.TakeWhile(_ => !stop.IsCancellationRequested))
        {
            var (results, began) = (new ProjectResults(Console.WriteLine), Stopwatch.GetTimestamp());
            var command = new TestCommand(Checkout.AssemblyOf(project), [.. selection.Filter(project)])
            {
                HasLowPriority = selection.HasLowPriority(project),
                Environment = journal?.Resume(project, results, stop) ?? [],
            };
            var code = await TestProcess.RunAsync(command, results, stop);
            if (stop.IsCancellationRequested)
            {
                break;
            }

            results.End(project, code, selection.NeedsTestsIn(project));
            if (results.Times.Count + results.Failures.Count > 0)
            {
                ended.Add(results);
                Console.WriteLine($"{project}: {Summary.Counts([results])} in {Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s");
            }
        }

        return ended;
    }
}
