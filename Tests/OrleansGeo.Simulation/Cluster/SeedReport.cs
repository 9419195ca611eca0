namespace OrleansGeo.Simulation;

/// <summary>The combined results of many seeds of a scenario.</summary>
internal sealed class SeedReport(Scenario scenario)
{
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    /// <summary>The number of seeds that ran.</summary>
    public int Seeds { get; private set; }

    /// <summary>The results of the seeds that failed.</summary>
    public ImmutableArray<SimResult> Failures { get; private set; } = [];

    /// <summary>Events that the scenario must produce and that occurred in no seed.</summary>
    public ImmutableArray<string> NeverHappened => [.. scenario.Shows.Where(what => !_counts.ContainsKey(what))];

    /// <summary>Adds a result.</summary>
    public void Add(SimResult result)
    {
        Seeds++;
        foreach (var (what, times) in result.World.Counts)
        {
            _counts[what] = _counts.GetValueOrDefault(what) + times;
        }

        if (result.Failure is not null)
        {
            Failures = Failures.Add(result);
        }
    }

    /// <inheritdoc />
    public override string ToString() =>
        $"{scenario}: {Seeds} seeds, {Failures.Length} failed; " + string.Join(", ", _counts.Select(count => $"{count.Value} {count.Key}"));
}
