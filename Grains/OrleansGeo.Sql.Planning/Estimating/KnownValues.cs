using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>How far the parameters of a statement are known while it is planned.</summary>
internal enum ParameterKnowledge
{
    /// <summary>They have no values.</summary>
    None,

    /// <summary>The plan will be kept for values like these, so only those count that <see cref="ParameterProbes"/> compare.</summary>
    Typical,

    /// <summary>The plan serves only these values.</summary>
    Exact,
}

/// <summary>
/// Evaluates expressions for estimates, with a limit of work for the whole statement, because planning cannot yield. An expression that
/// fails or needs too much has no value.
/// </summary>
/// <param name="context">A context that no execution uses.</param>
/// <param name="parameters">The meaning of its parameters.</param>
internal sealed class KnownValues(EvaluationContext context, ParameterKnowledge parameters)
{
    private const long WorkBytesMax = 16 << 20;
    private const int NodeWorkBytes = 16;
    private const int FailureWorkBytes = 64 << 10;
    private const FunctionTraits OfSession = FunctionTraits.ReadsDefinitions | FunctionTraits.ReadsSession;

    public ParameterProbes Probes { get; } = new();

    /// <summary>The values of the parameters if the plan serves only these; otherwise empty.</summary>
    public IReadOnlyList<SqlValue> ExactParameters => parameters == ParameterKnowledge.Exact ? context.Parameters : [];

    /// <summary>True if an expression has no parameter, or the plan may depend on their values without a probe.</summary>
    public bool NeedsNoProbe(Expression expression) =>
        parameters == ParameterKnowledge.Exact || !expression.Contains(static node => node is Parameter);

    /// <summary>
    /// True if an expression can be evaluated, for the columns with ids that are not negative. Sessions share plans, so of all that a
    /// function can read besides its arguments, only the time counts.
    /// </summary>
    public static bool IsComputable(Expression expression) => !expression.Contains(static node =>
        node is ColumnRef { Column: < 0 } or Subquery or WaitingCall or { OwnVolatility: Volatility.Volatile }
        or Call { Arguments.IsEmpty: true, OwnVolatility: Volatility.Stable, Type.IsString: true }
        || (node is Call call && (call.Function.Traits & OfSession) != FunctionTraits.None));

    /// <summary>Returns the value of a computable expression for each row, or null.</summary>
    public SqlValue[]? Evaluate(Expression expression, ImmutableArray<SqlValue[]> rows)
    {
        var work = (long)expression.Descendants().Count() * rows.Length * NodeWorkBytes;
        if (context.WorkBytes + work > WorkBytesMax)
        {
            return null;
        }

        context.WorkBytes += work;
        return Try(() =>
        {
            var (evaluator, values) = (ExpressionCompiler.Compile(expression, static position => position), new SqlValue[rows.Length]);
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = context.EvaluateBounded(evaluator, rows[i]);
                if (context.WorkBytes > WorkBytesMax)
                {
                    return null;
                }
            }

            return values;
        });
    }

    /// <summary>Returns a number of rows that depends on some values, or null. If it depends on parameters, it becomes a probe.</summary>
    /// <param name="subject">Equal for all calls that measure the same.</param>
    /// <param name="values">The expressions that the function evaluates.</param>
    /// <param name="compile">Returns the function.</param>
    public double? Measure(object subject, IEnumerable<Expression> values, Func<Func<EvaluationContext, double>> compile)
    {
        if (!values.All(static value => IsComputable(value) && value.FindColumns().Count == 0) || context.WorkBytes > WorkBytesMax)
        {
            return null;
        }

        return Try<double?>(() =>
        {
            var rows = compile();
            var isKnown = values.All(NeedsNoProbe) || (Probes.TryAdd(subject, values, rows) && parameters != ParameterKnowledge.None);
            return isKnown ? rows(context) : null;
        });
    }

    private T? Try<T>(Func<T?> evaluate)
    {
        try
        {
            return evaluate();
        }
        catch (SqlException)
        {
            context.WorkBytes += FailureWorkBytes;
            return default;
        }
    }
}
