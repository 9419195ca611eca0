using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Chooses the anchor of a transaction, beside which its record is stored. It is the first written key, unless that key must stay in its
/// <see cref="Domicile"/> or has the lower of <see cref="MixedGoals"/>. Then it is a key without a row.
/// </summary>
internal static class TransactionAnchors
{
    /// <summary>Test builds only: the first key of a transaction is its anchor, although it must not be stored beside the others.</summary>
    public const string BugAnchorsAtRow = "domicile.anchors-at-row";

    /// <summary>Returns an anchor without a row for a plan and its shared locks; null if the first key may be the anchor.</summary>
    public static Key? Choose(GatewayServices core, WritePlan plan, ImmutableArray<Key> locked) =>
        ForGoals(core, plan.KeysOfPartitions.AddRange(locked))
        ?? (plan.KeysOfPartitions.All(other => Domicile.MayBeStoredBeside(core, plan.Keys[0], other)) || PlantedBug.Is(BugAnchorsAtRow)
            ? null
            : Beside(core, plan.Keys[0]));

    /// <summary>Returns the plan with the anchor that it needs.</summary>
    public static async ValueTask<WritePlan> AddAsync(GatewayServices core, WritePlan plan)
    {
        if (Choose(core, plan, locked: []) is not { } anchor)
        {
            return plan;
        }

        return await core.RunAsync(LargePlan.Of(plan, core.Host.TransactionPartBytes) is not null, () => plan.WithAnchor(anchor));
    }

    /// <summary>Returns the plan with the anchor that it needs if it also locks some keys.</summary>
    public static WritePlan AddForLocks(GatewayServices core, WritePlan plan, ImmutableArray<Key> locked) =>
        !locked.IsEmpty && plan.AddedAnchors == 0 && ForGoals(core, [.. plan.KeysOfPartitions, .. locked]) is { } anchor
            ? plan.WithAnchor(anchor)
            : plan;

    private static Key? ForGoals(GatewayServices core, ImmutableArray<Key> keys) =>
        MixedGoals.Of(core.View, keys) is { } goals && !goals.HasRegionGoal(keys[0]) && !PlantedBug.Is(MixedGoals.BugAnchorsInZone)
            ? Beside(core, keys.First(goals.HasRegionGoal))
            : null;

    private static Key Beside(GatewayServices core, Key key) =>
        TableKeys.Row(TableKeys.TableOf(key.Span), SequenceCounter.Index, Datum.FromUuid(new(core.RandomId().AsSpan())));
}
