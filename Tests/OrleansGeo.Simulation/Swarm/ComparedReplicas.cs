using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Nodes verify their disks and compare replicas every few seconds, in small pieces, and an operator does so on request. No replica may be
/// found to differ: <see cref="SimCluster"/> fails the run at the first such report.
/// </summary>
internal sealed class ComparedReplicas : SwarmFeature
{
    private const string Compared = "ranges compared on request";
    private long _periodMicros;
    private long _digestWork;

    public override IEnumerable<string> Events => [Compared];

    public override SimRunOptions Configure(SimRunOptions options)
    {
        (_periodMicros, _digestWork) = (Prng.Between(2_000_000, 10_000_000), 1L << (int)Prng.Between(2, 10));
        return options;
    }

    public override NodeOptions Tune(NodeOptions options) =>
        options with { VerifyMicros = _periodMicros, WorkLimits = options.WorkLimits with { DigestWork = _digestWork } };

    public override Task RunAsync()
    {
        string? resume = null;
        return RepeatAsync(1_000, async () =>
        {
            var store = Pick([.. Cluster.Cluster.Nodes.Values]).Store;
            if (store is not null && (await store.VerifyReplicasAsync(null, resume, RequestOptions.Default, default)).Value is { } part)
            {
                resume = part.Next;
                Run.World.Count(Compared, (int)part.Ranges);
            }
        });
    }
}
