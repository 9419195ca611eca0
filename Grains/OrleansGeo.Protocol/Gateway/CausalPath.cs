namespace OrleansGeo.Protocol;

/// <summary>Describes the network hops behind an answer for clients: round trips, and the outbound legs by region.</summary>
internal static class CausalPath
{
    /// <summary>Returns the number of round trips. Two hops are one round trip; a single remaining hop counts as another.</summary>
    public static int RoundTrips(int hops) => (hops + 1) / 2;

    /// <summary>Returns the number of round trips of a path.</summary>
    public static int RoundTrips(WanPath? path) => RoundTrips(path?.Count ?? 0);

    /// <summary>Returns a path with the legs that an answer names. Any node of a region stands for that region.</summary>
    public static WanPath? Of(ResponseMeta answer, SystemView view)
    {
        WanPath? path = null;
        for (var i = 0; i < Math.Min(answer.WanPath.Length, answer.RoundTrips); i++)
        {
            if (answer.WanPath[i].Split('>') is [var one, var other] && NodeIn(view, one) is { } from && NodeIn(view, other) is { } to)
            {
                path = Join(path, WanPath.Add(WanPath.Add(null, from, to), to, from));
            }
        }

        return path;
    }

    /// <summary>
    /// Joins two paths. If the result would exceed the length limit, only the first path is kept: retries must not make a request fail.
    /// </summary>
    public static WanPath? Join(WanPath? first, WanPath? second) =>
        first is null || second is null || first.Count + second.Count <= WanPath.MaxHops ? WanPath.Concat(first, second) : first;

    /// <summary>
    /// Returns the outbound legs, as <c>region&gt;region</c>. A hop that goes back over the last open leg is its return and is not listed.
    /// </summary>
    public static ImmutableArray<string> OutboundLegs(WanPath? path, SystemView view)
    {
        if (path is null)
        {
            return [];
        }

        var legs = ImmutableArray.CreateBuilder<string>();
        var open = new Stack<(string From, string To)>();
        foreach (var (from, to) in path.ToList())
        {
            var hop = (From: RegionOf(view, from), To: RegionOf(view, to));
            if (open.TryPeek(out var last) && string.Equals(last.From, hop.To, StringComparison.Ordinal)
                && string.Equals(last.To, hop.From, StringComparison.Ordinal))
            {
                open.Pop();
            }
            else
            {
                open.Push(hop);
                legs.Add($"{hop.From}>{hop.To}");
            }
        }

        return legs.ToImmutable();
    }

    private static NodeId? NodeIn(SystemView view, string region) => view.Nodes.Values.FirstOrDefault(node => node.Region == region)?.Id;

    private static string RegionOf(SystemView view, NodeId node) =>
        view.Nodes.TryGetValue(node, out var record) ? record.Region : node.ToString();
}
