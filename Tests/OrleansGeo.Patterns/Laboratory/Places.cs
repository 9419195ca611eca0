using OrleansGeo.Hosting;

namespace OrleansGeo.Patterns;

/// <summary>The machines of the laboratory: the nine of the demo, a neighbour of n1 in its zone, and the users of each region.</summary>
public static class Places
{
    public const string Home = "us-east1";

    public static NodeId EastA { get; } = new(1);

    public static NodeId EastB { get; } = new(2);

    public static NodeId WestA { get; } = new(4);

    public static NodeId WestB { get; } = new(5);

    public static NodeId EuropeA { get; } = new(7);

    public static NodeId EuropeB { get; } = new(8);

    /// <summary>A second machine in the zone of <see cref="EastA"/>.</summary>
    public static NodeId Neighbour { get; } = new(10);

    public static ImmutableArray<string> Regions { get; } = [.. WanTopology.Demo.Nodes.Select(static node => node.Region).Distinct()];

    /// <summary>The users of each region. They are outside its data centres, so they survive the loss of the region.</summary>
    public static ImmutableArray<WanNode> Users { get; } =
        [.. Regions.Select(static (region, index) => new WanNode(new(101 + index), region, $"{region}-users"))];

    public static WanTopology Topology { get; } = WanTopology.Demo with
    {
        Nodes = [.. WanTopology.Demo.Nodes, WanTopology.Demo.Nodes[0] with { Id = Neighbour }, .. Users],
    };

    public static WanNode Of(NodeId machine) => Topology.Nodes.First(node => node.Id == machine);
}
