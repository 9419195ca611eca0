using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The keys of a transaction of which some have the region goal and others the zone goal. The former must not depend on the one region of
/// the latter: neither for the record, nor for an intent that a recovery has to find.
/// <para>
/// So the anchor has the region goal, and the intents with the zone goal are written before the record is staged. A recovery does not look
/// for those. The anchor of a named request is fixed, and may have the zone goal. Its intents are then written in the same order, it is
/// committed explicitly, and it is answered once the intents with the region goal are resolved.
/// </para>
/// </summary>
internal sealed class MixedGoals
{
    /// <summary>Test builds only: the first key of a transaction is its anchor, although only others have the region goal.</summary>
    public const string BugAnchorsInZone = "goals.anchors-in-zone";

    /// <summary>Test builds only: a recovery has to find the intents with the zone goal too.</summary>
    public const string BugNeedsZoneIntents = "goals.needs-zone-intents";

    /// <summary>Test builds only: the record is staged although an intent with the zone goal has a later timestamp.</summary>
    public const string BugStagesBelowZone = "goals.stages-below-zone";

    /// <summary>Test builds only: a commit is acknowledged while only a range with the zone goal knows of it.</summary>
    public const string BugTrustsZoneRecord = "goals.trusts-zone-record";

    private readonly HashSet<long> _zonePartitions;

    private MixedGoals(HashSet<long> zonePartitions) => _zonePartitions = zonePartitions;

    /// <summary>Returns null if all keys have the same goal. One key of each partition is enough.</summary>
    public static MixedGoals? Of(SystemView view, ImmutableArray<Key> keys)
    {
        var (hasZone, hasRegion, previous) = (false, false, (long?)null);
        foreach (var key in keys)
        {
            var partition = TableKeys.TableOf(key.Span);
            var goal = partition == previous ? null : GoalOf(view, partition);
            (hasZone, hasRegion, previous) = (hasZone || goal == SurvivalGoal.Zone, hasRegion || goal == SurvivalGoal.Region, partition);
        }

        return hasZone && hasRegion
            ? new([.. keys.Select(static key => TableKeys.TableOf(key.Span)).Where(one => GoalOf(view, one) == SurvivalGoal.Zone)])
            : null;
    }

    /// <summary>Returns true for a key that survives the loss of a region.</summary>
    public bool HasRegionGoal(Key key) => !_zonePartitions.Contains(TableKeys.TableOf(key.Span));

    /// <summary>Returns those of some positions whose keys have one goal.</summary>
    public int[] PositionsOf(ImmutableArray<Key> keys, Range among, SurvivalGoal goal)
    {
        var (first, count) = among.GetOffsetAndLength(keys.Length);
        return [.. Enumerable.Range(first, count).Where(position => HasRegionGoal(keys[position]) == (goal == SurvivalGoal.Region))];
    }

    /// <summary>Returns the list of a record that is staged after all intents with the zone goal were written.</summary>
    public ImmutableArray<Key> ListAfterZoneIntents(GatewayServices core, WritePlan plan)
    {
        if (PlantedBug.Is(BugNeedsZoneIntents))
        {
            return ConcealedKeys.List(core, plan);
        }

        var written = ConcealedKeys.Count(plan.Keys.Where(key => !HasRegionGoal(key)).Select(key => ConcealedKeys.SpanAround(core, key)));
        return
        [
            .. ConcealedKeys.List(core, new(plan.Writes.RemoveAll(write => !HasRegionGoal(write.Key)), [])),
            .. written.Select(static one => CountedSpan.Written(one.Span).Encode()),
        ];
    }

    private static SurvivalGoal? GoalOf(SystemView view, long partition) => view.TableOf(partition) is not { Info: var table } ? null
        : view.DatabaseOrDropped(table.Database) is { } database ? TableGoals.Of(database.Spec, table)
        : table.Spec.Survive;
}
