using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation;

/// <summary>Makes ranges merge all the time: every range counts as cold after a moment, and a client splits them again.</summary>
internal static class MergeChurn
{
    /// <summary>Counts log entries that merge two ranges.</summary>
    public const string Proposed = "merges";

    /// <summary>Returns settings with which ranges merge soon, whatever their load.</summary>
    public static NodeOptions Tune(NodeOptions options) => options with
    {
        MergeAfterMicros = 300_000,
        MergeRequestsPerSecond = long.MaxValue,

        // The versions of a busy run can exceed the default, and all ranges must be merged at its end.
        MergeBytes = 4L << 20,
        HousekeepingMicros = 100_000,
        SplitBytes = 64 << 20,
    };

    /// <summary>Splits ranges at random ones of some keys until the run is over.</summary>
    public static async Task SplitAsync(
        SimCluster cluster, TimeProvider time, ImmutableArray<(TableRef Table, string Key)> keys, Func<bool> isOver)
    {
        var prng = cluster.World.Prng.Fork(78);
        var options = new RequestOptions(TimeSpan.FromSeconds(1));
        while (!isOver())
        {
            var (table, key) = keys[prng.Below(keys.Length)];
            if (cluster.Cluster.Nodes.Values.ElementAt(prng.Below(cluster.Cluster.Nodes.Count)).Store is { } store
                && (await store.ListRangesAsync(table, options, CancellationToken.None)).Value?.Items is { IsEmpty: false } ranges)
            {
                var at = Datum.FromString(Domiciles.WithoutMark(key));
                await store.SplitRangeAsync(ranges[prng.Below(ranges.Length)].Id, [at], options, CancellationToken.None);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(10, 400)), time);
        }
    }

    /// <summary>The first replica that shows that merges have not ended, or have left something behind; null if there is none.</summary>
    public static string? FirstUnfinished(SimCluster cluster) => cluster.Cluster.Nodes.Values
        .SelectMany(static node => node.Node?.Replicas.Values.Select(replica => (node.Node, Replica: replica)) ?? [])
        .Select(static held => ProblemOf(held.Node, held.Replica) is { } problem ? $"{held.Replica.Id} on {held.Node.Id} {problem}" : null)
        .FirstOrDefault(static problem => problem is not null);

    private static string? ProblemOf(Node node, RangeReplica replica) =>
        node.SystemRange.DirectoryEntry(replica.Id) is not { } range ? "is not in the directory"
        : range.Merge is { Offer: not null } or { Absorbed: not null } ? "has not finished its merge"
        : range.PartitionId != 0 && range.Span != TableKeys.Span(range.PartitionId) ? "is not merged with its neighbours"
        : replica.Core.IsLogOnly && range.Configuration.IsMember(node.Id) && !range.Configuration.IsWitness(node.Id) ? "has no data"
        : null;
}
