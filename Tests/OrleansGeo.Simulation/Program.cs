using System.Globalization;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Checkers;

// The command line of the simulator. It runs many seeds, or one seed with details. The exit code is 1 if a seed failed.
var scenario = Scenario.Rows;
var seeds = 0;
var from = 1UL;
var show = false;
string? bug = null;
string? folder = null;
for (var i = 0; i < args.Length; i++)
{
    switch (args[i])
    {
        case "--seeds" when i + 1 < args.Length && int.TryParse(args[i + 1], CultureInfo.InvariantCulture, out seeds) && seeds > 0:
        case "--from" when i + 1 < args.Length && ulong.TryParse(args[i + 1], CultureInfo.InvariantCulture, out from):
            i++;
            break;
        case "--bug" when i + 1 < args.Length:
            bug = args[++i];
            break;
        case "--history" when i + 1 < args.Length:
            folder = args[++i];
            break;
        case "--show":
            show = true;
            break;
        case var name when Scenario.Find(name) is { } found:
            scenario = found;
            break;
        case "help":
            Console.WriteLine(Usage());
            return 0;
        default:
            Console.Error.WriteLine($"Unknown argument '{args[i]}'.\n{Usage()}");
            return 2;
    }
}

seeds = seeds == 0 ? scenario.Seeds : seeds;
if (bug == "all")
{
    var unseen = 0;
    foreach (var planted in PlantedBugs.All.Where(planted => planted.Scenario == scenario))
    {
        var first = SeedRunner.FirstFailure(planted, seeds);
        unseen += first is null ? 1 : 0;
        Console.WriteLine(first is null
            ? $"{planted.Name}: not detected by {seeds} seeds"
            : $"{planted.Name}: detected by seed {first.Seed}: {first.Failure!.Split('\n')[0]}");
    }

    return unseen == 0 ? 0 : 1;
}

var clock = System.Diagnostics.Stopwatch.StartNew();
var report = SeedRunner.Run(scenario, from, seeds, bug, result =>
{
    if (result.Failure is not null)
    {
        Console.WriteLine($"seed {result.Seed} FAILED\n{result}");
    }

    if (folder is not null && result.Simulation is SimRun run)
    {
        Directory.CreateDirectory(folder);
        using var lines = new StreamWriter(Path.Combine(folder, $"{result.Seed}.jsonl"));
        HistoryExport.WriteJsonLines(run.History, lines);
        File.WriteAllLines(Path.Combine(folder, $"{result.Seed}.final"), run.DescribeFinalState());
        using var edn = new StreamWriter(Path.Combine(folder, $"{result.Seed}.edn"));
        HistoryExport.WriteEdn(run.History, edn);
    }

    if (show)
    {
        var world = result.World;
        Console.WriteLine(
            $"seed {result.Seed}: {world.Events} events, {world.NowMicros / 1_000_000.0:F1} s virtual, digest {world.Digest:x16}, "
            + string.Join(", ", world.Counts.Select(count => $"{count.Value} {count.Key}")));
        Console.WriteLine(result.Simulation?.Describe());
    }
});
Console.WriteLine($"{report}\n{clock.Elapsed.TotalSeconds:F1} s");
return report.Failures.IsEmpty ? 0 : 1;

static string Usage() =>
    "usage: ./geo sim [SCENARIO] [--seeds N] [--from S] [--show] [--history FOLDER] [--bug NAME|all]\nscenarios:\n"
    + string.Join('\n', Scenario.All.Select(known => $"  {known.Name,-24} {known.Text}"));
