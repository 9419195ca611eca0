namespace OrleansGeo.Patterns;

/// <summary>The kind of a fault.</summary>
public enum FaultKind
{
    /// <summary>The primary's machine crashes.</summary>
    Node,

    /// <summary>All machines in the zone of the primary crash.</summary>
    Zone,

    /// <summary>All machines in the home region crash.</summary>
    Region,

    /// <summary>The home region keeps running with its users, but is cut off from the other regions.</summary>
    Cut,

    /// <summary>The primary's machine is destroyed with its disk, and never returns.</summary>
    Disk,
}

/// <summary>A fault, from its beginning until everything returns.</summary>
internal sealed record Fault(FaultKind Kind, string Title, int FromSeconds)
{
    public const int Seconds = 20;

    /// <summary>The faults of every run. After each return, nothing is broken for as long as the fault lasted.</summary>
    public static ImmutableArray<Fault> Series { get; } =
    [
        new(FaultKind.Node, "node lost", 10),
        new(FaultKind.Zone, "zone lost", 50),
        new(FaultKind.Region, "region lost", 90),
        new(FaultKind.Cut, "region cut off", 130),
        new(FaultKind.Disk, "node destroyed", 170),
    ];

    public int UntilSeconds => FromSeconds + Seconds;

    /// <summary>Returns the machines of a pattern that crash.</summary>
    public ImmutableArray<NodeId> Victims(Pattern pattern)
    {
        var primary = Places.Of(pattern.Primary);
        return
        [
            .. pattern.Machines.Where(machine => Kind switch
            {
                FaultKind.Node or FaultKind.Disk => machine == primary.Id,
                FaultKind.Zone => Places.Of(machine).Zone == primary.Zone,
                FaultKind.Region => Places.Of(machine).Region == Places.Home,
                _ => false,
            }),
        ];
    }
}
