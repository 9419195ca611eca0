namespace OrleansGeo.Cli.Printing;

/// <summary>Describes what a request has cost.</summary>
internal static class CostText
{
    /// <summary>Describes the node that answered and the round trips between regions that the request has cost.</summary>
    public static string Of(RestReply reply)
    {
        // The header has the form 1;ms=66;path=us-east1>us-west1.
        var parts = (reply.Header("Geo-Rtt") ?? "0").Split(';');
        var (trips, time, path) = (parts[0], Value("ms="), Value("path="));
        var node = reply.ServedBy?.Replace(";region=", " in ", StringComparison.Ordinal);
        var by = node is null ? "answered" : $"answered by {node}";
        var version = reply.Header("ETag") is { } tag ? $"; version {tag.Trim('"')}" : "";
        var cost = trips switch
        {
            "0" => "no round trip between regions",
            "1" => $"1 round trip between regions, {time} ms ({path})",
            _ => $"{trips} round trips between regions, {time} ms ({path})",
        };
        return $"{by}; {cost}{version}";

        string Value(string name) => parts.FirstOrDefault(part => part.StartsWith(name, StringComparison.Ordinal))?[name.Length..] ?? "?";
    }
}
