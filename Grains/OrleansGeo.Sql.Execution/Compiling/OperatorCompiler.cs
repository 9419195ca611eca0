using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

/// <summary>Turns a plan into operators. It executes a plan as the binder made it as well as an optimised one.</summary>
internal sealed class OperatorCompiler
{
    private readonly StatementRun _run;
    private readonly Invariance _invariance;
    private readonly CalculationCompiler _calculations;
    private readonly Dictionary<PlanNode, StepMeter>? _meters;
    private readonly bool _hasSteps;

    /// <summary>Creates the compiler of a plan.</summary>
    /// <param name="meters">Receives a meter for each node, if it is given.</param>
    public OperatorCompiler(StatementRun run, PlanNode root, Dictionary<PlanNode, StepMeter>? meters)
    {
        (_run, _invariance, _meters) = (run, new(root), meters);
        _calculations = new(run, _invariance, this);
        _hasSteps = root.IsStepwise();
    }

    /// <summary>The work that the replicas of each scan may do.</summary>
    public IReadOnlyDictionary<PlanNode, PushedWork>? Pushed { get; init; }

    /// <summary>Returns the operator of a node, with those of its inputs.</summary>
    /// <param name="outer">The ids of the outer values of the frames in which the operator runs.</param>
    /// <param name="isBounded">Whether the caller never needs more rows than its goal.</param>
    public Operator Compile(PlanNode node, ImmutableArray<int> outer, bool isBounded = false)
    {
        PlanTraversal.CheckStack();
        var compiled = node switch
        {
            _ when _meters is null && FlatOperator.ScanOf(node) is { } scan => CompileFlat(node, scan, outer),
            ScanNode scan => CompileScan(scan, outer),
            SystemScanNode scan => new SystemScanOperator(scan, scan.Lookup is { } lookup ? Calculate([lookup.Value], [], outer) : null),
            ValuesNode values when values.Rows.All(row => row.All(value => value is Constant)) =>
                new ConstantRowsOperator([.. values.Rows.Select(row => row.Select(value => ((Constant)value).Value).ToArray())]),
            ValuesNode values => new ValuesOperator([.. values.Rows.Select(row => Calculate(row, [], outer))]),
            CopyNode copy => new CopyOperator(copy.Layout),
            TableFunctionNode functions => new TableFunctionOperator(
                [.. functions.Calls.Select(item => item.Call)],
                [.. functions.Calls.Select(item => Calculate(item.Call.Arguments, [], outer))],
                functions.Ordinality is not null),
            FilterNode filter => CompileFilter(filter, outer),
            ProjectNode project => CompileProject(project, outer, isBounded),
            AggregateNode aggregate => CompileAggregate(aggregate, outer),
            WindowNode window => CompileWindow(window, outer),
            SortNode sort => CompileSort(sort, outer, isBounded),
            LimitNode limit => CompileLimit(limit, outer),
            LockNode rows => new LockOperator(Compile(rows.Input, outer), rows, Calculate([rows.Row], rows.Columns, outer)),
            DistinctNode distinct => CompileDistinct(distinct, outer),
            JoinNode join => CompileJoin(join, outer)(Compile(join.Left, outer)),
            LookupJoinNode join => CompileLookupJoin(join, outer),
            ApplyNode apply => CompileApply(apply, outer),
            SetOperationNode set => CompileSetOperation(set, outer),
            WriteNode write => CompileWithTriggers(write, outer),
            ViewWriteNode view => new TriggeredOperator(Compile(view.Input, outer), [view.Write]),
            WithNode with => _run.Track(new WithOperator(
                with, Compile(with.Definition, outer), Compile(with.Body, outer), _invariance.IsInvariant(with.Definition))),
            CteScanNode scan => new CteScanOperator(scan.Id),
            RecursiveUnionNode union => new RecursiveUnionOperator(
                union.Id, Compile(union.Anchor, outer), Compile(union.Step, outer), union.All ? null : CompareRows(union)),
            WorkTableNode table => new WorkTableOperator(table.Id),
            CacheNode cache => _run.Track(new CacheOperator(
                Compile(cache.Input, outer),
                CompareKeys(cache.Keys),
                _calculations.CompileKey(cache.Keys, new(cache.Columns, outer)),
                cache.Probes.IsEmpty ? null : _calculations.CompileKey(cache.Probes, new([], outer)))),
            _ => throw new InvalidOperationException($"{node.GetType().Name} has no operator."),
        };
        compiled = MeterOf(node) is { } meter ? new MeteredOperator(compiled, meter) : compiled;
        compiled.IsStepwise = IsStepwise(node);
        return compiled;
    }

    private static bool KeepsRows(ProjectNode project) => project.Items.Select(item => (item.Value as ColumnRef)?.Column)
        .SequenceEqual(project.Input.Columns.Select(column => (int?)column.Id));

