using System.Globalization;

namespace OrleansGeo.Benchmarks;

/// <summary>Measures cases in turns, so that a slow period of the machine affects all of them.</summary>
internal static class Rounds
{
    private const int AttemptsMax = 4;
    private const double StolenShareMax = 0.015;

    /// <summary>Returns the results of each case. Each round begins with another case.</summary>
    public static async Task<List<TResult>[]> RunAsync<TCase, TResult>(int rounds, TCase[] cases, Func<TCase, Task<TResult>> measure)
    {
        var results = Array.ConvertAll(cases, static _ => new List<TResult>());
        for (var turn = 0; turn < rounds * cases.Length; turn++)
        {
            var next = (turn + (turn / cases.Length)) % cases.Length;
            results[next].Add(await LeastDisturbedAsync(() => measure(cases[next])));
        }

        return results;
    }

    public static double Median<T>(this List<T> rounds, Func<T, double> figure)
    {
        double[] sorted = [.. rounds.Select(figure).Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>Returns the result that is in the middle by a figure. There must be one.</summary>
    public static T Middle<T>(IEnumerable<T> results, Func<T, double> figure)
    {
        var sorted = results.OrderBy(figure).ToList();
        return sorted[sorted.Count / 2];
    }

    /// <summary>Returns the median of a figure, and its lowest and highest value.</summary>
    public static string Spread<T>(this List<T> rounds, Func<T, double> figure, string format)
    {
        return $"{Text(rounds.Median(figure))} ({Text(rounds.Min(figure))}–{Text(rounds.Max(figure))})";

        string Text(double value) => value.ToString(format, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the cells for puts a second, p50 and p99.</summary>
    public static string PutCells<T>(this List<T> rounds, Func<T, LoadResult> puts) =>
        $"{rounds.Spread(round => puts(round).PerSecond, "N0")} | {rounds.Median(round => puts(round).Micros(0.5) / 1000):F2} "
        + $"| {rounds.Spread(round => puts(round).Micros(0.99) / 1000, "F2")}";

    // While the host of a virtual machine takes the cores away, a p99 shows only that. Whether a measurement is repeated does not depend on
    // its result.
    private static async Task<T> LeastDisturbedAsync<T>(Func<Task<T>> measure)
    {
        var attempts = new List<(T Result, double Stolen)>();
        do
        {
            var before = StolenTime.Now;
            attempts.Add((await measure(), StolenTime.Now.ShareSince(before)));
        }
        while (attempts[^1].Stolen > StolenShareMax && attempts.Count < AttemptsMax);
        return attempts.MinBy(static attempt => attempt.Stolen).Result;
    }
}
