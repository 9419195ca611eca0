namespace OrleansGeo.Benchmarks.Peers.Soak;

/// <summary>The measurements of a soak test. Times are seconds since its mix of requests began.</summary>
/// <param name="Seconds">The length of the mix.</param>
/// <param name="MemoryLimitBytes">The memory that each silo may use.</param>
internal sealed record SoakRecord(int Seconds, long MemoryLimitBytes, ImmutableArray<SoakSample> Samples)
{
    public double KilledAt { get; init; }

    /// <summary>When the killed node had no replicas any more, and all ranges were healthy; null if that never happened.</summary>
    public double? ReplacedAt { get; init; }

    public int Rows { get; init; }

    public long WrongRows { get; init; }

    /// <summary>True for a sample that overlaps the time from the kill until the replacement was complete.</summary>
    public bool IsDuringFault(SoakSample sample) => sample.To >= KilledAt && !(sample.From > ReplacedAt);
}

/// <summary>The measurements of one interval.</summary>
/// <param name="LatenciesMs">The durations of the requests that ended in it.</param>
/// <param name="Failures">Failed attempts of requests.</param>
/// <param name="Elections">Campaigns of replicas that had lost their leader; null if a silo did not answer.</param>
/// <param name="Silos">The silos that were running at its end.</param>
internal sealed record SoakSample(
    double From, double To, IReadOnlyList<float> LatenciesMs, int Failures, long? Elections, ImmutableArray<SiloSample> Silos)
{
    public double PerSecond => LatenciesMs.Count / (To - From);

    /// <summary>The duration that one request in a hundred exceeds; infinite if none has ended.</summary>
    public static double P99Ms(IEnumerable<SoakSample> samples)
    {
        float[] all = [.. samples.SelectMany(static sample => sample.LatenciesMs)];
        Array.Sort(all);
        return all.Length == 0 ? double.PositiveInfinity : all[(int)(all.Length * 0.99)];
    }
}

/// <summary>The resources of a silo at one moment.</summary>
internal sealed record SiloSample(string Name, long MemoryBytes, long DiskBytes);
