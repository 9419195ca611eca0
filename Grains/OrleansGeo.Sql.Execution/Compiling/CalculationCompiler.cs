using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Compiles expressions, with their outer columns and subqueries.</summary>
internal sealed class CalculationCompiler(StatementRun run, Invariance invariance, OperatorCompiler operators)
{
    private const int NodeWorkBytes = 24;

    private readonly Dictionary<PlanNode, SubqueryRunner> _runners = new(ReferenceEqualityComparer.Instance);
    private int _lastColumnId;

    /// <summary>Returns a column whose id is negative, so that it differs from all of the plan.</summary>
    public PlanColumn CreateColumn(SqlType type) => new(--_lastColumnId, type, "");

    public Calculation Compile(IEnumerable<Expression> expressions, Scope scope)
    {
        var (slots, nodes) = (0, 1L);
        var (evaluators, waiting) = (new List<Evaluator>(), new List<Expression>());
        foreach (var expression in expressions)
        {
            nodes += expression.Descendants().Count(static node => node is not Constant && !Parameter.Underlies(node)) + 1;
            var waits = expression.Contains(Waits);
            waiting.AddRange(waits ? expression.Descendants().Where(Waits) : []);
            evaluators.Add(ExpressionCompiler.Compile(Lower(expression, scope, waits ? () => slots++ : null), scope.SlotOf));
        }

        return new([.. evaluators], slots, nodes * NodeWorkBytes) { EffectRowsMax = RowsMaxOf(waiting) };
    }

    /// <summary>Compiles expressions without subqueries.</summary>
    public KeyReader CompileKey(IEnumerable<Expression> parts, Scope scope) =>
        new([.. parts.Select(part => ExpressionCompiler.Compile(Lower(part, scope, takeSlot: null), scope.SlotOf))]);

    private static bool Waits(Expression node) => node is Subquery or WaitingCall;

    private static bool IsCorrelated(Expression node) => node is Subquery { OuterColumns.IsEmpty: false };

    private static bool IsEffect(Expression node) => Effects.IsCall(node) || (node is Subquery query && query.Plan.HasEffects());

    // Rows are evaluated column by column, and their subqueries side by side. Two calls for one sequence would then get their values in
    // another order than in PostgreSQL, and a row would get its lock although an earlier row fails.
    private static int? RowsMaxOf(List<Expression> waiting)
    {
        var effects = waiting.FindAll(IsEffect);
        if (effects.Count == 0)
        {
            // The error of a routine ends the statement at once, so the earlier rows must have left. Only subqueries gain from a batch.
            return waiting.Exists(static node => node is RoutineCall or FoldCall) && !waiting.Exists(IsCorrelated) ? 1 : null;
        }

        var sequences = effects.OfType<SequenceCall>().CountBy(call => (call.Table.Name, call.Column));
        var repeats = sequences.Any(calls => calls.Value > 1) || effects.Exists(Effects.IsStepwise) || effects.Exists(IsCorrelated);
        return repeats ? 1 : Operator.BatchRowsMax;
    }

    private IDeferredValues RunnerOf(WaitingCall call) => call switch
    {
        SequenceCall sequence => new SequenceRunner(sequence),
        UnchangedRow row => new UnchangedRowRunner(row.Table),
        ParentRegion region => new ParentRegionRunner(region.Table),
        FoldCall fold => run.Track(new FoldRunner(fold, CompileIn(fold.Fold, fold.Fold.Step), CompileIn(fold.Fold, fold.Fold.Final))),
        _ => new GatewayRunner(call, call.HasEffects ? null : run.Track(new RecentOutcomes())),
    };

    private Calculation CompileIn(Fold fold, Expression function) =>
        Compile([function], new(fold.Types.Select(static (type, id) => new PlanColumn(id, type, "")), []));

    private Expression Lower(Expression expression, Scope scope, Func<int>? takeSlot) => expression.Rewrite(node => node switch
    {
        ColumnRef column when scope.SlotOf(column.Column) < 0 => new OuterValue(run, FindOuter(column, scope), column.Type),
        Subquery query => LowerSubquery(query, scope, takeSlot!),
        WaitingCall call => new SubqueryValue(
            run, RunnerOf(call), [.. call.Arguments.Select(value => Lower(value, scope, takeSlot))], takeSlot!(), call.Type),
        { OwnVolatility: Volatility.Volatile } when takeSlot is not null =>
            new RememberedValue(run, node.WithChildren([.. node.Children.Select(child => Lower(child, scope, takeSlot))]), takeSlot()),
        _ => null,
    });

    private static int FindOuter(ColumnRef column, Scope scope)
    {
        var index = scope.Outer.IndexOf(column.Column);
        if (index < 0)
        {
            throw new InvalidOperationException($"The plan reads the column {column.Column}, which no node provides.");
        }

        return index;
    }

