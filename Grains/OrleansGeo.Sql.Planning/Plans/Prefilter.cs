namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>
/// An early copy of a condition that can fail. It lets a row pass if the condition fails for it. The original stays where the query has
/// it, so a row that a join or another filter removes never causes an error.
/// </summary>
internal sealed record Prefilter(Expression Condition) : Expression(SqlType.Boolean)
{
    /// <summary>An exception costs as much as hundreds of rows. After this many, all rows pass.</summary>
    private const int FailuresMax = 64;

    public override ImmutableArray<Expression> Children => [Condition];

    public static Expression Unwrap(Expression condition) => condition is Prefilter prefilter ? prefilter.Condition : condition;

    public override Expression WithChildren(ImmutableArray<Expression> children) => new Prefilter(children[0]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (condition, failures) = (compiler.Compile(Condition), 0);
        return (row, context) =>
        {
            try
            {
                return failures < FailuresMax ? condition(row, context) : SqlValue.True;
            }
            catch (SqlException)
            {
                failures++;
                return SqlValue.True;
            }
        };
    }
}
