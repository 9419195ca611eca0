using OrleansGeo.Hosting;

namespace OrleansGeo.Patterns;

/// <summary>
/// An availability pattern: its machines, its servers, and the work that it leaves to a person. An object serves one run.
/// </summary>
/// <param name="name">The name on the command line, and of the picture.</param>
/// <param name="title">The name in the table.</param>
/// <param name="machines">The machines that it needs.</param>
internal abstract class Pattern(string name, string title, ImmutableArray<NodeId> machines)
{
    public string Name => name;

    public string Title => title;

    public ImmutableArray<NodeId> Machines => machines;

    /// <summary>The machine that executes the writes of the home region now. Faults hit this one.</summary>
    public virtual NodeId Primary => Places.EastA;

    /// <summary>Creates all patterns, in the order of the table.</summary>
    public static ImmutableArray<Pattern> All() =>
    [
        new HotStandby("hot-standby-zone", "Active-passive, hot standby in the same zone", Places.Neighbour),
        new HotStandby("hot-standby-region", "Active-passive, hot standby in the same region", Places.EastB),
        new HotStandby("hot-standby", "Active-passive, hot standby in another region", Places.EuropeA),
        new ColdStandby(),
        new PrimaryWithReplicas(),
        new LastWriterWins(),
        new KeepBothVersions(),
        new TwoMasters(),
        new ConsensusCluster(SurvivalGoal.Zone),
        new ConsensusCluster(SurvivalGoal.Region),
    ];

    /// <summary>Creates the network, and whatever must exist before the servers start.</summary>
    public virtual WanNetwork SetUp(SimWorld world) => new(Places.Topology);

    /// <summary>Creates the server of a machine that starts.</summary>
    public abstract Server Start(Machine machine);

    /// <summary>Called when a machine crashes.</summary>
    public virtual void Crash(NodeId machine)
    {
    }

    /// <summary>Called when a person has noticed a fault. The person knows exactly what has happened, and makes no mistake.</summary>
    public virtual void Repair(Lab lab, Fault fault)
    {
    }

    /// <summary>Called when a person has noticed that everything is back.</summary>
    public virtual void FailBack(Lab lab)
    {
    }

    /// <summary>Runs the laboratory, and returns the longest time in microseconds from a commit until its last copy was stored.</summary>
    public virtual long MeasureLag(Lab lab, TimeSpan duration)
    {
        lab.RunFor(duration);
        return lab.History.LongestLagMicros;
    }
}
