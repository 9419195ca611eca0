namespace OrleansGeo.Placement;

/// <summary>
/// Decides whether a replica should move to a node of its region that has clearly fewer replicas. The leader of each range decides alone,
/// and many leaders see the same counts. So each range makes a pseudo-random draw from its id and these counts, and only as many ranges
/// move as are needed to even out the counts.
/// </summary>
internal static class ReplicaBalance
{
    /// <summary>Smaller differences in the number of replicas are ignored: a move would cost more than it gains.</summary>
    public const int DifferenceMin = 4;

    /// <summary>True if some node has clearly more replicas than another node of its region that accepts new ones.</summary>
    public static bool IsUneven(ImmutableArray<PlacementNode> nodes) => nodes.Any(from => nodes.Any(to => IsClearlyFuller(from, to)));

    /// <summary>The move of a replica of this range, or null.</summary>
    public static ReplicaMove? MoveOf(RangeId range, ReplicaSet replicas, ImmutableArray<PlacementNode> nodes)
    {
        var (fullest, emptiest) = nodes.Where(from => replicas.Has(from.Id))
            .SelectMany(_ => nodes, static (from, to) => (From: from, To: to))
            .Where(move => !replicas.Has(move.To.Id) && IsClearlyFuller(move.From, move.To)
                && KeepsZonesApart(move.From, move.To, replicas, nodes))
            .OrderByDescending(static move => move.From.Replicas - move.To.Replicas).FirstOrDefault();
        if (fullest is null)
        {
            return null;
        }

        var share = (fullest.Replicas - emptiest.Replicas) / (2.0 * fullest.Replicas);
        return Draw(range, fullest, emptiest) < share ? new(fullest.Id, emptiest.Id) : null;
    }

    /// <summary>The move of a replica from a node that lacks space to the emptiest node that can take its place, or null.</summary>
    public static ReplicaMove? MoveFrom(PlacementNode from, ReplicaSet replicas, ImmutableArray<PlacementNode> nodes) => nodes
        .Where(to => to.TakesNew && !replicas.Has(to.Id) && string.Equals(from.Region, to.Region, StringComparison.Ordinal)
            && KeepsZonesApart(from, to, replicas, nodes))
        .OrderBy(static to => to.Replicas).ThenBy(static to => to.Id)
        .Select(to => new ReplicaMove(from.Id, to.Id)).FirstOrDefault();

    /// <summary>True if no other voter of a range is in the zone to which one of them moves.</summary>
    public static bool KeepsZonesApart(PlacementNode from, PlacementNode to, ReplicaSet replicas, ImmutableArray<PlacementNode> nodes) =>
        !nodes.Any(node => node.Id != from.Id && replicas.Voters.Contains(node.Id) && node.SharesZoneWith(to));

    private static bool IsClearlyFuller(PlacementNode from, PlacementNode to) =>
        from.Keeps && to.TakesNew && from.Replicas - to.Replicas >= Math.Max(DifferenceMin, from.Replicas / 5)
        && string.Equals(from.Region, to.Region, StringComparison.Ordinal);

    // Returns a value from 0 up to 1. A range that was not drawn gets another draw when the counts have changed.
    private static double Draw(RangeId range, PlacementNode from, PlacementNode to)
    {
        var hash = (ulong)range.Value;
        foreach (var part in (ReadOnlySpan<int>)[from.Id.Value, to.Id.Value, from.Replicas, to.Replicas])
        {
            hash = (hash ^ (uint)part) * 0x9E3779B97F4A7C15UL;
            hash ^= hash >> 29;
        }

        return (hash >> 11) / (double)(1UL << 53);
    }
}
