using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Orders adjacent inner joins. It begins at the most restricted table, and then prefers tables that it can look up.</summary>
internal sealed class JoinOrder
{
    /// <summary>With more inputs than this, only so many compete for each place.</summary>
    private const int CandidatesMax = 8;

    private readonly List<PlanNode> _inputs = [];
    private readonly List<Expression> _conjuncts = [];

    /// <summary>The conjuncts that can fail, inner ones first. They stand above all joins.</summary>
    private readonly List<Expression> _last = [];

    private readonly Dictionary<Expression, int[]> _columnsOf = new(ReferenceEqualityComparer.Instance);

    public static Planned Plan(JoinNode join, Goal goal)
    {
        join = ReverseSemiJoin(join) ?? join;
        if (join.Kind != JoinKind.Inner)
        {
            var start = JoinStart.Plan(join.Left, join.Kind == JoinKind.Full ? Goal.None : goal);
            return JoinMethod.Plan(join.Kind, start, join.Right, Conjuncts.Of(join.Condition));
        }

        var order = new JoinOrder();
        order.Collect(join);
        return order.Build(goal);
    }

    /// <summary>Makes <c>x IN (few rows)</c> an inner join with the distinct values, so that the join can begin there.</summary>
    private static JoinNode? ReverseSemiJoin(JoinNode join)
    {
        if (join.Kind != JoinKind.Semi)
        {
            return null;
        }

        var (left, right, conjuncts) = (new Candidate(join.Left), new Candidate(join.Right), Conjuncts.Of(join.Condition));
        if (!(right.Reach.IsRestricted() && right.Reach < left.Reach) && !Narrows(right, left, conjuncts, conjuncts, left.Columns))
        {
            return null;
        }

        var keys = Conjuncts.FindKeys(conjuncts, join.Left.ColumnIds().Contains, join.Right.ColumnIds().Contains);
        return keys.IsEmpty || keys.Length < conjuncts.Count || conjuncts.Exists(item => item is Prefilter || !item.IsMovable()) ? null
            : new(JoinKind.Inner, join.Left, new DistinctNode(join.Right, [.. keys.Select(key => key.Right)]), join.Condition);
    }

    /// <summary>
    /// Tells if a small input, which must be read in any case, completes the key of a table that has only the first columns of it. Without
    /// that input, such a prefix may select many rows, such as all orders of a warehouse.
    /// </summary>
    /// <param name="input">The input.</param>
    /// <param name="table">The table.</param>
    /// <param name="between">The conjuncts that connect the two.</param>
    /// <param name="all">The conjuncts that connect the input with any other.</param>
    /// <param name="others">The columns of all other inputs.</param>
    private static bool Narrows(Candidate input, Candidate table, List<Expression> between, List<Expression> all, HashSet<int> others) =>
        table.Reach == Reach.Few
        && (input.Reach == Reach.Few || !input.Node.Descendants(entersSubqueries: false).OfType<ScanNode>().Any())
        && JoinMethod.FindLookup(table.Node, between, input.Columns) is not null && JoinMethod.FindLookup(input.Node, all, others) is null;

    private void Collect(PlanNode node)
    {
        PlanTraversal.CheckStack();
        if (node is JoinNode { Kind: JoinKind.Inner } join)
        {
            Collect(join.Left);
            Collect(join.Right);
            _conjuncts.AddRange(Conjuncts.Of(join.Condition));
        }
        else if (node is FilterNode { Input: JoinNode { Kind: JoinKind.Inner }, Condition.IsVolatile: false } filter)
        {
            Collect(filter.Input);
            _last.AddRange(Conjuncts.Of(filter.Condition));
        }
        else
        {
            _inputs.Add(node);
        }
    }

