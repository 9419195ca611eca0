using System.Diagnostics;
using System.Runtime.InteropServices;
using OrleansGeo.TestRunner;

const int ExitFailed = 1, ExitUsage = 2, ExitInterrupted = 130;

if (Selection.Parse(args) is not { } selection)
{
    await Console.Error.WriteLineAsync("usage: ./geo test [default|system|long|all] [NAME]; a name has letters, digits, '.' and '_'");
    return ExitUsage;
}

using var stop = new CancellationTokenSource();
using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var onTermination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
using var onHangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Stop);

// This program is in Tests/PROJECT/bin/CONFIGURATION/FRAMEWORK, as the tests are.
var output = new DirectoryInfo(AppContext.BaseDirectory);
var tests = output.Parent!.Parent!.Parent!.Parent!;
var projects = tests.EnumerateDirectories(Selection.ProjectPrefix + "*").SelectMany(static folder => folder.EnumerateFiles("*.csproj"))
    .Select(static file => Path.GetFileNameWithoutExtension(file.Name));
var lanes = selection.Projects(projects).GroupBy(selection.RunsBeside).Select(lane => RunInOrderAsync(lane, isBeside: lane.Key));
var all = (await Task.WhenAll(lanes)).SelectMany(static lane => lane).ToList();
if (stop.IsCancellationRequested)
{
    return ExitInterrupted;
}

if (all.Count == 0)
{
    await Console.Error.WriteLineAsync($"no test class of this tier has '{selection.Name}' in its name.");
    return ExitUsage;
}

Console.WriteLine(string.Join('\n', Summary.Lines(all)));
return all.Any(static results => results.Failures.Count > 0) ? ExitFailed : 0;

async Task<List<ProjectResults>> RunInOrderAsync(IEnumerable<string> lane, bool isBeside)
{
    var ended = new List<ProjectResults>();
    foreach (var project in lane)
    {
        var (results, began) = (new ProjectResults(Console.WriteLine), Stopwatch.GetTimestamp());
        var assembly = Path.Combine(tests.FullName, project, "bin", output.Parent.Name, output.Name, $"{project}.dll");
        var code = await TestProcess.RunAsync(assembly, selection.Filter(project), isBeside, results, stop.Token);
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

void Stop(PosixSignalContext signal)
{
    signal.Cancel = true;
    stop.Cancel();
}
