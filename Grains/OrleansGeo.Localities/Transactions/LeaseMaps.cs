using System.Collections.Frozen;

namespace OrleansGeo.Localities;

/// <summary>The ranges that are asked for the timestamp of a snapshot.</summary>
internal enum SnapshotReach
{
    /// <summary>All ranges of the database.</summary>
    Whole,

    /// <summary>The same, but only if they are few, and all their leases are in this region.</summary>
    Cheap,

    /// <summary>Those that are at home in this region.</summary>
    Nearby,
}

/// <summary>The ranges of a database, divided by the nodes that probably have their leases.</summary>
/// <param name="Partitions">The partitions that these ranges cover.</param>
/// <param name="Calls">The question for each node.</param>
internal sealed record LeaseMap(FrozenSet<long> Partitions, (NodeId Node, RangeOperation.ConfirmLeases Ask)[] Calls);

/// <summary>Keeps the <see cref="LeaseMap"/> of each database. A map is a hint: the nodes confirm its leases at each use.</summary>
internal sealed class LeaseMaps(GatewayServices core)
{
    /// <summary>Test builds only: the snapshot of a region is below a commit that another region has moved up.</summary>
    public const string BugTrustsIntents = "snapshots.trusts-intents";

    /// <summary>With more ranges, asking them is not cheap even in this region.</summary>
    public const int CheapRangesMax = 1_000;

    // No view shows that the last lease has come back to this region.
    private static readonly TimeSpan s_ageMax = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, FrozenSet<long>> _partitions = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Database, SnapshotReach Reach), (LeaseMap? Map, long MadeAt)> _maps = [];
    private object? _tables;
    private object? _ranges;

    /// <summary>Returns null if a range is unknown or unavailable, or if the map must be cheap and is not.</summary>
    public LeaseMap? Find(string database, SnapshotReach reach)
    {
        FollowView();
        if (_maps.TryGetValue((database, reach), out var kept) && core.Host.Time.GetElapsedTime(kept.MadeAt) < s_ageMax
            && (kept.Map is null ? reach == SnapshotReach.Cheap : AreLive(kept.Map)))
        {
            return kept.Map;
        }

        var map = TryDivide(PartitionsOf(database), reach);
        _maps[(database, reach)] = (map, core.Host.Time.GetTimestamp());
        return map;
    }

    /// <summary>Drops the map of a database, because a lease has moved.</summary>
    public void Forget(string database, SnapshotReach reach) => _maps.Remove((database, reach));

    /// <summary>Lets a database have no cheap map for a moment, or until <see cref="Forget"/>.</summary>
    public void Suspend(string database) => _maps[(database, SnapshotReach.Cheap)] = (null, core.Host.Time.GetTimestamp());

    public bool IsHere(NodeId node) => core.RegionOf(node) == core.Host.Self.Region;

    private void FollowView()
    {
        var view = core.View;
        if (!ReferenceEquals(_tables, view.Tables))
        {
            (_tables, _ranges) = (view.Tables, null);
            _partitions.Clear();
        }

        if (!ReferenceEquals(_ranges, view.RangesByStart))
        {
            _ranges = view.RangesByStart;
            _maps.Clear();
        }
    }

    private bool AreLive(LeaseMap map) => Array.TrueForAll(map.Calls, call => core.Host.IsLive(call.Node));

    private FrozenSet<long> PartitionsOf(string database)
    {
        if (!_partitions.TryGetValue(database, out var partitions))
        {
            partitions = _partitions[database] = core.View.ListedTablesOf(database).SelectMany(static table => table.Info.Partitions)
                .Where(static one => one.Region.Length > 0).Select(static one => one.Id).ToFrozenSet();
        }

        return partitions;
    }

    private LeaseMap? TryDivide(FrozenSet<long> all, SnapshotReach reach)
    {
        var mustBeCheap = reach == SnapshotReach.Cheap;
        var partitions = reach == SnapshotReach.Nearby ? all.Where(IsAtHome).ToFrozenSet() : all;
        if (mustBeCheap && partitions.Count > CheapRangesMax)
        {
            return null;
        }

        var (byNode, count) = (new SortedDictionary<NodeId, List<RangePart>>(), 0);
        foreach (var span in partitions.Order().Select(TableKeys.Span))
        {
            if (!core.Router.TryCover(core.View, span, out var ranges) || (mustBeCheap && (count += ranges.Count) > CheapRangesMax))
            {
                return null;
            }

            foreach (var range in ranges)
            {
                var node = LeaseholderOf(range);
                if (!node.IsSome || (mustBeCheap && !IsHere(node)) || core.Availability.LossOf(range.Configuration) != RangeLoss.None)
                {
                    return null;
                }

                byNode.TryAdd(node, []);
                byNode[node].Add(new(range.Id, range.Span.Intersect(span), range.Generation, SchemaVersion: 0));
            }
        }

        var ask = new RangeOperation.ConfirmLeases([]) { SkipsIntents = reach == SnapshotReach.Nearby && !PlantedBug.Is(BugTrustsIntents) };
        return new(partitions, [.. byNode.Select(one => (one.Key, ask with { Parts = [.. one.Value] }))]);
    }

    private bool IsAtHome(long partition) => core.View.TableOf(partition)!.Info is { Spec.Locality: not TableLocality.Global } table
        && table.HomeOf(partition) == core.Host.Self.Region;

    private NodeId LeaseholderOf(RangeDescriptor range) =>
        core.LeaseholderHint(range.Id) is { IsSome: true } known && core.Host.IsLive(known) ? known : LeaseholderGuess.Of(core, range);
}
