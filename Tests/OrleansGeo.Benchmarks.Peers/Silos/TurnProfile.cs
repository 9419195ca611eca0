using System.Globalization;
using System.Text.Json;

namespace OrleansGeo.Benchmarks.Peers.Silos;

/// <summary>Sums up the long turns that silos have logged.</summary>
internal static class TurnProfile
{
    private const string Category = "\"OrleansGeo.LongTurns\"";
    private const int WorksMax = 10;

    /// <summary>The options with which a silo logs them.</summary>
    public static ImmutableArray<string> SiloOptions { get; } = ["--log-level", "debug", "--log-format", "json"];

    /// <summary>Prints where their time went, for the kinds of work that have taken the most of it.</summary>
    public static void Print(IEnumerable<BenchSilo> silos)
    {
        Turn[] turns = [.. silos.SelectMany(static silo => File.ReadLines(silo.Log)).Where(IsTurn).Select(Parse)];
        Console.WriteLine("\nTurns of 10 ms and more, in ms. *Own* is the time on a core without compiler and garbage collector.\n");
        Console.WriteLine("| work | turns | longest | most own | own above 10 ms | own | no core | compiler | collector | blocked |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|");
        foreach (var work in turns.GroupBy(static turn => turn.Work, StringComparer.Ordinal)
            .OrderByDescending(static work => work.Sum(static turn => turn.OwnMs + turn.BlockedMs)).Take(WorksMax))
        {
            PrintRow(work.Key, [.. work]);
        }

        if (turns.Length > 0)
        {
            PrintRow("all", turns);
        }
    }

    // The last line of a killed silo may be incomplete.
    private static bool IsTurn(string line) =>
        line.Contains(Category, StringComparison.Ordinal) && line.EndsWith("]}", StringComparison.Ordinal);

    private static Turn Parse(string line)
    {
        using var entry = JsonDocument.Parse(line);
        return entry.RootElement.GetProperty("State").Deserialize<Turn>()!;
    }

    private static void PrintRow(string work, Turn[] turns)
    {
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {work} | {turns.Length} | {turns.Max(static turn => turn.DurationMs):F0} | {turns.Max(static turn => turn.OwnMs):F0} | "
            + $"{turns.Count(static turn => turn.OwnMs > 10)} | {Share(static turn => turn.OwnMs):F0}% | "
            + $"{Share(static turn => turn.NoCoreMs):F0}% | {Share(static turn => turn.CompilerMs):F0}% | "
            + $"{Share(static turn => turn.PausedMs):F0}% | {Share(static turn => turn.BlockedMs):F0}% |"));

        double Share(Func<Turn, double> part) => 100 * turns.Sum(part) / turns.Sum(static turn => turn.DurationMs);
    }

    // The compiler and the garbage collector may have waited for a core too. The compiler is assumed to have had its share of the core.
    private sealed record Turn(string Work, double DurationMs, double ProcessorMs, double AwaitedCoreMs, double CompilerMs, double PausedMs)
    {
        public double OwnMs => Math.Min(RestMs, Math.Max(0, ProcessorMs * (1 - (CompilerMs / DurationMs)) - PausedMs));

        public double NoCoreMs => Math.Min(AwaitedCoreMs, RestMs - OwnMs);

        public double BlockedMs => RestMs - OwnMs - NoCoreMs;

        private double RestMs => Math.Max(0, DurationMs - CompilerMs - PausedMs);
    }
}
