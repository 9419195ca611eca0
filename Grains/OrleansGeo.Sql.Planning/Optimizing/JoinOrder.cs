using System.Numerics;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Orders adjacent inner joins. It extends the cheapest ways to join some inputs by one more input, until all are joined. With few inputs
/// it misses no order in which each join adds one input.
/// </summary>
internal sealed class JoinOrder
{
    /// <summary>The number of ways that are extended in each round, times the square of the number of inputs.</summary>
    private const int SearchSize = 2_000;

    /// <summary>Only so many inputs compete for each place.</summary>
    private const int CandidatesMax = 12;

    private readonly PhysicalPlanner _planner;
    private readonly JoinNode _join;
    private readonly EqualColumns _equal;
    private readonly List<Input> _inputs = [];
    private readonly List<Link> _links = [];

    /// <summary>The conjuncts that can fail, inner ones first. They stand above all joins.</summary>
    private readonly List<Expression> _last = [];

    private readonly Dictionary<int, Input> _inputOfColumn = [];
    private readonly Dictionary<(BigInteger Input, BigInteger Neighbors, bool IsOneRow), JoinStep> _steps = [];

    public JoinOrder(PhysicalPlanner planner, JoinNode join)
    {
        (_planner, _join) = (planner, join);
        var (nodes, conjuncts) = (new List<PlanNode>(), new List<Expression>());
        Collect(join, nodes, conjuncts);
        nodes.ForEach(node => AddInput(NullKeys.Skip(node, conjuncts, planner.Estimates)));
        _equal = new(conjuncts.FindAll(AddConjunct), _inputOfColumn.GetValueOrDefault);
        foreach (var implied in _equal.Implied)
        {
            AddConjunct(implied);
        }
    }

    public Planned Plan(Goal goal)
    {
        // Joins can keep the order of the first input, and a limit ends them early.
        var share = Math.Min(1, goal.Rows / _planner.Estimates.RowsOf(_join));
        var forGoal = goal == Goal.None || _planner.IsHurried ? null
            : Search([.. _inputs.Select(input => Begin(input, goal, share)).OfType<Way>()], MayHashForGoal);
        var any = Search([.. _inputs.Select(input => Begin(input, Goal.None, share: 1)!)], mayHash: static (_, _) => true);
        return _planner.Cheapest(goal, forGoal is null ? null : Build(forGoal), Build(any!));

        bool MayHashForGoal(Way way, JoinStep step) => share < 1 && step.MayHashInOrder(way.Rows / share);
    }

    // Returns true if it links inputs.
    private bool AddConjunct(Expression conjunct)
    {
        var inputs = InputsOf(conjunct);
        if (inputs.Count < 2)
        {
            _last.Insert(0, conjunct);
            return false;
        }

        _links.Add(new(conjunct, inputs.Aggregate(BigInteger.Zero, static (all, input) => all | input.Bit)));
        inputs.ForEach(input => input.Links.Add(_links[^1]));
        return true;
    }

    private List<Input> InputsOf(Expression conjunct) =>
    [
        .. conjunct.FindColumns().Select(column => _inputOfColumn.GetValueOrDefault(column.Column)).OfType<Input>()
            .DistinctBy(static input => input.Bit),
    ];

    private void Collect(PlanNode node, List<PlanNode> nodes, List<Expression> conjuncts)
    {
        PlanTraversal.CheckStack();
        if (node is JoinNode { Kind: JoinKind.Inner } join)
        {
            Collect(join.Left, nodes, conjuncts);
            Collect(join.Right, nodes, conjuncts);
            conjuncts.AddRange(Conjuncts.Of(join.Condition));
        }
        else if (node is FilterNode { Input: JoinNode { Kind: JoinKind.Inner }, Condition.IsVolatile: false } filter)
        {
            Collect(filter.Input, nodes, conjuncts);
            _last.AddRange(Conjuncts.Of(filter.Condition));
        }
        else
        {
            nodes.Add(node);
        }
    }

    private void AddInput(PlanNode node)
    {
        _inputs.Add(new(node, BigInteger.One << _inputs.Count, node.ColumnIds(), JoinStep.HasOneRow(node)));
        foreach (var column in node.Columns)
        {
            _inputOfColumn[column.Id] = _inputs[^1];
        }
    }

    // Returns null if the input cannot give the order of the goal.
    private Way? Begin(Input input, Goal goal, double share)
    {
        var (own, rows) = (goal.For(input.Columns), share * _planner.Estimates.RowsOf(input.Node));
        if (own.Order.IsEmpty != goal.Order.IsEmpty)
        {
            return null;
        }

        own = own with { Rows = goal.IsLimited ? rows : own.Rows };
        var first = _planner.Plan(input.Node, own);
        return goal.Order.IsEmpty || first.Sorted > 0
            ? new(input.Bit, rows, _planner.Costs.Of(first.Node, own.Rows), input.IsOneRow) { First = first }
            : null;
    }

    private Way? Search(List<Way> ways, Func<Way, JoinStep, bool> mayHash)
    {
        var width = _planner.IsHurried ? 1 : Math.Max(1, SearchSize / (_inputs.Count * _inputs.Count));
        for (var joined = 1; joined < _inputs.Count; joined++)
        {
            // The rows of a way are the least that it will cost later.
            var extended = ways.OrderBy(static way => way.Cost.Total + (4 * PlanCosts.OutputWork(way.Rows))).Take(width)
                .SelectMany(way => Competitors(way).Select(input => Extend(way, input, mayHash))).OfType<Way>();
            ways = [.. extended.GroupBy(static way => way.Joined).Select(static same => same.MinBy(static way => way.Cost.Total)!)];
        }

        return ways.FirstOrDefault();
    }

