using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Pgbench;

/// <summary>The figures that a run of pgbench prints.</summary>
internal sealed record PgbenchRun(long Transactions, double PerSecond, double AverageMs)
{
    /// <summary>Reads the output of pgbench 15 or later, which ends with 0 also after failed transactions.</summary>
    /// <exception cref="BenchFailedException">A transaction has failed, or a figure is missing.</exception>
    public static PgbenchRun Parse(string output)
    {
        return Figure("number of failed transactions: ") == 0
            ? new((long)Figure("number of transactions actually processed: "), Figure("tps = "), Figure("latency average = "))
            : throw new BenchFailedException($"transactions of pgbench have failed:\n{output}");

        double Figure(string label) =>
            output.Split('\n').FirstOrDefault(line => line.StartsWith(label, StringComparison.Ordinal)) is { } found
                ? double.Parse(found[label.Length..].Split(' ')[0], CultureInfo.InvariantCulture)
                : throw new BenchFailedException($"pgbench has not printed '{label.Trim()}':\n{output}");
    }
}
