using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Takes out of an OR what all its branches require, so that a join finds its keys and each table its own conditions. In
/// <c>a = b AND x = 1 AND y = 1 OR a = b AND x = 2 AND y = 2</c> these are <c>a = b</c>, <c>x = 1 OR x = 2</c>, and the same for y.
/// </summary>
internal static class OrFactors
{
    private const int BranchesMax = 64;
    private const int TablesMax = 16;

    public static PlanNode Apply(PlanNode node) => node switch
    {
        FilterNode filter when HasOr(filter.Condition) => filter with { Condition = Factor(filter.Condition, filter.Input) },
        JoinNode { Condition: { } condition } join when HasOr(condition) => join with { Condition = Factor(condition, join) },
        _ => node,
    };

    private static bool HasOr(Expression condition) => Conjuncts.Of(condition).Exists(static item => item is Or);

    private static Expression Factor(Expression condition, PlanNode rows) =>
        And.Of(Conjuncts.Of(condition).SelectMany(item => item is Or { Operands.Length: <= BranchesMax } or ? Factor(or, rows) : [item]));

    private static List<Expression> Factor(Or or, PlanNode rows)
    {
        var branches = or.Operands.Select(Conjuncts.Of).ToList();
        if (branches.TrueForAll(static branch => branch.Count == 1) || or.HasEffects())
        {
            return [or];
        }

        // An earlier conjunct of its branch may keep a common one from failing, so such a one stays there, and gets a prefilter.
        var common = branches.Skip(1).Aggregate(branches[0].Where(Conjuncts.IsRepeatable), Enumerable.Intersect).ToList();
        var moved = common.FindAll(Conjuncts.IsMovable);
        var isMoved = moved.ToHashSet();
        var rest = branches.ConvertAll(branch => branch.FindAll(item => !isMoved.Contains(item)));
        if (rest.Exists(static branch => branch.Count == 0))
        {
            return moved;
        }

        var remainder = Or.Of(rest.Select(And.Of));
        return [.. Conjuncts.MakeMovable(common), .. TablesOf(rows).Take(TablesMax).SelectMany(table => Restrict(rest, table)), remainder];
    }

    private static IEnumerable<HashSet<int>> TablesOf(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node is not JoinNode join ? []
            : join.Inputs.SelectMany(static input => input is JoinNode ? TablesOf(input) : [input.ColumnIds()]);
    }

    // Returns what follows for one table, if each branch has a condition on it alone, and the OR has others too.
    private static Expression[] Restrict(List<List<Expression>> branches, HashSet<int> table)
    {
        var own = branches.ConvertAll(branch => branch.FindAll(item => item.IsMovable() && item.IsRepeatable()
            && item.FindColumns() is { Count: > 0 } columns && columns.TrueForAll(column => table.Contains(column.Column))));
        return own.Exists(static branch => branch.Count == 0) || own.Sum(static one => one.Count) == branches.Sum(static one => one.Count)
            ? []
            : [Or.Of(own.Select(And.Of).Distinct())];
    }
}
