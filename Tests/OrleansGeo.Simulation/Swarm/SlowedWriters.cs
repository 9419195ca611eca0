using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>Ranges count as oversized after a few writes. Then writes wait for their turns, across all faults, or are refused.</summary>
internal sealed class SlowedWriters : SwarmFeature
{
    public override double Chance => 0.1;

    // These features write more than a slowed range accepts during a run.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Features.Any(static one => one is DiskFullOfRows or LargeTransactions or LongScansAndCounts or MissedSplits)
            ? null
            : options;

    public override NodeOptions Tune(NodeOptions options) => options with { OversizedBytes = 1 << 10 };
}
