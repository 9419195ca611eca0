using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Soak;

/// <summary>One criterion of the soak test, with what was measured for it.</summary>
internal sealed record SoakCriterion(string What, string Measured, bool IsMet);

/// <summary>Judges a soak test. It compares the last sixth of the run with the second, so five minutes of thirty.</summary>
internal static class SoakCriteria
{
    private const double Tolerance = 0.2;
    private const double MemoryTolerance = 0.1;
    private const double Mebibyte = 1 << 20;

    public static ImmutableArray<SoakCriterion> Judge(SoakRecord record)
    {
        var (second, last) = (Sixth(record, 1), Sixth(record, 5));
        var calm = record.Samples.Where(sample => !record.IsDuringFault(sample)).ToList();
        var (elections, failures) = (calm.Sum(static sample => sample.Elections ?? 0), calm.Sum(static sample => sample.Failures));
        var unknown = calm.Count(static sample => sample.Elections is null);
        var peak = PeakMemory(record.Samples);
        return
        [
            Compare("throughput of the last sixth at most 20% below the second", PerSecond(second), PerSecond(last), "/s", -Tolerance),
            Compare("p99 of the last sixth at most 20% above the second",
                SoakSample.P99Ms(second), SoakSample.P99Ms(last), " ms", Tolerance),
            Compare("peak memory of the last sixth at most 10% above the second",
                PeakMemory(second), PeakMemory(last), " MiB", MemoryTolerance),
            new(Text($"memory of each silo at most {record.MemoryLimitBytes / Mebibyte:N0} MiB"), Text($"{peak:N0} MiB"),
                peak <= record.MemoryLimitBytes / Mebibyte),
            new("no election outside the fault",
                Text($"{elections}, and {record.Samples.Sum(static sample => sample.Elections ?? 0) - elections} during it")
                    + (unknown > 0 ? Text($"; unknown in {unknown} intervals") : ""),
                elections == 0 && unknown == 0),
            new("no failed request outside the fault",
                Text($"{failures}, and {record.Samples.Sum(static sample => sample.Failures) - failures} during it"), failures == 0),
            new("the killed node is replaced before the last sixth",
                record.ReplacedAt is { } at ? Text($"killed at {record.KilledAt:F0} s, replaced at {at:F0} s") : "not replaced",
                record.ReplacedAt <= record.Seconds * 5.0 / 6),
            new("every row is as it was last written", Text($"{record.WrongRows:N0} wrong of {record.Rows:N0}"), record.WrongRows == 0),
        ];
    }

    private static List<SoakSample> Sixth(SoakRecord record, int index) =>
        [.. record.Samples.Where(sample => Math.Floor((sample.From + sample.To) / 2 * 6 / record.Seconds) == index)];

    private static double PerSecond(List<SoakSample> samples) =>
        samples.Sum(static sample => (double)sample.LatenciesMs.Count) / samples.Sum(static sample => sample.To - sample.From);

    // Not a number if there are no samples, so that no comparison with it holds.
    private static double PeakMemory(IEnumerable<SoakSample> samples) => samples.SelectMany(static sample => sample.Silos)
        .Select(static silo => silo.MemoryBytes / Mebibyte).DefaultIfEmpty(double.NaN).Max();

    // The sign of the tolerance says which direction is worse.
    private static SoakCriterion Compare(string what, double before, double after, string unit, double tolerance)
    {
        var change = (after / before) - 1;
        return new(
            what, Text($"{before:#,0.#}{unit}, then {after:#,0.#}{unit} ({change:+0%;-0%})"),
            double.IsFinite(before) && double.IsFinite(change) && change / tolerance <= 1);
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