    private static KeyComparer CompareRows(PlanNode node) => new(node.Columns.Select(column => column.Type));

    private static KeyComparer CompareKeys(IEnumerable<Expression> keys) => new(keys.Select(key => key.Type));

    private StepMeter? MeterOf(PlanNode node) => _meters is null ? null : _meters.GetValueOrDefault(node) ?? (_meters[node] = new(_run));

    // A common table computes its rows when they are read. A function in RETURNING must not see the changes of later rows.
    private bool IsStepwise(PlanNode node) =>
        _hasSteps && (node.IsStepwise() || node.Descendants().Any(part => part is CteScanNode or WriteNode));

    private Calculation Calculate(IEnumerable<Expression> expressions, IEnumerable<PlanColumn> row, ImmutableArray<int> outer) =>
        _calculations.Compile(expressions, new(row, outer));

    private SlottedInput CompileInput(UnaryNode node, ImmutableArray<int> outer) =>
        new(Compile(node.Input, outer), node.Input.Columns, outer, _calculations);

    private ScanOperator CompileScan(ScanNode scan, ImmutableArray<int> outer)
    {
        var access = scan.Access;
        var moved = access.MovesNulls ? scan.Table.KeyOf(access.Index)[access.Prefix.Length].ValueIn(scan.Table) : null;
        var movedNulls = moved is null ? null : Calculate([new IsNull(scan.WithOwnColumns(moved))], scan.Output, outer);
        var work = Pushed?.GetValueOrDefault(scan);
        var fragment = work is null ? null : new FragmentBuilder(scan, work, values => Calculate(values, [], outer));
        return new(CompileReads(scan, [], outer), movedNulls, fragment);
    }

    private ReadBuilder CompileReads(ScanNode scan, ImmutableArray<PlanColumn> row, ImmutableArray<int> outer)
    {
        return new(scan, CompileAll(scan.Access.Prefix), CompileAll(scan.Access.Bounds), CompileAll(scan.Access.Hints))
        {
            Branches = [.. scan.Access.Branches.Select(branch => CompileReads(scan with { Access = branch }, row, outer))],
        };

        KeyValues[] CompileAll(ImmutableArray<KeyCondition> conditions) => [.. conditions.Select(key =>
            _run.Track(new KeyValues(key, key.Column.TypeIn(scan.Table), Calculate(key.Values, row, outer))))];
    }

    private FlatOperator CompileFlat(PlanNode top, ScanNode scan, ImmutableArray<int> outer)
    {
        var steps = new Stack<FlatStep>();
        for (var node = top; node is UnaryNode { Input: var input }; node = input)
        {
            if (node is FilterNode || (node is ProjectNode project && !KeepsRows(project)))
            {
                var values = node is FilterNode filter ? [filter.Condition] : ((ProjectNode)node).Items.Select(item => item.Value);
                steps.Push(new(Calculate(values, input.Columns, outer), IsFilter: node is FilterNode));
            }
        }

        return new(CompileReads(scan, [], outer), [.. steps]);
    }

    private Operator CompileWithTriggers(WriteNode node, ImmutableArray<int> outer)
    {
        var write = CompileWrite(node, Compile(node.Input, outer), outer);
        write.IsStepwise = _hasSteps;
        return node.Triggered.IsEmpty ? write : new TriggeredOperator(write, node.Triggered);
    }

    private WriteOperator CompileWrite(WriteNode node, Operator input, ImmutableArray<int> outer)
    {
        return node switch
        {
            InsertNode insert => _run.Track(new InsertOperator(input, insert, OnInput)),
            UpdateNode update => new UpdateOperator(input, new(update.Table, update.Update, OnInput)),
            MergeNode merge =>
                new MergeOperator(input, OnInput([merge.Choice]), [.. merge.Actions.Select(action => CompileWrite(action, input, outer))]),
            _ => new DeleteOperator(input, (DeleteNode)node, OnInput([((DeleteNode)node).Row])),
        };

        Calculation OnInput(IEnumerable<Expression> values) => Calculate(values, node.Input.Columns, outer);
    }

    private CalculateOperator CompileFilter(FilterNode filter, ImmutableArray<int> outer)
    {
        var input = Compile(filter.Input, outer);
        if (Conjuncts.SameForAllRows(filter) is { } condition && Calculate([condition], [], outer) is { HasSubqueries: false } guard)
        {
            input = new GuardOperator(input, guard) { IsStepwise = input.IsStepwise };
        }

        return new(input, Calculate([filter.Condition], filter.Columns, outer), isFilter: true);
    }

    private Operator CompileProject(ProjectNode project, ImmutableArray<int> outer, bool isBounded)
    {
        var input = Compile(project.Input, outer, isBounded);
        var values = project.Items.Select(item => item.Value);
        return KeepsRows(project) ? input : new CalculateOperator(input, Calculate(values, project.Input.Columns, outer), isFilter: false);
    }

