namespace OrleansGeo.Demo;

/// <summary>Prints the addresses of the demo and example commands when the demo is ready.</summary>
internal static class DemoBanner
{
    private const string Json = "-H 'content-type: application/json'";
    private const string Tables = "/v1/databases/movr/tables";

    /// <summary>Returns requests that work when they are pasted in order, also repeatedly. They need the database movr.</summary>
    public static ImmutableArray<(string What, string Line)> FirstSteps(string url, DemoCluster cluster)
    {
        var (west, europe) = (AddressIn(cluster, "us-west1"), AddressIn(cluster, "europe-west1"));
        return
        [
            ("Change a row in us-west1, and read it in europe-west1:",
                $"curl -X PATCH {west}{Tables}/promo_codes/rows/RIDE5 {Json} -d '{{\"percent\": 7}}'"),
            ("", $"curl {europe}{Tables}/promo_codes/rows/RIDE5"),
            ("Stop the region us-east1, read a row that was at home there, and repair everything:",
                $"curl {url}{FaultInjector.Path} {Json} -d '{{\"crash\": {{\"region\": \"us-east1\"}}}}'"),

            // The status is 503 until another region leads. curl then repeats the request.
            ("", $"curl -sf --retry 9 {url}{Tables}/payments/rows/7"),
            ("", $"curl -X DELETE {url}{FaultInjector.Path}"),
        ];
    }

    /// <summary>Prints the addresses and the commands.</summary>
    public static void Print(DemoOutput output, DemoHost host, DemoOptions options)
    {
        var (url, cluster) = (host.UrlText, host.Cluster);
        var where = options.Data is null ? "in memory" : $"in {Path.GetFullPath(options.Data)}";
        output.Line();
        output.Line($"Open {url} in a browser to see the cluster, and to break it. The data is {where}.");
        output.Line();
        foreach (var region in cluster.Nodes.GroupBy(static node => node.Record.Region, StringComparer.Ordinal))
        {
            var nodes = region.Select(static node => $"{node.Record.Name} {AddressOf(node)}");
            output.Line($"  {region.Key,-13} {string.Join("  ", nodes)}");
        }

        output.Line();
        foreach (var (what, line) in FirstSteps(url, cluster))
        {
            if (what.Length > 0)
            {
                output.Line($"# {what}");
            }

            output.Line(line);
        }

        output.Line("# Query the example database with SQL:");
        output.Line($"psql -h {host.SqlAddress.Address} -p {host.SqlAddress.Port} movr");
        output.Line();
        output.Line("Ctrl-C stops the demo.");
    }

    private static string AddressIn(DemoCluster cluster, string region) =>
        AddressOf(cluster.Nodes.First(node => node.Record.Region == region));

    private static string AddressOf(DemoNode node) => node.Address.GetLeftPart(UriPartial.Authority);
}