    private Expression LowerSubquery(Subquery query, Scope scope, Func<int> takeSlot)
    {
        var isInvariant = invariance.IsInvariant(query.Plan);
        if (query.Test is not null)
        {
            return LowerAny(query, isInvariant, scope, takeSlot);
        }

        if (!_runners.TryGetValue(query.Plan, out var runner))
        {
            Reduction reduce = query.Kind switch
            {
                SubqueryKind.Scalar => Reductions.ScalarAsync,
                SubqueryKind.Exists => Reductions.ExistsAsync,
                _ => Reductions.ArrayAsync,
            };
            var plan = operators.Compile(query.Plan, [.. query.OuterColumns.Select(column => column.Column)]);
            _runners[query.Plan] = runner = CreateRunner(plan, reduce, isInvariant ? Repetition.Once : RepetitionOf(query));
        }

        return new SubqueryValue(
            run, runner, [.. query.OuterColumns.Select(column => Lower(column, scope, takeSlot))], takeSlot(), query.Type);
    }

    private SubqueryRunner CreateRunner(Operator plan, Reduction reduce, Repetition repetition) =>
        run.Track(new SubqueryRunner(plan, reduce, repetition));

    private Repetition RepetitionOf(Subquery query) => query.OwnVolatility == Volatility.Volatile ? Repetition.PerRow
        : invariance.ReadsFixedTables(query.Plan) ? Repetition.PerArguments : Repetition.PerBatch;

    // The rows of the subquery are the same for all outer rows, so it is reduced once. Returns null if the test needs each of its rows.
    private Expression? TryLowerInvariantAny(Subquery query, Scope scope, Func<int> takeSlot)
    {
        var (own, conjuncts) = (query.Plan.ColumnIds(), Conjuncts.Of(query.Test));
        var keys = conjuncts.Select(item => EquiJoin.Split(item, id => !own.Contains(id), own.Contains)).OfType<EquiJoin>().ToList();
        if (keys.Count == conjuncts.Count && keys.Count is > 0 and <= ValueSet.FieldsMax)
        {
            var collect = ValueSet.Collect(keys.Select(static key => key.Right.Type));
            var collector = CreateRunner(CompileValues(query, keys.Select(static key => key.Right)), collect, Repetition.Once);
            return new InValueSet(
                [.. keys.Select(key => Lower(key.Left, scope, takeSlot))], new(run, collector, [], takeSlot(), query.Type));
        }

        // A search for an equal value is the only comparison that the extremes do not decide.
        var isNegated = query.Test is Not;
        if ((isNegated ? query.Test!.Children[0] : query.Test) is not Comparison { Left: { Type.HasRecords: false } operand } test
            || test.Operator == (isNegated ? ComparisonOperator.NotEqual : ComparisonOperator.Equal)
            || operand.Reads(own) || !test.Right.FindColumns().TrueForAll(column => own.Contains(column.Column)))
        {
            return null;
        }

        var extremes = new ExtremesRunner(
            CompileValues(query, [test.Right]), operand.Type.Behavior, order => test.Operator.Holds(order) != isNegated);
        return new SubqueryValue(run, run.Track(extremes), [Lower(operand, scope, takeSlot)], takeSlot(), query.Type);
    }

    private Operator CompileValues(Subquery query, IEnumerable<Expression> values) =>
        operators.Compile(new ProjectNode(query.Plan, [.. values.Select(value => new Projection(CreateColumn(value.Type), value))]), []);

    private Expression LowerAny(Subquery query, bool isInvariant, Scope scope, Func<int> takeSlot)
    {
        if (isInvariant && TryLowerInvariantAny(query, scope, takeSlot) is { } lowered)
        {
            return lowered;
        }

        // The operands from the outer row are evaluated once, and become outer values of the test.
        var own = query.Plan.ColumnIds();
        var arguments = query.OuterColumns.Select(column => (Id: column.Column, Value: (Expression)column)).ToList();
        var test = query.Test!.Rewrite(node =>
        {
            if (node is Constant || node.FindColumns().Exists(column => own.Contains(column.Column)))
            {
                return null;
            }

            var column = CreateColumn(node.Type);
            arguments.Add((column.Id, node));
            return column.Reference;
        });
        var tests = new ProjectNode(isInvariant ? new CacheNode(query.Plan, [], []) : query.Plan, [new(CreateColumn(test.Type), test)]);
        var plan = operators.Compile(tests, [.. arguments.Select(argument => argument.Id)]);
        var runner = CreateRunner(plan, Reductions.AnyAsync, RepetitionOf(query));
        return new SubqueryValue(
            run, runner, [.. arguments.Select(argument => Lower(argument.Value, scope, takeSlot))], takeSlot(), query.Type);
    }
}
