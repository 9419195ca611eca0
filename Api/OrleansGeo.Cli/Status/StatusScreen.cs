using System.Globalization;
using System.Text.Json;
using OrleansGeo.Cli.Printing;

namespace OrleansGeo.Cli.Status;

/// <summary>Prints the status of a cluster of any size on one screen. The problems come first, and the nodes get the lines left.</summary>
internal static class StatusScreen
{
    /// <summary>With the next prompt, this fills a terminal of 24 lines.</summary>
    public const int LinesMax = 23;

    /// <summary>Longer lines are cut.</summary>
    public const int ColumnsMax = 120;

    private const int ProblemsMax = 7;

    /// <summary>Prints the answer of <c>GET /v1/status</c>.</summary>
    public static void Print(TextWriter output, JsonElement status)
    {
        string[] head = [Title(status), .. Problems([.. status.Items("problems")]), ""];
        var age = status.IsTrue("systemDataAnswers") ? "" : "as last known: ";
        string[] foot =
        [
            "",
            .. LinesOf(text => TextTable.WritePairs(text,
            [
                ("ranges", Ranges(status.GetProperty("ranges"))), ("survival", Survival(status)), ("versions", Versions(status)),
                ("operations", age + Operations([.. status.Items("operations")])), ("backups", age + Backups(status)),
            ])),
        ];
        var nodes = LinesOf(text => NodeTable.Print(text, [.. status.Items("nodes")], LinesMax - head.Length - foot.Length));
        foreach (var line in head.Concat(nodes).Concat(foot))
        {
            output.WriteLine(line.Length <= ColumnsMax ? line : line[..(ColumnsMax - 1)] + "…");
        }
    }

    private static string[] LinesOf(Action<TextWriter> print)
    {
        using var text = new StringWriter();
        print(text);
        return text.ToString().Split(text.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    private static string Title(JsonElement status)
    {
        var nodes = status.Items("nodes").Where(static node => node.Text("standing") != "left").ToArray();
        return $"{status.Text("state").ToUpperInvariant()}: {nodes.Count(static node => node.IsTrue("live"))} of {nodes.Length} nodes of "
            + $"cluster {status.Text("clusterId")} answer, as seen by {status.Text("seenBy")} in {status.Text("region")} at "
            + status.GetProperty("at").GetDateTime().ToString("HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
    }

    private static List<string> Problems(JsonElement[] problems)
    {
        var shown = problems.Length <= ProblemsMax ? problems : problems[..(ProblemsMax - 1)];
        var lines = shown.Select(static problem => $"  {problem.Text("severity"),-8}  {problem.Text("text")}").ToList();
        if (shown.Length < problems.Length)
        {
            lines.Add($"  and {problems.Length - shown.Length} more, which 'geo status -o json' lists");
        }

        return problems.FirstOrDefault(static problem => problem.Has("next")).Text("next") is [_, ..] next
            ? [.. lines, $"  next: {next}"] : lines;
    }

    private static string Ranges(JsonElement ranges) =>
        $"{ranges.Text("all")}, of which "
        + (ranges.Text("troubled") switch { "0" => "none has a known", "1" => "1 has a", var many => $"{many} have a" }) + " problem"
        + (ranges.Text("asked") == "0" ? "" : $"; {ranges.Text("answered")} of {ranges.Text("asked")} test reads succeeded");

    private static string Survival(JsonElement status)
    {
        if (!status.Has("survival"))
        {
            return $"unknown, because {status.Text("seenBy")} hears no majority of the nodes";
        }

        var survival = status.GetProperty("survival");
        var regions = survival.Items("regions").Select(Cell.Of)
            .Where(region => status.Items("nodes").Any(node => node.Text("region") == region && node.IsTrue("live"))).ToArray();
        var any = survival.IsTrue("anyRegion") ? "region" : survival.IsTrue("anyZone") ? "zone" : survival.IsTrue("anyNode") ? "node" : "";
        return survival.IsTrue("stopped") ? "some ranges have stopped already"
            : any.Length == 0 ? "not all ranges survive the loss of one more node"
            : $"all ranges survive the loss of any one {any}"
                + (any == "region" || regions.Length == 0 ? "" : $", or of one of these regions: {AmountText.Some(regions)}");
    }

    private static string Versions(JsonElement status)
    {
        var builds = status.Items("nodes").Where(static node => node.Text("standing") != "left").CountBy(static one => one.Text("version"))
            .OrderBy(static build => build.Key.Length == 0)
            .Select(static build => $"{(build.Key.Length == 0 ? "unknown" : build.Key)} on {Many(build.Value, "node")}");
        return $"{string.Join(", ", builds)}; cluster version {status.Text("clusterVersion")}";
    }

    private static string Operations(JsonElement[] operations) => operations.Length == 0 ? "none is running" : AmountText.Some(
        operations.Select(static one => $"{one.Text("kind")} {one.Text("database")}{(one.Has("table") ? "." : "")}{one.Text("table")}"
            + (one.Text("state") != "running" ? $" ({one.Text("state")})"
                : one.Text("ranges") == "0" ? "" : $" ({one.Text("rangesDone")} of {one.Text("ranges")} ranges)")));

    // The schedule with the oldest data is first.
    private static string Backups(JsonElement status)
    {
        var backups = status.GetProperty("backups");
        var schedules = backups.Items("schedules").OrderByDescending(static one => one.Number("ageSeconds") ?? double.MaxValue)
            .Select(static one => one.Text("name")
                + (one.Number("ageSeconds") is { } age ? $": {AmountText.Age(age)} old" : ": none known")).ToArray();
        var since = backups.Has("lastCompleted")
            ? status.GetProperty("at").GetDateTime() - backups.GetProperty("lastCompleted").GetDateTime() : (TimeSpan?)null;
        return schedules.Length > 0 ? AmountText.Some(schedules)
            : since is { } time ? $"no schedule; the last backup ended {AmountText.Age(time.TotalSeconds)} ago"
            : "no schedule, and no backup within a day";
    }

    private static string Many(int count, string one) => $"{count} {one}{(count == 1 ? "" : "s")}";
}
