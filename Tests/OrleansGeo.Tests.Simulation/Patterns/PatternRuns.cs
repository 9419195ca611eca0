using OrleansGeo.Patterns;

namespace OrleansGeo.Tests.Simulation.Patterns;

/// <summary>One run of each pattern with the seed of the documentation, shared by all tests.</summary>
internal static class PatternRuns
{
    private static readonly Dictionary<string, Lazy<Run>> s_runs = Pattern.All().ToDictionary(
        static pattern => pattern.Name, static pattern => new Lazy<Run>(() => Experiment.Run(pattern, CompareCommand.DefaultSeed)));

    public static Run Of(string pattern) => s_runs[pattern].Value;

    /// <summary>
    /// Returns the reads or writes of a region during a part of a fault. The first seconds are left out, because a failover takes
    /// some time, and so is the last second, whose requests may wait until the fault has ended.
    /// </summary>
    public static List<Call> During(this Run run, FaultKind kind, string region, bool writes, int seconds = Fault.Seconds)
    {
        var from = Fault.Series.Single(fault => fault.Kind == kind).FromSeconds;
        List<Call> calls =
        [
            .. run.History.Calls.Where(call => call.Region == region && call.Request.IsWrite == writes
                && call.SentMicros > (from + 4) * 1_000_000L && call.SentMicros < (from + seconds - 1) * 1_000_000L),
        ];
        return calls.Count > 0 ? calls : throw new InvalidOperationException($"{region} sent no request");
    }
}
