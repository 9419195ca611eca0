using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Plans the first rows in the order of an enum. An index does not have that order, so the plan reads one label after the other, until a
/// limit ends it. Each label without rows costs a call, so the table must be near.
/// </summary>
/// <param name="isAllowed">Tells if a label may be read in a way.</param>
internal sealed class LabelOrder(PhysicalPlanner planner, ScanNode scan, List<Expression> conjuncts, Predicate<Access> isAllowed)
{
    /// <summary>Returns null if the goal has another order, or if no index finds the rows of each label.</summary>
    public Planned? TryPlan(Goal goal)
    {
        if (goal is not { IsLimited: true, Order: [{ Value: ColumnRef { Type.Enum: not null } column } key, ..] }
            || new KeyConditions(scan).PartsOf(column) is not [var part, ..] || EnumLabels.Of(column.Type) is not [_, ..] labels
            || (new AccessPaths(scan, conjuncts) is var paths && paths.Conditions.Any(one => one.Column == part && one.IsSingleValue))
            || !conjuncts.TrueForAll(Conjuncts.IsRepeatable) || planner.Costs.IsFar(scan) || !planner.Estimates.Of(scan.Table).HasSample)
        {
            return null;
        }

        var own = ConditionsOn(column);
        List<Expression> tests =
            [.. (key.Descending ? labels.Reverse() : labels).Select(label => TestOf(column, label, own)).OfType<Expression>()];
        if (paths.CanBeNull(column, part))
        {
            tests.Insert(key.NullsFirst ? 0 : tests.Count, new IsNull(column));
        }

        List<Planned> branches =
            [.. tests.Select(test => PlanBranch(test, part, goal)).TakeWhile(static plan => plan is not null).OfType<Planned>()];
        return branches.Count == 0 || branches.Count < tests.Count ? null
            : new(branches.Select(static branch => branch.Node).Aggregate(scan.Unite), branches.Min(static branch => branch.Sorted));
    }

    // The rows of a label that the conditions exclude are not read. Returns null if that is known before the execution.
    private static Comparison? TestOf(ColumnRef column, Expression label, List<Expression> own)
    {
        var passes = Conjuncts.Combine(own.Select(item => item.ReplaceColumns(one => one.Column == column.Column ? label : null)));
        var value = passes is null ? label : EnumLabels.IfTrue(passes, label);
        return value is null ? null : new(ComparisonOperator.Equal, column, value);
    }

    // A function or a cast of a label could fail, or depend on the settings.
    private List<Expression> ConditionsOn(ColumnRef column)
    {
        var others = scan.ColumnIds();
        others.Remove(column.Column);
        return conjuncts.FindAll(item => !item.Reads(others) && item.Reads([column.Column])
            && !item.Contains(node => node is Call or Cast or WaitingCall && node.Reads([column.Column])));
    }

    private Planned? PlanBranch(Expression test, SqlIndexColumn part, Goal goal)
    {
        List<Expression> all = [test, .. conjuncts];
        var choice = new AccessChoice(planner, scan, all);
        Planned?[] ways =
        [
            .. new AccessPaths(scan, all).Find(goal.Order)
                .Where(access => access.Path.Prefix.Any(condition => condition.Column == part) && isAllowed(access))
                .Select(access => choice.PlanWith(access with { Sorted = Math.Max(1, access.Sorted) }, goal)),
        ];
        return ways.Length == 0 ? null : planner.Cheapest(goal, ways);
    }
}
