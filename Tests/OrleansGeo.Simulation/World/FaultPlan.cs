using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation;

/// <summary>One fault of a plan.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="StartMicros">The time at which it begins.</param>
/// <param name="EndMicros">The time at which it ends; equal to the beginning if the fault has no end of its own.</param>
/// <param name="Nodes">The nodes that cannot work during the fault; empty for faults of the whole network.</param>
/// <param name="Text">A description.</param>
/// <param name="Begin">Starts the fault.</param>
/// <param name="End">Ends the fault.</param>
public sealed record PlannedFault(
    FaultKind Kind,
    long StartMicros,
    long EndMicros,
    ImmutableArray<NodeId> Nodes,
    string Text,
    Action<IFaultTarget> Begin,
    Action<IFaultTarget>? End = null);

/// <summary>
/// The faults of one run. They are determined by the seed before the run begins, so the behaviour of the cluster cannot change them. At the
/// end everything is repaired: the network is healthy, disks work, and every node runs. Only clocks stay as they are.
/// </summary>
internal sealed class FaultPlan
{
    private static readonly FaultKind[] s_timingFaults =
    [
        FaultKind.JumpClock, FaultKind.DriftClock, FaultKind.PauseNode, FaultKind.IsolateNode, FaultKind.CutLink, FaultKind.CutZone,
        FaultKind.CutRegion, FaultKind.Clog, FaultKind.Loss, FaultKind.Reorder, FaultKind.Delay,
    ];

    private readonly ImmutableArray<WanNode> _nodes;

    private FaultPlan(ImmutableArray<WanNode> nodes, ImmutableArray<PlannedFault> faults, long healMicros)
    {
        _nodes = nodes;
        Faults = faults;
        HealMicros = healMicros;
    }

    /// <summary>The faults, ordered by their beginning.</summary>
    public ImmutableArray<PlannedFault> Faults { get; }

    /// <summary>The time at which all faults end.</summary>
    public long HealMicros { get; }

    /// <summary>The time until which the clocks of all nodes are correct and messages arrive in time.</summary>
    public long WellTimedUntilMicros =>
        Faults.FirstOrDefault(static fault => s_timingFaults.Contains(fault.Kind))?.StartMicros ?? long.MaxValue;

    /// <summary>Creates a random plan. The same seed, nodes and settings give the same plan.</summary>
    public static FaultPlan Draw(Prng prng, WanTopology topology, FaultSettings settings)
    {
        var drawer = new FaultDrawer(prng, topology, settings);
        var drawn = new List<PlannedFault>();
        if (settings.Allowed.Count == 0)
        {
            return new(topology.Nodes, [], settings.HealMicros);
        }

        var at = settings.StartMicros + Gap(prng, settings);
        while (at < settings.HealMicros)
        {
            if (settings.Relays)
            {
                var relay = drawer.Relay(at);
                at = relay[^1].EndMicros;
                drawn.AddRange(at < settings.HealMicros ? relay : []);
            }
            else if (drawer.Draw(at) is var fault && IsAllowedWith(fault, drawn, topology, settings))
            {
                drawn.Add(fault);
            }

            at += Gap(prng, settings);
        }

        return new(topology.Nodes, [.. drawn], settings.HealMicros);
    }

    /// <summary>Schedules the faults in the world.</summary>
    public void Schedule(SimWorld world, IFaultTarget target)
    {
        foreach (var fault in Faults)
        {
            world.After(fault.StartMicros - world.NowMicros, "fault " + fault.Kind, () =>
            {
                world.Count(fault.Kind.ToString());
                fault.Begin(target);
            });
            if (fault.End is { } end)
            {
                world.After(fault.EndMicros - world.NowMicros, "end of fault " + fault.Kind, () => end(target));
            }
        }

        world.After(HealMicros - world.NowMicros, "heal", () => Heal(target));
    }

    /// <summary>One line per fault.</summary>
    public override string ToString() => string.Join(
        '\n',
        Faults
            .Select(f => $"{f.StartMicros / 1000,8} ms to {f.EndMicros / 1000,8} ms  {f.Text}")
            .Append($"{HealMicros / 1000,8} ms  all faults end"));

    private void Heal(IFaultTarget target)
    {
        target.Network.HealAll();
        foreach (var node in _nodes)
        {
            target.Restart(node.Id);
        }
    }

    private static long Gap(Prng prng, FaultSettings settings) => prng.Between(1, 2 * settings.GapMicrosMean);

    private static bool IsAllowedWith(PlannedFault fault, List<PlannedFault> drawn, WanTopology topology, FaultSettings settings)
    {
        var together = new List<NodeId>(fault.Nodes);
        var margin = settings.KeepQuorum is null ? 0 : settings.RecoveryMicros;
        foreach (var other in drawn)
        {
            if (fault.StartMicros > other.EndMicros + margin)
            {
                continue;
            }

            // Two faults of one node would end each other.
            if (other.Nodes.Any(fault.Nodes.Contains) || IsSameNetworkFault(fault, other))
            {
                return false;
            }

            together.AddRange(other.Nodes);
        }

        return settings.KeepQuorum is not { } goal || fault.Nodes.IsEmpty || AreInOneFailureDomain(together, topology, goal);
    }

    private static bool IsSameNetworkFault(PlannedFault one, PlannedFault other) =>
        one.Kind == other.Kind && one.End is not null && one.Nodes.IsEmpty;

    private static bool AreInOneFailureDomain(List<NodeId> nodes, WanTopology topology, SurvivalGoal goal) => nodes
        .Select(id => topology.Nodes.First(n => n.Id == id))
        .Select(n => goal == SurvivalGoal.Zone ? (n.Region, n.Zone) : (n.Region, string.Empty))
        .Distinct()
        .Count() <= 1;
}
