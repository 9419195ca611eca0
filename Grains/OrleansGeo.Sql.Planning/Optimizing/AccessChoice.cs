using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Chooses the way to the rows of one table: its primary key, an index, or for an OR several of these.</summary>
internal sealed class AccessChoice(PhysicalPlanner planner, ScanNode scan, List<Expression> conjuncts)
{
    /// <summary>Each branch is a read of its own, and tests all earlier branches.</summary>
    private const int BranchesMax = 8;

    // The plan for each OR examines all other conjuncts.
    private const int TriedUnionsMax = 8;

    private readonly AccessPaths _paths = new(scan, conjuncts);

    /// <summary>True if the branches of an OR may be read one after the other.</summary>
    public static bool MayUnite(Or or) => or.Operands.Length <= BranchesMax && or.MayBeCopied();

    public Planned Plan(Goal goal)
    {
        var candidates = Candidates(goal.Order, planner.IsHurried ? null : BranchSpans.Find(scan, conjuncts));

        // The plan decides for which rows a condition has its effects, so it must not change with the data.
        if (candidates[0].IsUniqueMatch || conjuncts.Exists(Effects.HasEffects))
        {
            return PlanWith(candidates[0], goal);
        }

        var unions = planner.IsHurried ? [] : PlanUnions();

        // A guess must not decide against the way that fixes most.
        if (candidates.Count + unions.Count > 1 && !planner.Estimates.Of(scan.Table).HasSample)
        {
            return candidates[0].Path.IsFullScan && unions.Count > 0 ? unions[0] : PlanWith(candidates[0], goal);
        }

        // A scan that is the same for all outer rows is read whole, to be cached.
        var hasCorrelated = candidates.Exists(IsCorrelated);
        var byLabels = planner.IsHurried ? null : new LabelOrder(planner, scan, conjuncts, IsAllowed).TryPlan(goal);
        return planner.Cheapest(goal, [.. candidates.Where(IsAllowed).Select(access => PlanThrough(access, goal)), .. unions, byLabels]);

        bool IsAllowed(Access access) => !hasCorrelated || IsCorrelated(access) || !(goal.IsLimited || access.Path.IsFullScan);
    }

    /// <summary>Returns the plan for one way, with the conjuncts as its filter.</summary>
    public Planned PlanThrough(Access access, Goal goal) =>
        new BoundSplit(planner, scan, conjuncts).TryPlan(access, goal) ?? PlanWith(access, goal);

    /// <summary>Returns the plan that reads a way with one scan.</summary>
    public Planned PlanWith(Access access, Goal goal)
    {
        var endsEarly = goal.EndsEarly(access.Sorted) && conjuncts.TrueForAll(item => item is Not { Operand: IsNull });
        return new(Conjuncts.Attach(scan with { Access = access.Path with { EndsEarly = endsEarly } }, conjuncts), access.Sorted);
    }

    /// <summary>Returns the cheapest way whose spans depend on the row of another input, or null.</summary>
    /// <param name="left">The columns of that input.</param>
    /// <param name="acceptsBounds">Whether it is enough that the row gives a bound.</param>
    public Access? FindLookup(HashSet<int> left, bool acceptsBounds)
    {
        var lookups = Candidates([]).FindAll(access => access.Path.Prefix.Concat(acceptsBounds ? access.Path.Bounds : [])
            .Any(condition => condition.Values.Any(value => value.Reads(left))));
        if (lookups is [] or [_] or [{ IsUniqueMatch: true }, ..] || !planner.Estimates.Of(scan.Table).HasSample)
        {
            return lookups.FirstOrDefault();
        }

        return lookups.Select(access => (Access: access, Cost: planner.Costs.OfLookup(scan with { Access = access.Path }, conjuncts)))
            .Aggregate(static (best, next) => 1.2 * next.Cost.Work < best.Cost.Work ? next : best).Access;
    }

    private bool IsCorrelated(Access access) => access.Path.Prefix.SelectMany(static condition => condition.Values)
        .SelectMany(PlanTraversal.FindColumns).Any(planner.Varies);

