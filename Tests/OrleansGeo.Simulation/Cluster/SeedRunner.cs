using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Simulation;

/// <summary>Runs seeds in parallel, one thread per core. Each seed runs on one thread from beginning to end.</summary>
internal static class SeedRunner
{
    /// <summary>Runs consecutive seeds. Passes the results to the callback one at a time, in the order in which they end.</summary>
    public static SeedReport Run(
        Scenario scenario, ulong from, int seeds, string? bug = null, Action<SimResult>? take = null, Func<bool>? isOver = null)
    {
        var report = new SeedReport(scenario);
        var gate = new Lock();
        SeedThreads.Each(from, seeds, PlayAndTake, isOver);
        return report;

        void PlayAndTake(ulong seed)
        {
            var result = scenario.Play(seed, bug);
            lock (gate)
            {
                report.Add(result);
                take?.Invoke(result);
            }
        }
    }

    /// <summary>The first failure with a planted bug among consecutive seeds; null if none of them detects it.</summary>
    public static SimResult? FirstFailure(PlantedSeedBug bug, int seeds)
    {
        SimResult? found = null;
        Run(bug.Scenario, bug.From, seeds, bug.Name, result => found ??= result.Failure is null ? null : result, () => found is not null);
        return found;
    }
}