    // A bounded sort relies on the whole count.
    private Operator CompileLimit(LimitNode limit, ImmutableArray<int> outer)
    {
        var numbers = Calculate([limit.Offset ?? Constant.Null, limit.Count ?? Constant.Null], [], outer);
        if (!limit.Ties.IsEmpty)
        {
            var input = CompileInput(limit, outer);
            var ties = new RowOrder(input.SlotsOf(limit.Ties));
            return input.Trim(new LimitOperator(input.Build(), numbers, isLazy: true, ties));
        }

        var isLazy = limit.Input.HasEffects()
            && (limit.Count is null || !limit.Descendants(entersSubqueries: false).Any(node => node is SortNode));
        return new LimitOperator(Compile(limit.Input, outer, isBounded: !isLazy), numbers, isLazy, ties: null);
    }

    private Operator CompileSort(SortNode sort, ImmutableArray<int> outer, bool isBounded)
    {
        var input = CompileInput(sort, outer);
        var order = new RowOrder(input.SlotsOf(sort.Keys));
        return input.Trim(new SortOperator(input.Build(), order, order.Take(sort.Presorted), isBounded));
    }

    private Operator CompileDistinct(DistinctNode distinct, ImmutableArray<int> outer)
    {
        var input = CompileInput(distinct, outer);
        var slots = input.SlotsOf(distinct.Keys);
        return input.Trim(new DistinctOperator(CompleteFirst(input.Build(), distinct), slots, CompareKeys(distinct.Keys)));
    }

    // PostgreSQL finds duplicates by sorting or hashing all rows. So all their calls are made before a later step gets the first row.
    private Operator CompleteFirst(Operator rows, PlanNode node) =>
        CallsFirst(node) ? new SortOperator(rows, new([]), new([]), isBounded: false) : rows;

    private bool CallsFirst(PlanNode node) => IsStepwise(node) || node.HasEffects();

    private static int[] BuildFilters(SlottedInput input, IEnumerable<Expression?> filters)
    {
        int[] slots = [.. filters.Select(filter => filter is null ? -1 : input.SlotOf(filter))];
        input.Build();
        return slots;
    }

    private Operator CompileAggregate(AggregateNode node, ImmutableArray<int> outer)
    {
        var input = CompileInput(node, outer);
        var filters = BuildFilters(input, node.Aggregates.Select(aggregate => aggregate.Filter));
        var keys = node.Keys.Select(key => key.Value).ToList();
        var slots = input.SlotsOf(keys);
        AggregateSlots[] aggregates = [.. node.Aggregates.Select((aggregate, index) => CompileAggregate(aggregate, input, filters[index]))];
        var order = new RowOrder(input.SlotsOf(node.InputOrder));
        return order.KeyCount == 0 ? Aggregate(input.Build()) : new StreamingAggregateOperator(input.Build(), order, Aggregate);

        AggregateOperator Aggregate(Operator rows) => new(rows, slots, CompareKeys(keys), aggregates, order);
    }

    private static AggregateSlots CompileAggregate(AggregateColumn aggregate, SlottedInput input, int filter)
    {
        var arguments = aggregate.Call.Arguments;
        var slots = input.SlotsOf(arguments.Select(argument => input.Guard(argument, filter)));
        var order = input.SlotsOf(aggregate.Order.Select(key => key with { Value = input.Guard(key.Value, filter) }));

        // PostgreSQL finds distinct values by sorting them, and the results of array_agg and the like show that order.
        if (aggregate.Distinct && aggregate.Call.Function.Name.EndsWith("_agg", StringComparison.Ordinal))
        {
            order = [.. order, .. slots.Select((slot, i) => new SortSlot(slot, arguments[i].Type.Behavior, false, NullsFirst: false))];
        }

        return new(
            aggregate.Call, slots, filter, aggregate.Distinct ? CompareKeys(arguments) : null, order.Length == 0 ? null : new(order));
    }

