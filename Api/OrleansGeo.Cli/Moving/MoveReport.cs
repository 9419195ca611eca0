using System.Globalization;
using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>The last lines of a move: what was compared, and all that has stayed behind or is different.</summary>
internal static class MoveReport
{
    /// <summary>Counts some tables and their rows, given the rows of each.</summary>
    public static string CountRows(IReadOnlyCollection<long> rows) => $"{Count(rows.Sum(), "row")} of {Count(rows.Count, "table")}";

    /// <summary>Returns the titles of all objects that the target of an ended move lacks.</summary>
    public static ImmutableArray<string> ListLeftBehind(MoveState state) => [.. state.Plan.ListLeftBehind(), .. state.End!.LeftOut];

    /// <summary>Returns the lines for a move that has ended.</summary>
    public static ImmutableArray<string> Make(MoveState state)
    {
        var differences = state.Plan.Findings.Where(static finding => finding.Kind == FindingKind.CanFail).Concat(state.End!.Differences);
        var behind = ListLeftBehind(state);
        return
        [
            "Compared with the source:",
            .. Compared(state).Select(static line => $"  {line}"),
            "",
            .. Finding.Describe(differences),
            behind.IsEmpty ? "No object of the source has stayed behind." : "These have stayed behind:",
            .. behind.Select(static title => $"  {title}"),
        ];
    }

    private static IEnumerable<string> Compared(MoveState state)
    {
        yield return "the schema: a second dump has the text of the first, for all objects that were moved";
        if (state.Followed is [_, ..] followed)
        {
            var earliest = followed.Min(static table => table.Progress.VerifiedAt);
            yield return string.Create(
                CultureInfo.InvariantCulture, $"{RowsOf(followed)}: each by its checksum, at {earliest:yyyy-MM-dd HH:mm:ss} UTC or later");
            yield return "the changes of these tables since then: the stream had no gap, on one timeline, and all were applied";
        }

        if (state.Tables.RemoveAll(static table => table.Source.IsFollowed) is [_, ..] unfollowed)
        {
            yield return $"{RowsOf(unfollowed)} that could not be followed: each by its checksum, after the last write";
        }

        if (!state.Plan.Sequences.IsEmpty)
        {
            yield return $"{Count(state.Plan.Sequences.Length, "sequence")}: set after the last write";
        }

        static string RowsOf(ImmutableArray<MovedTable> tables) => CountRows([.. tables.Select(static table => table.Progress.Rows)]);
    }

    private static string Count(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