    // Any other input than a connected one makes a cross product, which is harmless only with one row.
    private IEnumerable<Input> Competitors(Way way)
    {
        var remaining = _inputs.FindAll(input => (way.Joined & input.Bit).IsZero);
        var connected = remaining.FindAll(input => way.IsOneRow || input.IsOneRow || FindReady(way.Joined, input).Any());
        return (connected.Count > 0 ? connected : remaining)
            .OrderBy(input => (!FindReady(way.Joined, input).Any(), _planner.Estimates.RowsOf(input.Node))).Take(CandidatesMax);
    }

    private static IEnumerable<Link> FindReady(BigInteger joined, Input input) =>
        input.Links.Where(link => (link.Inputs & ~joined) == input.Bit);

    private Way? Extend(Way way, Input input, Func<Way, JoinStep, bool> mayHash)
    {
        var ready = FindReady(way.Joined, input)
            .DistinctBy(link => _equal.ClassOf(link.Condition) ?? link, ReferenceEqualityComparer.Instance).ToList();
        var conjuncts = ready.ConvertAll(static item => item.Condition);
        var neighbors = ready.Aggregate(BigInteger.Zero, static (all, item) => all | item.Inputs) & way.Joined;
        if (!_steps.TryGetValue((input.Bit, neighbors, way.IsOneRow), out var step))
        {
            var left = _inputs.Where(one => !(one.Bit & neighbors).IsZero).SelectMany(static one => one.Columns).ToHashSet();
            _steps[(input.Bit, neighbors, way.IsOneRow)] = step = new(_planner, JoinKind.Inner, left, way.IsOneRow, input.Node, conjuncts);
        }

        var mustLookUp = step.MustLookUp || !mayHash(way, step);
        if (mustLookUp && !step.HasLookup)
        {
            return null;
        }

        var looksUp = mustLookUp || (step.HasLookup && !step.CostOfHashJoin(way.Rows).IsClearlyBelow(step.CostOfLookups(way.Rows)));
        var rows = Math.Max(Math.Min(1, way.Rows), _planner.Estimates.PairsOf(
            way.Rows, id => _inputOfColumn.TryGetValue(id, out var owner) && !(owner.Bit & way.Joined).IsZero,
            _planner.Estimates.RowsOf(input.Node), input.Columns.Contains, conjuncts));
        var cost = way.Cost + (looksUp ? step.CostOfLookups(way.Rows) : step.CostOfHashJoin(way.Rows)) + PlanCosts.OutputWork(rows);
        return way with
        {
            Joined = way.Joined | input.Bit,
            Rows = rows,
            Cost = cost,
            IsOneRow = way.IsOneRow && input.IsOneRow,
            Steps = way.Steps.Add((input, step, looksUp)),
        };
    }

    private Planned Build(Way way)
    {
        var plan = way.First;
        var joined = way.Steps.Aggregate(way.Joined, static (all, one) => all ^ one.Input.Bit);
        foreach (var (index, (input, step, looksUp)) in way.Steps.Index())
        {
            if (!input.IsOneRow && !FindReady(joined, input).Any() && PlanApart(plan, joined, way.Steps.Length - index) is { } product)
            {
                plan = product;
                break;
            }

            (plan, joined) = (looksUp ? step.LookUp(plan) : step.Hash(plan), joined | input.Bit);
        }

        return plan with { Node = Conjuncts.Attach(plan.Node, _last) };
    }

    /// <summary>
    /// Joins the remaining inputs with each other first, if no conjunct connects them with the joined ones. Otherwise a cross product
    /// would come first, and would repeat these joins for each row that is already joined.
    /// </summary>
    private Planned? PlanApart(Planned left, BigInteger joined, int remaining)
    {
        var open = _links.FindAll(link => !(link.Inputs & ~joined).IsZero);
        if (remaining < 2 || open.Count == 0 || open.Exists(link => !(link.Inputs & joined).IsZero))
        {
            return null;
        }

        var rest = (JoinNode)_inputs.Where(input => (input.Bit & joined).IsZero).Select(static input => input.Node)
            .Aggregate(static (all, next) => new JoinNode(JoinKind.Inner, all, next, null));
        var right = _planner.Plan(rest with { Condition = And.Of(open.Select(static item => item.Condition)) }, Goal.None);
        return left with { Node = new JoinNode(JoinKind.Inner, left.Node, right.Node, null) { KeepsOrder = left.Sorted > 0 } };
    }

    private sealed record Input(PlanNode Node, BigInteger Bit, HashSet<int> Columns, bool IsOneRow)
    {
        public List<Link> Links { get; } = [];
    }

    /// <summary>A conjunct that connects several inputs.</summary>
    private sealed record Link(Expression Condition, BigInteger Inputs);

    /// <summary>A way to join some inputs.</summary>
    private sealed record Way(BigInteger Joined, double Rows, Cost Cost, bool IsOneRow)
    {
        public required Planned First { get; init; }

        public ImmutableArray<(Input Input, JoinStep Step, bool LooksUp)> Steps { get; init; } = [];
    }
}
