using System.Globalization;

namespace OrleansGeo.Benchmarks;

/// <summary>The processor time that the host of a virtual machine has given to others, and all time, in ticks since the start.</summary>
internal readonly record struct StolenTime(long Stolen, long All)
{
    private const string Statistics = "/proc/stat";
    private const int StolenColumn = 8;

    /// <summary>The times now; zero if the system does not report them.</summary>
    public static StolenTime Now => File.Exists(Statistics) ? Parse(File.ReadLines(Statistics).First()) : default;

    /// <summary>Returns the share of the time since an earlier reading that was stolen.</summary>
    public double ShareSince(StolenTime earlier) => (double)(Stolen - earlier.Stolen) / Math.Max(1, All - earlier.All);

    private static StolenTime Parse(string line)
    {
        long[] ticks =
        [
            .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Take(StolenColumn)
                .Select(static column => long.Parse(column, CultureInfo.InvariantCulture)),
        ];
        return ticks.Length == StolenColumn ? new(ticks[^1], ticks.Sum()) : default;
    }
}
