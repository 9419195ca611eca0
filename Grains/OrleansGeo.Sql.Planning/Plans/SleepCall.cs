namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A call of pg_sleep. Like a subquery, it waits outside of the evaluation.</summary>
internal sealed record SleepCall(Expression Seconds) : Expression(SqlType.Void)
{
    public override ImmutableArray<Expression> Children => [Seconds];

    public override Volatility OwnVolatility => Volatility.Volatile;

    public override Expression WithChildren(ImmutableArray<Expression> children) => new SleepCall(children[0]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported("pg_sleep in this place");
}