    private static (int Fixed, bool HasBounds) NarrownessOf(AccessPath path) =>
        path.Branches is [var first, ..] ? NarrownessOf(first) : (path.Prefix.Length, !path.Bounds.IsEmpty);

    // The order of the list decides between ways of about the same cost: the more a way fixes, the better it will age.
    private List<Access> Candidates(ImmutableArray<SortKey> order, BranchSpans? branches = null) =>
    [
        .. (branches is null ? [] : _paths.Find([]).Select(branches.Narrow).OfType<Access>()).Concat(_paths.Find(order))
            .Where(static access => access.Path is { Index: null } or { IsFullScan: false } or { NotNull: not null } || access.Sorted > 0)
            .OrderByDescending(static access => (access.IsOneRow, access.IsUniqueMatch, NarrownessOf(access.Path), access.Sorted)),
    ];

    // Only some are tried, so those that need no other conjunct for their spans come first.
    private List<Planned> PlanUnions() =>
    [
        .. conjuncts.OfType<Or>().Where(or => MayUnite(or) && or.Operands.All(MayNarrowSpans))
            .OrderBy(or => !or.Operands.All(branch => HasSpans(new(scan, Conjuncts.Of(branch))))).Take(TriedUnionsMax)
            .Select(PlanUnion).OfType<Planned>().Take(2),
    ];

    private static bool HasSpans(AccessPaths paths) => paths.Find([]).Any(static one => !one.Path.IsFullScan);

    // It examines only the branch, and is true whenever NarrowsSpans is.
    private bool MayNarrowSpans(Expression branch)
    {
        var own = new AccessPaths(scan, Conjuncts.Of(branch));
        return HasSpans(own) || own.Conditions.Any(condition => condition.IsOnKeyOf(scan));
    }

    // Each branch leaves out the rows of the earlier ones, so no row comes twice, and nothing is held in memory.
    private Planned? PlanUnion(Or or)
    {
        var isShared = conjuncts.Where(item => !ReferenceEquals(item, or)).ToLookup(Conjuncts.MayBeCopied);
        if (!or.Operands.All(branch => NarrowsSpans(Conjuncts.Of(branch), [.. isShared[true]])))
        {
            return null;
        }

        // Values of one column are spans of one index.
        if (_paths.Find([]).Any(access => access.Path.Prefix.Any(condition => or.Operands.All(branch =>
            new AccessPaths(scan, [branch]).Conditions is [var only] && only.Column == condition.Column))))
        {
            return null;
        }

        var branches = or.Operands.Select((branch, index) =>
        {
            var excluded = or.Operands[..index].Select(static earlier => new IsDistinct(earlier, Constant.True));
            var choice = new AccessChoice(planner, scan, [.. Conjuncts.Of(branch), .. excluded, .. isShared[true]]);
            return choice.PlanWithSpans();
        }).OfType<PlanNode>().ToList();
        return branches.Count < or.Operands.Length ? null : new(Conjuncts.Attach(branches.Aggregate(scan.Unite), [.. isShared[false]]));
    }

    // The other conjuncts may fix the first columns of the branch's index, such as a tenant.
    private bool NarrowsSpans(List<Expression> branch, List<Expression> others)
    {
        var own = new AccessPaths(scan, branch);
        return HasSpans(own)
            || (own.Conditions.Count > 0 && new AccessPaths(scan, [.. branch, .. others]).Find([])
                .SelectMany(static one => one.Path.Prefix.Concat(one.Path.Bounds))
                .Any(used => own.Conditions.Any(condition => condition.Column == used.Column)));
    }

    // Returns null if the proof for a partial index is too long with the further conjuncts.
    private PlanNode? PlanWithSpans() => Candidates([]).FindAll(static one => !one.Path.IsFullScan) is [_, ..] ways
        ? planner.Cheapest(Goal.None, [.. ways.Select(access => PlanWith(access, Goal.None))]).Node
        : null;
}
