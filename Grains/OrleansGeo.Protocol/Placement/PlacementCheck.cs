using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>
/// Checks whether ranges are placed as the records of their databases and tables require. The check is cheap and uses only what a node
/// knows, so a node needs no replica of the range. After a change of the records, it shows how far the data has followed. There are many
/// ranges but few kinds of placement, so each kind is checked once.
/// </summary>
/// <param name="view">The records.</param>
/// <param name="nodes">The nodes with their status.</param>
internal sealed class PlacementCheck(SystemView view, ImmutableArray<PlacementNode> nodes)
{
    private readonly Dictionary<PlacementKind, (string? Difference, string? Missing)> _results = [];

    /// <summary>
    /// Describes what is wrong with the placement of a range; null when it is right. A replica that moves to another node of its region is
    /// not wrong: replicas are rebalanced at any time, and an operation that waits for its ranges must not wait for that too.
    /// </summary>
    public string? Difference(RangeDescriptor range) =>
        Check(range).Difference is { } difference && !MovesForBalance(range) ? difference : null;

    /// <summary>The same, but null also if the range has all that a cluster of too few zones for any goal can give it.</summary>
    public string? CurableDifference(RangeDescriptor range) =>
        Difference(range) is { } difference && !(difference == MissingFor(range) && ReplicaPlacement.IsSmall(nodes)) ? difference : null;

    /// <summary>Describes which replicas are missing for the goal of a range; null when none is.</summary>
    public string? MissingFor(RangeDescriptor range) => Check(range).Missing;

    /// <summary>
    /// Returns what the records require of a range; null for system data and for tables that are gone. Also null for a dropped table that
    /// has lost its home: its ranges stay where they are until they are removed.
    /// </summary>
    internal static RangeNeeds? NeedsOf(SystemView view, RangeDescriptor range) =>
        view.TableOf(range.PartitionId) is { Info: var table } && view.DatabaseOrDropped(table.Database) is { } database
        && !IsOutdated(table, range) && (!view.Dropped.ContainsKey(table.Id) || DroppedTables.HasHome(view, table))
            ? TableNeeds.Of(
                database.Spec, view.Dropped.ContainsKey(table.Id) ? DroppedTables.FitTo(database.Spec, table) : table, range.PartitionId)
            : null;

    /// <summary>Returns where a range should be placed; null when nothing is required of it any more.</summary>
    internal static PlacementResult? Place(
        RangeSituation now, bool isSystem, RangeNeeds? needs, ImmutableArray<PlacementNode> nodes,
        Func<string, RegionRtts> distancesFrom, ReplicaMove? move = null) =>
        isSystem ? ReplicaPlacement.System(nodes, now.Replicas, now.LeasePreferences)
        : needs is null ? null
        : ReplicaPlacement.Place(new(nodes, distancesFrom(needs.HomeRegion), needs)
        {
            Today = now.Replicas,
            PreferencesToday = now.LeasePreferences,
            Move = move,
        });

    // The partition may have got another region since, and rows that must not follow it back to the earlier one.
    private static bool IsOutdated(TableDescriptor table, RangeDescriptor range) => table.Spec.Locality is TableLocality.RegionalByRow
        && range.MinSchemaVersion > table.SchemaVersion && range.MinSchemaVersion != RangeDescriptor.DroppedSchema;

    // Such a move adds a non-voter in a region that has a replica, and exchanges the two in a joint configuration. The voters before and
    // after the exchange are both right.
    private bool MovesForBalance(RangeDescriptor range)
    {
        var (voters, outgoing, nonVoters, witnesses) = range.Configuration;
        return IsRight(voters) && (outgoing.IsEmpty || IsRight(outgoing));

        bool IsRight(ImmutableArray<NodeId> half)
        {
            var regions = half.Select(RegionOf).ToHashSet(StringComparer.Ordinal);
            ImmutableArray<NodeId> others = [.. nonVoters.Where(node => regions.Add(RegionOf(node)))];
            ImmutableArray<NodeId> logOnly = [.. witnesses.Where(node => half.Contains(node) || others.Contains(node))];
            return Check(range with { Configuration = new(half, [], others, logOnly) }).Difference is null;
        }
    }

    private string RegionOf(NodeId node) => view.Nodes.TryGetValue(node, out var record) ? record.Region : string.Empty;

    private (string? Difference, string? Missing) Check(RangeDescriptor range)
    {
        var now = range.ToSituation(NodeId.None);
        var kind = new PlacementKind(
            range.Id == SystemKeys.RangeId, NeedsOf(view, range), now.Replicas,
            (now.IsJoint, now.Goal, now.IsGlobal, now.IsWitnessLogTruncated), string.Join(',', now.LeasePreferences));
        if (!_results.TryGetValue(kind, out var result))
        {
            // Ignore distances: a replica is not misplaced because it could be a little nearer.
            result = Place(now, kind.IsSystem, kind.Needs, nodes, static _ => RegionRtts.Unknown) switch
            {
                PlacementResult.Placed wanted => (RangePlanner.Difference(now, wanted, view.NameOf), wanted.Missing),
                PlacementResult.Refused refused => (refused.Missing, refused.Missing),
                _ => default,
            };
            _results.Add(kind, result);
        }

        return result;
    }

    private readonly record struct PlacementKind(
        bool IsSystem, RangeNeeds? Needs, ReplicaSet Replicas,
        (bool IsJoint, SurvivalGoal Goal, bool IsGlobal, bool IsWitnessLogTruncated) Declared, string Preferences);
}
