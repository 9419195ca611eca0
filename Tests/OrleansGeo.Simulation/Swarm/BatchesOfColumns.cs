using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Nodes keep batches of columns, of three rows each, and load them again soon after a write. Their memory may be too small for all. The
/// scans of <see cref="LongScansAndCounts"/> and of the features with SQL then read them, and check their results.
/// </summary>
internal sealed class BatchesOfColumns : SwarmFeature
{
    private const string Kept = "nodes with batches of columns";
    private (long Bytes, long QuietMs) _settings;

    public override double Chance => 0.6;

    public override IEnumerable<string> Events => [Kept];

    public override SimRunOptions? Configure(SimRunOptions options)
    {
        _settings = (1L << (int)Prng.Between(12, 20), Prng.Chance(0.5) ? 0 : Prng.Between(1, 500));
        return options.Features.Any(static one => one is LongScansAndCounts) ? options : null;
    }

    public override NodeOptions Tune(NodeOptions options) =>
        options with { ColumnBatchBytes = _settings.Bytes, WorkLimits = options.WorkLimits with { QuietMs = _settings.QuietMs } };

    public override Task AfterFaultsAsync()
    {
        Run.World.Count(Kept, Running.Count(static node => node.Rows.Columns.Count > 0));
        return Task.CompletedTask;
    }
}
