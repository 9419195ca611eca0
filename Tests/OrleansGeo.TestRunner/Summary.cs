namespace OrleansGeo.TestRunner;

/// <summary>The text at the end of a run.</summary>
internal static class Summary
{
    private const int Slowest = 10;

    /// <summary>Prints the <see cref="Lines"/>, and returns the exit code of the run.</summary>
    public static ExitCode Print(IReadOnlyList<ProjectResults> all)
    {
        Console.WriteLine(string.Join('\n', Lines(all)));
        return all.Any(static results => results.Failures.Count > 0) ? ExitCode.Failed : ExitCode.Passed;
    }

    public static string Counts(IReadOnlyList<ProjectResults> all) =>
        $"{all.Sum(static one => one.Passed)} passed, {all.Sum(static one => one.Failures.Count)} failed, "
        + $"{all.Sum(static one => one.Skips.Count)} skipped";

    /// <summary>Returns the slowest tests, the reasons of skips, the failures, and last the counts.</summary>
    public static IEnumerable<string> Lines(IReadOnlyList<ProjectResults> all) =>
    [
        .. Section("slowest tests", all.SelectMany(static one => one.Times).OrderByDescending(static test => test.Seconds).Take(Slowest)
            .Select(static test => $"{test.Seconds,6:F1} s  {test.Name}")),
        .. Section("skipped", all.SelectMany(static one => one.Skips).CountBy(static reason => reason)
            .Select(static reason => $"{reason.Value,6}  {reason.Key}")),
        .. Section("failed", all.SelectMany(static one => one.Failures)),
        Counts(all),
    ];

    private static IEnumerable<string> Section(string title, IEnumerable<string> lines) =>
        lines.ToList() is { Count: > 0 } some ? [$"--- {title}", .. some] : [];
}
