using System.Text.Json;
using OrleansGeo.Cli.Printing;

namespace OrleansGeo.Cli.Status;

/// <summary>The nodes in the status: one line for each if they fit, and otherwise one for each region. An unknown figure is "-".</summary>
internal static class NodeTable
{
    private const string Unknown = "-";

    /// <summary>Prints the table in at most a number of lines.</summary>
    public static void Print(TextWriter output, JsonElement[] nodes, int linesMax)
    {
        if (nodes.Length < linesMax)
        {
            TextTable.WriteItems(output, nodes,
            [
                new("node", "name"), "region", "zone", new("status", "standing"),
                new("up", static node => Show(node.Number("uptimeSeconds"), AmountText.Age)), "replicas",
                new("leases", static node => Show(node.Number("leases"), Whole)),
                new("disk", static node => Show(Disk(node), AmountText.Percent)),
                new("memory", static node => Show(node.Number("memoryBytes"), Bytes)),
                new("processor", static node => Show(Processor(node), AmountText.Percent)),
            ]);
            return;
        }

        // If not all regions fit, those that miss the most nodes are shown.
        var regions = nodes.Where(static node => node.Text("standing") != "left").GroupBy(static node => node.Text("region")).ToArray();
        var shown = regions.Length < linesMax ? regions
            : [.. regions.OrderByDescending(static region => region.Count(static node => !node.IsTrue("live"))).Take(linesMax - 2)];
        var table = new TextTable("region", "nodes that answer", "replicas", "leases", "fullest disk", "most memory", "busiest processor");
        foreach (var region in shown)
        {
            table.Add(
                region.Key, $"{region.Count(static node => node.IsTrue("live"))} of {region.Count()}",
                Whole(region.Sum(static node => node.Number("replicas") ?? 0)),
                region.Any(static node => node.Has("leases")) ? Whole(region.Sum(static node => node.Number("leases") ?? 0)) : Unknown,
                Highest(region, Disk, AmountText.Percent), Highest(region, static node => node.Number("memoryBytes"), Bytes),
                Highest(region, Processor, AmountText.Percent));
        }

        table.WriteTo(output);
        if (shown.Length < regions.Length)
        {
            output.WriteLine($"and {regions.Length - shown.Length} more regions, which 'geo nodes' lists");
        }
    }

    private static double? Disk(JsonElement node) =>
        node.Has("disk") && node.GetProperty("disk") is var disk ? 1 - (disk.Number("freeBytes") / disk.Number("totalBytes")) : null;

    private static double? Processor(JsonElement node) => node.Number("cores") / node.Number("processors");

    private static string Highest(IEnumerable<JsonElement> nodes, Func<JsonElement, double?> figure, Func<double, string> format) =>
        nodes.MaxBy(node => figure(node) ?? -1) is var top && figure(top) is { } value ? $"{format(value)} ({top.Text("name")})" : Unknown;

    private static string Show(double? figure, Func<double, string> format) => figure is { } known ? format(known) : Unknown;

    private static string Whole(double number) => $"{number:F0}";

    private static string Bytes(double bytes) => AmountText.Bytes((long)bytes);
}
