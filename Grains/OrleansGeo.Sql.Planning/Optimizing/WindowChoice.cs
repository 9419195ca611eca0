using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Plans a window. If only its first rows are needed, an input that is already sorted lets it end early.</summary>
internal sealed class WindowChoice(PhysicalPlanner planner, WindowNode window)
{
    public Planned Plan(Goal goal)
    {
        var whole = new Planned(window with { Input = planner.Plan(window.Input, Goal.None).Node }, SortedWithoutPartitions(goal));
        return planner.IsHurried ? whole : planner.Cheapest(goal, whole, TryPlanSorted(goal));
    }

    private Planned? TryPlanSorted(Goal goal)
    {
        var (rows, partitions) = (IsInOrderOf(goal) ? goal.Rows : double.PositiveInfinity, OrderOfPartitions(goal));
        var mayStream = !window.NeedsWholePartitions && window.Partition.All(static value => value is ColumnRef);
        var order = mayStream ? [.. partitions, .. window.Order.TakeWhile(static key => key.Value is ColumnRef)] : partitions;
        if (order.IsEmpty || (double.IsInfinity(rows) && window is not { Last: not null, Partition: [] })
            || !LimitPushdown.MaySkipRows(window))
        {
            return null;
        }

        var input = planner.Plan(window.Input, new(order, planner.Estimates.RowsTakenBy(WithSorted(order.Length), rows)));
        var sorted = WithSorted(input.Sorted) with { Input = input.Node };
        var result = mayStream && input.Sorted >= partitions.Length ? [.. partitions, .. window.Order] : sorted.InputOrder;
        return input.Sorted == 0 ? null : new(sorted, Math.Max(SortedWithoutPartitions(goal), goal.SortedBy(result)));

        WindowNode WithSorted(int keys) =>
            window with { InputOrder = [.. partitions.Take(keys)], Presorted = Math.Max(0, keys - partitions.Length) };
    }

    private bool IsInOrderOf(Goal goal) => goal.Order.IsEmpty || IsOfPartition(goal.Order[0]) || SortedWithoutPartitions(goal) > 0;

    // The keys of the goal come first.
    private ImmutableArray<SortKey> OrderOfPartitions(Goal goal)
    {
        var wanted = goal.Order.TakeWhile(IsOfPartition).ToList();
        var others = window.Partition.Where(value => value is ColumnRef && !wanted.Exists(key => key.Value == value));
        return [.. wanted, .. others.Select(static value => new SortKey(value, Descending: false, NullsFirst: true))];
    }

    private bool IsOfPartition(SortKey key) => key.Value is ColumnRef && window.Partition.Contains(key.Value);

    private int SortedWithoutPartitions(Goal goal) => goal.Order.IsEmpty || !WindowLimits.Follows(window, goal.Order[..1]) ? 0
        : Math.Max(1, goal.SortedBy(window.Order));
}
