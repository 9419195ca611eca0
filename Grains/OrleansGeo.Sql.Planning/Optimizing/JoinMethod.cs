using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>The planned left side of a join.</summary>
/// <param name="IsRestricted">Whether it has few rows, or a limit ends it early.</param>
internal readonly record struct JoinStart(Planned Planned, bool IsRestricted)
{
    /// <summary>Whether it has at most one row. Then it may also give the bounds of a look-up, because no range is read twice.</summary>
    public bool IsOneRow { get; init; }

    /// <summary>Whether it has the rows of some keys. Only then do look-ups in a system table cost less than a hash table of it.</summary>
    public bool IsFew { get; init; }

    public static JoinStart Plan(PlanNode node, Goal goal)
    {
        // An unrestricted side goes into a hash join, which would lose its order.
        var reach = RowEstimate.Of(node);
        var isRestricted = reach.IsRestricted();
        goal = isRestricted || goal.IsLimited ? goal.For(node.ColumnIds()) : Goal.None;
        var planned = PhysicalPlanner.Plan(node, goal);
        return new(planned, isRestricted || goal.EndsEarly(planned.Sorted)) { IsOneRow = reach == Reach.One, IsFew = reach <= Reach.Few };
    }
}

/// <summary>Chooses a look-up if the left side is restricted and a key or index fits, else a hash join, else nested loops.</summary>
internal static class JoinMethod
{
    public static Planned Plan(JoinKind kind, JoinStart start, PlanNode right, List<Expression> conjuncts)
    {
        var (left, ids) = (start.Planned, start.Planned.Node.ColumnIds());
        if (kind == JoinKind.Full || !LooksUp(start, right, conjuncts, ids))
        {
            var keys = Conjuncts.FindKeys(conjuncts, ids.Contains, right.ColumnIds().Contains);
            return new(
                new JoinNode(kind, left.Node, PhysicalPlanner.Plan(right, Goal.None).Node, Conjuncts.Combine(conjuncts)) { Keys = keys });
        }

        if (right.AsTable() is var (scan, own) && !own.Exists(Conjuncts.HasCorrelatedSubquery))
        {
            List<Expression> all = [.. own, .. conjuncts];
            var path = AccessChoice.Choose(scan, all, []).Path;
            path = path with { Hints = [.. path.Hints.Where(hint => !hint.Values.Any(value => value.Reads(ids)))] };

            // The source may return other rows, so the keys must be tested before a condition that can fail.
            var condition = And.Of(all.OrderBy(item => !item.IsMovable()));
            return left with { Node = new LookupJoinNode(kind, left.Node, scan with { Access = path }, condition, left.Sorted > 0) };
        }

        // The keys go below GROUP BY, PARTITION BY and other joins, so that only the groups of the left rows are computed.
        var correlated = PhysicalPlanner.Plan(FilterPushdown.Place(right, conjuncts), Goal.None).Node;
        return left with { Node = new ApplyNode(kind, left.Node, correlated, null) };
    }

    /// <summary>Returns the reach of the best table of the right side whose spans would depend on the left row, or null.</summary>
    public static Reach? FindLookup(PlanNode right, List<Expression> conjuncts, HashSet<int> left, JoinStart start = default)
    {
        if (conjuncts.Count == 0 || RowEstimate.Of(right) == Reach.One || right.IsVolatile())
        {
            return null;
        }

        var filters = FilterPushdown.Place(right, conjuncts).Descendants(entersSubqueries: false).OfType<FilterNode>();
        return filters.Min(filter => FindLookup(filter, left, start));
    }

    // The write of a row reads it by its key in any case. A scan of its table would also conflict with all other writers.
    private static bool LooksUp(JoinStart start, PlanNode right, List<Expression> conjuncts, HashSet<int> left) => start.IsRestricted
        ? FindLookup(right, conjuncts, left, start) is not null
        : right.AsTable() is { Scan.PrefersLookup: true } && FindLookup(right, conjuncts, left, start) == Reach.One;

    private static Reach? FindLookup(FilterNode filter, HashSet<int> left, JoinStart start)
    {
        if (filter.AsTable() is not var (scan, all))
        {
            return start.IsFew && SystemLookups.Find(filter)?.Value.Reads(left) == true ? Reach.Few : null;
        }

        var access = AccessChoice.Choose(scan, all, []);
        return access.Path.Prefix.Concat(start.IsOneRow ? access.Path.Bounds : [])
            .Any(condition => condition.Values.Any(value => value.Reads(left))) ? access.Reach : null;
    }
}
