namespace OrleansGeo.Api.Observability;

/// <summary>
/// Two different health checks. Load balancers ask whether one node can handle requests. Operators ask whether the cluster can lose another
/// node now. A range without a quorum fails the second check, but must not take healthy nodes out of service.
/// </summary>
internal static class HealthChecks
{
    // Enough to find the problem; GET /v1/ranges lists all ranges.
    private const int ReasonsMax = 50;

    /// <summary>Checks whether the node runs, is connected, and is not draining. It calls no other node.</summary>
    public static async Task<Readiness> CheckNodeAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation)
    {
        var cluster = await store.GetClusterAsync(options, cancellation);
        if (!cluster.IsOk)
        {
            return No(cluster.Error.Detail);
        }

        if (cluster.Value.ClusterId.Length == 0)
        {
            return No("this node has not applied the system range yet");
        }

        var nodes = await store.ListNodesAsync(options, cancellation);
        if (!nodes.IsOk)
        {
            return No(nodes.Error.Detail);
        }

        var others = nodes.Value.Items.Where(node => node.Name != cluster.Value.Node).ToArray();
        return nodes.Value.Items.Any(node => node.Name == cluster.Value.Node && node.Draining) ? No("this node is draining")
            : others.Length > 0 && Array.TrueForAll(others, static node => node.LastHeardMs is null)
                ? No("this node has not heard any other node since it started")
            : new(true, []);
    }

    /// <summary>Checks whether this node reaches a leaseholder of every range, and all replicas are live.</summary>
    public static async Task<Readiness> CheckClusterAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation)
    {
        var leaseholders = await store.GetReadinessAsync(options, cancellation);
        if (!leaseholders.IsOk)
        {
            return No(leaseholders.Error.Detail);
        }

        var ranges = await store.ListRangesAsync(null, options, cancellation);
        if (!ranges.IsOk)
        {
            return No(ranges.Error.Detail);
        }

        var nodes = await store.ListNodesAsync(options, cancellation);
        if (!nodes.IsOk)
        {
            return No(nodes.Error.Detail);
        }

        var answering = nodes.Value.Items.Where(static node => node.Live).Select(static node => node.Name)
            .ToHashSet(StringComparer.Ordinal);

        // A node that has left follows the system range until its record is removed, but no range needs it.
        var left = nodes.Value.Items.Where(static node => node.Standing == "left").Select(static node => node.Name)
            .ToHashSet(StringComparer.Ordinal);
        string[] reasons =
        [
            .. leaseholders.Value.Reasons,
            .. ranges.Value.Items.Where(range => Missing(range).Any()).Select(range =>
                $"range {range.Id} of {range.Table} is under-replicated: {DescribeMissing(Missing(range), answering)}"),
        ];
        return new(
            leaseholders.Value.Ready && reasons.Length == 0,
            reasons.Length <= ReasonsMax ? [.. reasons] : [.. reasons[..ReasonsMax], $"and {reasons.Length - ReasonsMax} more"]);

        IEnumerable<string> Missing(RangeInfo range) =>
            range.Replicas.Where(replica => !replica.Live && !left.Contains(replica.Node)).Select(static replica => replica.Node);
    }

    private static string DescribeMissing(IEnumerable<string> missing, HashSet<string> answering) => string.Join("; ", missing
        .GroupBy(answering.Contains).Select(static nodes =>
            $"{string.Join(", ", nodes)} {(nodes.Key ? "is behind, has failed or lacks disk space" : "does not answer")}"));

    private static Readiness No(string reason) => new(false, [reason]);
}
