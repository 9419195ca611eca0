namespace OrleansGeo.Expressions;

/// <summary>Computes an expression for a row. It may have buffers and caches, so one execution uses it at a time.</summary>
internal delegate SqlValue Evaluator(SqlValue[] row, EvaluationContext context);

/// <summary>Turns an expression into delegates, with the slots of columns and the behaviors of types looked up once.</summary>
/// <param name="slotOf">Returns the index of a column in the row, or -1 if the row does not have it.</param>
internal sealed class ExpressionCompiler(Func<int, int> slotOf)
{
    public const int DepthMax = 1000;
    public const int NodesMax = 1_000_000;

    private int _depth;
    private int _nodes;

    public static Evaluator Compile(Expression expression, Func<int, int> slotOf) => new ExpressionCompiler(slotOf).Compile(expression);

    /// <summary>Computes an expression that reads no row.</summary>
    public static SqlValue Evaluate(Expression expression, EvaluationContext context) => Compile(expression, _ => -1)([], context);

    public int SlotOf(int column) => slotOf(column);

    public Evaluator Compile(Expression expression)
    {
        Interrupts.Check();
        SqlException.ThrowIf(++_depth > DepthMax || ++_nodes > NodesMax, SqlStates.TooComplex, "the expression is too complex");
        var evaluator = expression.CreateEvaluator(this);
        return --_depth > 0 || expression.Children.IsEmpty ? evaluator : (row, context) => context.EvaluateBounded(evaluator, row);
    }

    public Evaluator[] Compile(ImmutableArray<Expression> expressions) => [.. expressions.Select(Compile)];
}