    private Planned Build(Goal goal)
    {
        var remaining = _inputs.ConvertAll(input => new Candidate(input));
        var all = remaining.SelectMany(input => input.Columns).ToHashSet();
        foreach (var conjunct in _conjuncts)
        {
            _columnsOf[conjunct] = [.. conjunct.FindColumns().Select(column => column.Column).Where(all.Contains).Distinct()];
        }

        var first = remaining.MinBy(input => input.Reach)!;
        first = remaining.Take(CandidatesMax).FirstOrDefault(input => input != first && Narrows(
            input, first, FindReady(first, input.Columns), _conjuncts.FindAll(item => item.Reads(input.Columns)),
            [.. all.Except(input.Columns)])) ?? first;
        if (first.Reach > Reach.Few && goal is { IsLimited: true, Order.IsEmpty: false })
        {
            first = remaining.Find(input => GivesOrder(input.Node, goal)) ?? first;
        }

        var (start, joined) = (JoinStart.Plan(first.Node, goal), new HashSet<int>(first.Columns));
        remaining.Remove(first);
        while (remaining.Count > 0)
        {
            var next = remaining.Count == 1 ? remaining[0] : Competitors(remaining, joined).MinBy(input => Rank(input, joined, start))!;
            remaining.Remove(next);
            if (!start.IsOneRow && next.Reach != Reach.One && FindReady(next, joined).Count == 0)
            {
                next = JoinConnected(next, remaining);
            }

            var conjuncts = FindReady(next, joined);
            start = start with
            {
                Planned = JoinMethod.Plan(JoinKind.Inner, start, next.Node, conjuncts),
                IsOneRow = start.IsOneRow && next.Reach == Reach.One,
            };
            Remove(conjuncts);
            joined.UnionWith(next.Columns);
        }

        return start.Planned with { Node = Conjuncts.Attach(start.Planned.Node, _last) };
    }

    private static bool GivesOrder(PlanNode node, Goal goal) =>
        goal.Order[0].Value is ColumnRef column && node.Descendants(entersSubqueries: false).Any(table =>
            table.AsTable() is var (scan, conjuncts) && scan.ColumnIds().Contains(column.Column)
            && AccessChoice.Choose(scan, conjuncts, goal.Order[..1]).Sorted > 0);

    /// <summary>Prefers the inputs that a conjunct connects with the joined ones, because any other makes a cross product.</summary>
    private List<Candidate> Competitors(List<Candidate> remaining, HashSet<int> joined)
    {
        if (remaining.Count <= CandidatesMax)
        {
            return remaining;
        }

        var connected = _conjuncts.Select(item => _columnsOf[item]).Where(ids => Array.Exists(ids, joined.Contains))
            .SelectMany(ids => ids).ToHashSet();
        return [.. remaining.OrderBy(input => !connected.Overlaps(input.Columns)).Take(CandidatesMax)];
    }

    /// <summary>
    /// Joins an input with the remaining ones that conjuncts connect to it, and removes them. After a cross product with the input alone,
    /// these joins would be repeated for each row of the other side.
    /// </summary>
    private Candidate JoinConnected(Candidate input, List<Candidate> remaining)
    {
        while (remaining.Find(other => FindReady(other, input.Columns).Count > 0) is { } connected)
        {
            var conjuncts = FindReady(connected, input.Columns);
            input = new(new JoinNode(JoinKind.Inner, input.Node, connected.Node, Conjuncts.Combine(conjuncts)));
            Remove(conjuncts);
            remaining.Remove(connected);
        }

        return input;
    }

    private void Remove(List<Expression> conjuncts) =>
        _conjuncts.RemoveAll(new HashSet<Expression>(conjuncts, ReferenceEqualityComparer.Instance).Contains);

    private List<Expression> FindReady(Candidate input, HashSet<int> joined) =>
        _conjuncts.FindAll(item => Array.TrueForAll(_columnsOf[item], id => joined.Contains(id) || input.Columns.Contains(id)));

    private (int Method, Reach Lookup, Reach Own) Rank(Candidate input, HashSet<int> joined, JoinStart start)
    {
        var conjuncts = FindReady(input, joined);
        return start.IsRestricted && JoinMethod.FindLookup(input.Node, conjuncts, joined, start) is { } lookup
            ? (1, lookup, input.Reach)
            : (input.Reach == Reach.One ? 0
                : !Conjuncts.FindKeys(conjuncts, joined.Contains, input.Columns.Contains).IsEmpty ? 2
                : conjuncts.Count > 0 ? 3 : 4, input.Reach, input.Reach);
    }

    private sealed record Candidate(PlanNode Node, HashSet<int> Columns, Reach Reach)
    {
        public Candidate(PlanNode node)
            : this(node, node.ColumnIds(), RowEstimate.Of(node))
        {
        }
    }
}
