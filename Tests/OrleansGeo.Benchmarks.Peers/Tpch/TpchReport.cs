using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Tpch;

/// <summary>The measurements of one system in one round.</summary>
internal sealed record TpchRound(string System, double LoadSeconds)
{
    public List<(int Query, TpchAnswer Answer)> Answers { get; } = [];

    /// <summary>The times of the puts to another table, while the queries ran.</summary>
    public List<double> PutMs { get; } = [];

    /// <summary>The most resident memory of one silo while the queries ran; zero for PostgreSQL.</summary>
    public long PeakBytes { get; set; }
}

/// <summary>Compares the times and the results of the systems.</summary>
internal sealed class TpchReport(TpchOptions options)
{
    private readonly List<TpchRound> _rounds = [];

    public void Add(TpchRound round) => _rounds.Add(round);

    /// <summary>Writes the medians as a markdown table, if there are any.</summary>
    /// <exception cref="BenchFailedException">A query has failed, or its results differ. The table was written.</exception>
    public void Write(TextWriter output)
    {
        if (_rounds.Count == 0)
        {
            return;
        }

        var (ratios, faults) = (new List<double>(), new List<string>());
        output.WriteLine();
        WriteLine(output, $"| derived from TPC-H, scale {options.Scale} | rows | OrleansGeo ms | PostgreSQL ms | time ÷ PostgreSQL |");
        output.WriteLine("|---|---:|---:|---:|---:|");
        var all = _rounds.SelectMany(static round => round.Answers.Select(one => (one.Query, Run: new Run(round.System, one.Answer))));
        foreach (var runs in all.GroupBy(static one => one.Query, static one => one.Run))
        {
            if (FaultOf([.. runs]) is { } fault)
            {
                faults.Add($"Q{runs.Key} {fault}");
                WriteLine(output, $"| Q{runs.Key} | failed | | | |");
                continue;
            }

            var (geo, postgres) = (MedianMs(runs, PeerInterface.OrleansGeo), MedianMs(runs, PeerInterface.PostgreSql));
            WriteLine(output, $"| Q{runs.Key} | {runs.First().Answer.Rows.Count:N0} | {geo:N0} | {postgres:N0} | {geo / postgres:F1} |");
            if (geo / postgres is { } ratio)
            {
                ratios.Add(ratio);
            }
        }

        WriteSummary(output, ratios);
        if (faults.Count > 0)
        {
            throw new BenchFailedException(string.Join('\n', faults));
        }
    }

    private static void WriteLine(TextWriter output, FormattableString line) =>
        output.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private static double? MedianMs(IEnumerable<Run> runs, string system) =>
        Median([.. runs.Where(run => run.System == system).Select(static run => run.Answer.Ms)]);

    private static double? Median(List<double> values)
    {
        values.Sort();
        return values.Count == 0 ? null : (values[(values.Count - 1) / 2] + values[values.Count / 2]) / 2;
    }

    private static string? FaultOf(List<Run> runs)
    {
        if (runs.Find(static run => run.Answer.Error is not null) is { } failed)
        {
            return $"fails on {failed.System}: {failed.Answer.Error}";
        }

        var first = runs[0].Answer.Rows;
        if (runs.Find(run => !run.Answer.Rows.SequenceEqual(first)) is not { Answer.Rows: var rows } other)
        {
            return null;
        }

        var at = first.Zip(rows).TakeWhile(static pair => pair.First == pair.Second).Count();
        return $"differs in row {at + 1}: {first.ElementAtOrDefault(at) ?? "none"} on {runs[0].System}, "
            + $"{rows.ElementAtOrDefault(at) ?? "none"} on {other.System}";
    }

    private void WriteSummary(TextWriter output, List<double> ratios)
    {
        if (ratios.Count > 0)
        {
            WriteLine(output, $"| median | | | | {Median(ratios):F1} |");
            WriteLine(output, $"| maximum | | | | {ratios.Max():F1} |");
        }

        output.WriteLine();
        foreach (var rounds in _rounds.GroupBy(static round => round.System))
        {
            var seconds = Median([.. rounds.Select(static round => round.LoadSeconds)]);
            var puts = rounds.SelectMany(static round => round.PutMs).Order().ToList();
            var p99 = puts.ElementAtOrDefault(puts.Count * 99 / 100);
            WriteLine(output, $"{rounds.Key} loaded the tables in {seconds:F1} s. Puts beside the queries had a p99 of {p99:F1} ms.");
            if (rounds.Max(static round => round.PeakBytes) is > 0 and var peak)
            {
                WriteLine(output, $"The largest silo had at most {peak >> 20:N0} MiB during the queries.");
            }
        }
    }

    private sealed record Run(string System, TpchAnswer Answer);
}
