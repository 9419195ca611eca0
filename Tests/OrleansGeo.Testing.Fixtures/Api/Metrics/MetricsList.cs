namespace OrleansGeo.Tests.Api.Metrics;

/// <summary>A row of the list of metrics. A label that ends with a question mark is optional.</summary>
public sealed record ListedMetric(
    string Name, string Instrument, string Kind, string Unit, ImmutableArray<string> Labels, ImmutableArray<string> OptionalLabels,
    string Meaning);

/// <summary>The checked-in list of all metrics: the tables of docs/metrics.md.</summary>
public static class MetricsList
{
    /// <summary>The labels that every metric of a node has in addition to its own.</summary>
    public static readonly ImmutableArray<string> NodeLabels = ["node", "region", "zone"];

    // Their meters belong to the process, not to a node.
    private static readonly string[] s_ofProcess =
    [
        "orleansgeo_membership_", "orleansgeo_audit_", "orleansgeo_certificate_", "orleansgeo_api_key_", "orleansgeo_sql_",
        "orleansgeo_provider_",
    ];

    /// <summary>Returns whether a metric has the labels of a node.</summary>
    public static bool IsOfNode(string name) => name.StartsWith("orleansgeo_", StringComparison.Ordinal)
        && !s_ofProcess.Any(start => name.StartsWith(start, StringComparison.Ordinal));

    public static ImmutableArray<ListedMetric> Read() =>
    [
        .. File.ReadAllLines(SourceTree.PathOf("docs/metrics.md"))
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal) && line.Count(static c => c == '|') == 7)
            .Select(static line => line.Trim('|').Split('|').Select(static cell => cell.Trim()).ToArray())
            .Select(static cells => new ListedMetric(
                Bare(cells[0]), Bare(cells[1]), cells[2], Bare(cells[3]),
                [.. Names(cells[4]).Where(static name => !name.EndsWith('?'))],
                [.. Names(cells[4]).Where(static name => name.EndsWith('?')).Select(static name => name.TrimEnd('?'))], cells[5])),
    ];

    private static IEnumerable<string> Names(string cell) =>
        cell.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Bare);

    private static string Bare(string cell) => cell.Replace("`", "", StringComparison.Ordinal);
}
