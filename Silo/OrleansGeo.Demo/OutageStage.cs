namespace OrleansGeo.Demo;

/// <summary>The kind of a fault.</summary>
public enum OutageFaultKind
{
    /// <summary>The nodes of a zone crash.</summary>
    CrashZone,

    /// <summary>The nodes of a region crash.</summary>
    CrashRegion,

    /// <summary>The nodes of a zone are paused, and do not notice it.</summary>
    PauseZone,

    /// <summary>The nodes of a region are paused, and do not notice it.</summary>
    PauseRegion,

    /// <summary>A region is cut off from the others in both directions.</summary>
    CutRegion,

    /// <summary>Messages to a region are lost; messages from it arrive.</summary>
    CutRegionIn,

    /// <summary>Messages from a region are lost; messages to it arrive.</summary>
    CutRegionOut,
}

/// <summary>A fault: its kind, and the name of the zone or region.</summary>
public sealed record OutageFault(OutageFaultKind Kind, string Name)
{
    /// <summary>Returns whether the fault affects a node, or the region of the node.</summary>
    public bool IsOf(OutageNode node) =>
        Name == (Kind is OutageFaultKind.CrashZone or OutageFaultKind.PauseZone ? node.Zone : node.Region);
}

/// <summary>A node of the cluster in which faults are injected.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Region">The region of the node.</param>
/// <param name="Zone">The zone of the node.</param>
/// <param name="Address">The address of its REST interface.</param>
public sealed record OutageNode(string Name, string Region, string Zone, Uri Address);

/// <summary>The cluster in which faults are injected: the demo, or a cluster of processes.</summary>
public interface IOutageStage
{
    /// <summary>The nodes of the cluster.</summary>
    ImmutableArray<OutageNode> Nodes { get; }

    /// <summary>The address for requests that any node can handle.</summary>
    Uri Url { get; }

    /// <summary>The maximum time until all clients are served again after a repair.</summary>
    TimeSpan RecoveryTimeout { get; }

    /// <summary>Injects a fault. Returns when it has taken effect.</summary>
    Task BreakAsync(OutageFault fault, CancellationToken stop);

    /// <summary>Repairs all faults.</summary>
    Task RepairAsync(CancellationToken stop);
}

/// <summary>The demo as a cluster in which faults are injected. Each request is shown as a curl command.</summary>
internal sealed class DemoStage(DemoHost host, DemoClient client, DemoOutput output) : IOutageStage
{
    // Longer than any script; the repair ends the pause.
    private const int PauseMs = 600_000;

    public ImmutableArray<OutageNode> Nodes { get; } =
    [
        .. host.Cluster.Nodes.Select(node => new OutageNode(node.Record.Name, node.Record.Region, node.Record.Zone, node.Address)),
    ];

    public Uri Url => host.Url;

    public TimeSpan RecoveryTimeout { get; } = TimeSpan.FromSeconds(30);

    public async Task BreakAsync(OutageFault fault, CancellationToken stop)
    {
        foreach (var body in Bodies(fault))
        {
            await client.ShowAsync(output, HttpMethod.Post, Url, FaultInjector.Path, body, stop);
        }
    }

    public Task RepairAsync(CancellationToken stop) => client.ShowAsync(output, HttpMethod.Delete, Url, FaultInjector.Path, null, stop);

    private IEnumerable<string> Bodies(OutageFault fault) => fault.Kind switch
    {
        OutageFaultKind.CrashZone => [$$$"""{"crash":{"zone":"{{{fault.Name}}}"}}"""],
        OutageFaultKind.CrashRegion => [$$$"""{"crash":{"region":"{{{fault.Name}}}"}}"""],
        OutageFaultKind.PauseZone or OutageFaultKind.PauseRegion =>
            Nodes.Where(fault.IsOf).Select(static node => $$$"""{"pause":{"node":"{{{node.Name}}}","ms":{{{PauseMs}}}}}"""),
        OutageFaultKind.CutRegionIn => [Partition(fault, "in")],
        OutageFaultKind.CutRegionOut => [Partition(fault, "out")],
        _ => [Partition(fault, "both")],
    };

    private static string Partition(OutageFault fault, string direction) =>
        $$$"""{"partition":{"regions":["{{{fault.Name}}}"],"direction":"{{{direction}}}"}}""";
}
