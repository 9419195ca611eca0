using System.Globalization;

namespace OrleansGeo.Sql.Planning.Explaining;

/// <summary>The work of a request so far, or the difference between two such readings.</summary>
/// <param name="Ms">The time.</param>
/// <param name="RowsRead">The rows and index entries that replicas have read.</param>
/// <param name="RoundTrips">The round trips between regions.</param>
internal readonly record struct WorkReading(double Ms, long RowsRead, int RoundTrips)
{
    public static WorkReading operator +(WorkReading left, WorkReading right) =>
        new(left.Ms + right.Ms, left.RowsRead + right.RowsRead, left.RoundTrips + right.RoundTrips);

    public static WorkReading operator -(WorkReading left, WorkReading right) =>
        new(left.Ms - right.Ms, left.RowsRead - right.RowsRead, left.RoundTrips - right.RoundTrips);
}

/// <summary>The measurements of a step, summed over all its runs.</summary>
/// <param name="Rows">The rows that it has returned.</param>
/// <param name="Runs">The number of runs. A correlated step has one for each outer row.</param>
/// <param name="Work">Its work, with that of its inputs.</param>
/// <param name="SpilledBytes">The bytes that it and its inputs have written to disk.</param>
internal sealed record MeasuredStep(long Rows, long Runs, WorkReading Work, long SpilledBytes);

/// <summary>The numbers that EXPLAIN shows for a step.</summary>
/// <param name="EstimatedRows">The rows of one run that is read to its end; null if estimates are not shown.</param>
/// <param name="Measured">Null if it was not executed.</param>
/// <param name="ShowsTime">False to leave out the time.</param>
internal readonly record struct StepFigures(double? EstimatedRows, MeasuredStep? Measured, bool ShowsTime)
{
    /// <summary>Returns the text that follows the title of the step.</summary>
    public override string ToString()
    {
        var estimate = EstimatedRows is { } rows ? Text($" (estimated: {rows:0})") : "";
        if (Measured is not { Work: var work } measured)
        {
            return estimate;
        }

        string?[] parts =
        [
            measured.Runs == 1 ? null : Text($"runs: {measured.Runs}"),
            Text($"read: {work.RowsRead}"),
            Text($"round trips: {work.RoundTrips}"),
            measured.SpilledBytes == 0 ? null : Text($"to disk: {Math.Ceiling(measured.SpilledBytes / 1024.0)} KiB"),
            ShowsTime ? Text($"time: {work.Ms:0.0} ms") : null,
        ];
        return Text($"{estimate} (rows: {measured.Rows}) ({string.Join(", ", parts.OfType<string>())})");
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
