using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Reads the rows at an inclusive bound apart from those beyond it, so that the next column of the index narrows them. The page after
/// <c>(a, b) &gt; (x, y)</c> then reads <c>a = x AND b &gt; y</c> and <c>a &gt; x</c>, and not all rows with <c>a = x</c>.
/// </summary>
internal sealed class BoundSplit(PhysicalPlanner planner, ScanNode scan, List<Expression> conjuncts)
{
    // Replicas do not aggregate or sort the rows of a union, so without a limit all its rows are sent.
    private const int SkippedPerMatchMin = 4;

    /// <summary>Returns null if a split would skip too few rows to pay for its second read.</summary>
    public Planned? TryPlan(Access access, Goal goal)
    {
        var path = access.Path;
        return path.Prefix.Length + 1 >= scan.Table.KeyOf(path.Index).Length || !path.Branches.IsEmpty
            || !conjuncts.Exists(static item => item is Or) ? null
            : path.Bounds.Where(IsInclusive).Select(bound => TrySplit(access, bound, goal)).FirstOrDefault(static plan => plan is not null);
    }

    private static bool IsInclusive(KeyCondition bound) =>
        bound is { Form: KeyForm.Values, Comparison: KeyComparison.LessOrEqual or KeyComparison.GreaterOrEqual };

    // Returns a condition with the same value for all rows that meet the equality.
    private static Expression Assume(Expression condition, Comparison equality) => condition switch
    {
        Comparison test when (test.Left, test.Right) == (equality.Left, equality.Right)
            || (test.Right, test.Left) == (equality.Left, equality.Right) => test.Operator.Holds(0) ? Constant.True : Constant.False,
        Junction => ConstantFolding.Simplify(condition.WithChildren([.. condition.Children.Select(child => Assume(child, equality))])),
        _ => condition,
    };

    private Planned? TrySplit(Access access, KeyCondition bound, Goal goal)
    {
        var (path, equality) = (access.Path, new Comparison(ComparisonOperator.Equal, bound.Operand, bound.Values[0]));
        var isShared = conjuncts.ToLookup(Conjuncts.MayBeCopied);
        List<Expression> atBound = [equality, .. isShared[true].SelectMany(item => Conjuncts.Of(Assume(item, equality)))];
        var narrowed = new AccessPaths(scan, atBound).Through(path.Index, goal.Order);
        if (!equality.MayBeCopied() || narrowed.Path.Prefix.Length + (narrowed.Path.Bounds.IsEmpty ? 0 : 1) < path.Prefix.Length + 2
            || !SkipsEnough(path, equality, goal.EndsEarly(access.Sorted)))
        {
            return null;
        }

        var isUpper = bound.Comparison == KeyComparison.LessOrEqual;
        List<Expression> beyond =
            [equality with { Operator = isUpper ? ComparisonOperator.Less : ComparisonOperator.Greater }, .. isShared[true]];
        var rest = new AccessPaths(scan, beyond).Through(path.Index, goal.Order);
        var (first, second) = (
            new AccessChoice(planner, scan, atBound).PlanThrough(narrowed, goal),
            new AccessChoice(planner, scan, beyond).PlanWith(rest, goal));
        var endsAtBound = rest.Path.Order != ReadOrder.Any && rest.Path.FirstSortKey(scan.Table)!.Descending != isUpper;
        var both = endsAtBound ? scan.Unite(second.Node, first.Node) : scan.Unite(first.Node, second.Node);
        return new(Conjuncts.Attach(both, [.. isShared[false]]), Math.Min(first.Sorted, second.Sorted));
    }

    private bool SkipsEnough(AccessPath path, Comparison equality, bool endsEarly)
    {
        // On average, a page begins in the middle of the rows at its bound.
        var table = planner.Estimates.Of(scan.Table);
        var skipped = table.RowsWhere(scan, [.. path.Prefix.Select(static one => one.ToExpression()), equality]) / 2;
        return planner.Costs.IsWorthACall(scan with { Access = path }, skipped)
            && (endsEarly || skipped > SkippedPerMatchMin * table.RowsWhere(scan, conjuncts));
    }
}
