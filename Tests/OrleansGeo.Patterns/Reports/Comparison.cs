namespace OrleansGeo.Patterns;

/// <summary>The runs of several patterns, side by side.</summary>
internal sealed class Comparison(ImmutableArray<Run> runs)
{
    /// <summary>The file with the table. Each line begins with the name of its pattern.</summary>
    public const string TableFile = "table.tsv";

    /// <summary>Explains the columns.</summary>
    public const string Legend = """
        acked: acknowledged writes. lost, overwritten: those that are missing at the end, because of a fault or of a conflict.
        stale: reads that missed an acknowledged write which is there at the end. wrong: reads that showed one which is not.
        no writes, no reads: seconds without them, as the mean of the regions. steps: those of a person, including failing back.
        Before the first fault: the mean time of a write and a read, the longest replication lag, and machines that executed no request.
        """;

    private static readonly ImmutableArray<(string Heading, Func<Run, Score, string> Cell)> s_columns =
    [
        ("pattern", static (run, _) => run.Pattern.Title),
        ("acked", static (_, score) => $"{score.Acknowledged.Length:N0}"),
        ("lost", static (_, score) => $"{score.Lost.Length:N0}"),
        ("overwritten", static (_, score) => $"{score.Overwritten.Length:N0}"),
        ("stale", static (_, score) => $"{score.StaleReads:N0}"),
        ("wrong", static (_, score) => $"{score.WrongReads:N0}"),
        ("no writes", static (_, score) => $"{score.SecondsWithoutWrites:F0} s"),
        ("no reads", static (_, score) => $"{score.SecondsWithoutReads:F0} s"),
        ("steps", static (run, _) => $"{run.History.Steps.Count}"),
        ("write", static (_, score) => $"{score.WriteMs:N0} ms"),
        ("read", static (_, score) => $"{score.ReadMs:N0} ms"),
        ("lag", static (run, _) => $"{run.LagMicros / 1000.0:N0} ms"),
        ("idle", static (run, score) => $"{score.IdleMachines} of {run.Pattern.Machines.Length}"),
    ];

    private readonly ImmutableArray<(Run Run, Score Score)> _scores = [.. runs.Select(static run => (run, new Score(run)))];

    public Table ToTable() => new(
        [
            [.. s_columns.Select(static column => column.Heading)],
            .. _scores.Select(static one => s_columns.Select(column => column.Cell(one.Run, one.Score)).ToImmutableArray()),
        ],
        TextColumns: 1);

    /// <summary>Returns the files that the documentation and the console show: the table, and a timeline for each pattern.</summary>
    public IEnumerable<(string Name, string Text)> ToFiles()
    {
        var names = runs.Select(static run => run.Pattern.Name).Prepend("name");
        yield return (TableFile, string.Concat(names.Zip(ToTable().Rows, static (name, row) => $"{name}\t{string.Join('\t', row)}\n")));
        foreach (var (run, score) in _scores)
        {
            yield return ($"{run.Pattern.Name}.svg", Timeline.Draw(run, score));
        }
    }
}
