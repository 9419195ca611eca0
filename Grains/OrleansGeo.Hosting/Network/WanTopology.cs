namespace OrleansGeo.Hosting;

public sealed record WanNode(NodeId Id, string Region, string Zone);

/// <summary>The link between two regions, the same both ways.</summary>
/// <param name="RttMs">Round-trip time without load.</param>
/// <param name="BytesPerSecond">Capacity of each direction; null for <see cref="WanTopology.RegionBytesPerSecond"/>.</param>
public sealed record WanLink(string A, string B, double RttMs, long? BytesPerSecond = null);

/// <summary>
/// The locations of the first nodes, and the round-trip times between regions, between zones and within a zone. The one-way time is half of
/// the round-trip time, plus jitter.
/// </summary>
public sealed record WanTopology(ImmutableArray<WanNode> Nodes, ImmutableArray<WanLink> Links)
{
    /// <summary>The round-trip time within a zone, in milliseconds.</summary>
    public double SameZoneRttMs { get; init; } = 0.2;

    /// <summary>The round-trip time between zones of a region, in milliseconds.</summary>
    public double ZoneRttMs { get; init; } = 1;

    /// <summary>The round-trip time between regions without a link, in milliseconds.</summary>
    public double RegionRttMs { get; init; } = 100;

    /// <summary>The default capacity between regions, in bytes per second and direction; null for no limit.</summary>
    public long? RegionBytesPerSecond { get; init; }

    /// <summary>The maximum jitter, as a fraction of the one-way time.</summary>
    public double JitterFraction { get; init; }

    /// <summary>The probability that an envelope is lost, from 0 to 1.</summary>
    public double Loss { get; init; }

    /// <summary>
    /// The nine nodes of the demo: n1–n3 in us-east1, n4–n6 in us-west1, n7–n9 in europe-west1, one per zone, with 1 Gbit/s between any two
    /// regions.
    /// </summary>
    public static WanTopology Demo { get; } = new(
        [.. DemoNodes()],
        [
            new("us-east1", "us-west1", 66),
            new("us-east1", "europe-west1", 64),
            new("us-west1", "europe-west1", 146),
        ])
    {
        RegionBytesPerSecond = 125_000_000,
        JitterFraction = 0.02,
    };

    public WanLink? LinkBetween(string one, string other) =>
        Links.FirstOrDefault(link => (link.A == one && link.B == other) || (link.A == other && link.B == one));

    /// <summary>Returns the round-trip time between two nodes in milliseconds; 0 from a node to itself.</summary>
    public double RttMsBetween(WanNode one, WanNode other)
    {
        if (one.Id == other.Id)
        {
            return 0;
        }

        if (one.Region == other.Region)
        {
            return one.Zone == other.Zone ? SameZoneRttMs : ZoneRttMs;
        }

        return LinkBetween(one.Region, other.Region)?.RttMs ?? RegionRttMs;
    }

    private static IEnumerable<WanNode> DemoNodes()
    {
        string[] regions = ["us-east1", "us-west1", "europe-west1"];
        for (var i = 0; i < 9; i++)
        {
            var region = regions[i / 3];
            yield return new(new(i + 1), region, $"{region}-{"abc"[i % 3]}");
        }
    }
}