    private WindowOperator CompileWindow(WindowNode node, ImmutableArray<int> outer)
    {
        var input = CompileInput(node, outer);
        var filters = BuildFilters(input, node.Functions.Select(function => function.Filter));
        var keys = input.SlotsOf(node.Keys);
        var order = new RowOrder(keys);
        var frames = node.Functions.Select(function => function.Frame).Distinct().ToDictionary(frame => frame, CompileFrame);
        WindowSlots[] functions = [.. node.Functions.Select((function, index) =>
        {
            var slots = input.SlotsOf(function.Arguments.Select(argument => input.Guard(argument, filters[index])));
            var call = function.Aggregate is null ? null : function.Aggregate with { Arguments = function.Arguments };
            var aggregate = call is null ? null : new AggregateSlots(call, slots, filters[index], null, null);
            return new WindowSlots(function.Kind, slots, aggregate, frames[function.Frame]);
        })];
        var presorted = order.Take(node.SortedBy.Length);
        var sorted = presorted.KeyCount == order.KeyCount ? input.Build()
            : new SortOperator(input.Build(), order, presorted, isBounded: false);
        return new(sorted, node.Input.Columns.Length, order.Take(order.KeyCount - node.Order.Length), order, functions)
        {
            NeedsWholePartitions = node.NeedsWholePartitions,
            Last = node.Last is { } last ? (last.Kind, Calculate([last.Value], [], outer)) : null,
        };

        CompiledFrame CompileFrame(BoundFrame bound) => (bound.Start ?? bound.End) is null ? new(bound.Frame, null, null) : new(
            bound.Frame,
            Calculate([bound.Start ?? Constant.Null, bound.End ?? Constant.Null], [], outer),
            bound.Frame.Unit == FrameUnit.Range ? new(keys[^1], node.Order[0].Value.Type) : null);
    }

    private JoinShape CompileShape(JoinKind kind, PlanNode left, PlanNode right, Expression? condition, ImmutableArray<int> outer)
    {
        var (leftColumns, rightColumns) = (left.Columns, right.Columns);
        var test = condition is null ? null : Calculate([condition], [.. leftColumns, .. rightColumns], outer);
        return new(kind, leftColumns.Length, rightColumns.Length, test) { IsStepwise = _hasSteps && condition?.IsStepwise() == true };
    }

    // Returns the join for any operator with the columns of its left input.
    private Func<Operator, Operator> CompileJoin(JoinNode join, ImmutableArray<int> outer)
    {
        var leftKeys = _calculations.CompileKey(join.Keys.Select(key => key.Left), new(join.Left.Columns, outer));
        var right = new JoinInput(
            Compile(join.Right, outer), _calculations.CompileKey(join.Keys.Select(key => key.Right), new(join.Right.Columns, outer)));
        var shape = CompileShape(join.Kind, join.Left, join.Right, join.Condition, outer);
        var isRightKeyed = join.Right is CacheNode { Keys.IsEmpty: false, Probes.IsEmpty: true };
        var comparer = CompareKeys(join.Keys.Select(key => key.Left));
        return left => new HashJoinOperator(new(left, leftKeys), right, comparer, shape, isRightKeyed) { KeepsOrder = join.KeepsOrder };
    }

    // A hash join would read ahead in an input that has effects.
    private LookupJoinOperator CompileLookupJoin(LookupJoinNode join, ImmutableArray<int> outer) => new(
        Compile(join.Left, outer),
        CompileReads(join.Right, join.Left.Columns, outer),
        CompileShape(join.Kind, join.Left, join.Right, join.Condition, outer),
        join.KeepsOrder)
    {
        Meter = MeterOf(join.Right),
        Fallback = join.Fallback is not var (afterRows, table, keys) || IsStepwise(join) ? null
            : (afterRows, CompileJoin(new(join.Kind, join.Left, table, join.Condition) { Keys = keys }, outer)),
    };

    private ApplyOperator CompileApply(ApplyNode apply, ImmutableArray<int> outer)
    {
        var right = apply.Condition is null ? apply.Right : new FilterNode(apply.Right, apply.Condition);
        var arguments = right.FindOuterColumns();
        return new(
            Compile(apply.Left, outer),
            Compile(right, [.. arguments.Select(column => column.Column)]),
            Calculate(arguments, apply.Left.Columns, outer),
            CompileShape(apply.Kind, apply.Left, right, condition: null, outer),
            right.IsVolatile() ? Repetition.PerRow : Repetition.PerBatch,
            !IsStepwise(right) && right.Descendants().Count(node => node is ScanNode)
                > right.Descendants().OfType<CacheNode>().SelectMany(cache => cache.Descendants()).Count(node => node is ScanNode));
    }

    private Operator CompileSetOperation(SetOperationNode set, ImmutableArray<int> outer)
    {
        var (left, right) = (Compile(set.Left, outer), Compile(set.Right, outer));
        return set.Operator == SetOperator.Union ? Deduplicate(new UnionAllOperator(left, right))
            : new PairingOperator(Deduplicate(left), right, CompareRows(set), keepsPaired: set.Operator == SetOperator.Intersect)
            {
                BeginsLeft = CallsFirst(set),
            };

        Operator Deduplicate(Operator input)
        {
            input = set is { Operator: SetOperator.Union, All: true } ? input : CompleteFirst(input, set);
            return set.All ? input : new DistinctOperator(input, [.. Enumerable.Range(0, set.Output.Length)], CompareRows(set));
        }
    }
}
