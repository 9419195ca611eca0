using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>A condition that compares an expression on the columns of a table with values that do not depend on its row.</summary>
/// <param name="Operand">The expression.</param>
/// <param name="Operator">Never <see cref="ComparisonOperator.NotEqual"/>.</param>
/// <param name="Values">Only an equality has more than one.</param>
/// <param name="IsArray">Whether the only value is an array, whose elements count.</param>
internal sealed record ValueTest(Expression Operand, ComparisonOperator Operator, ImmutableArray<Expression> Values, bool IsArray = false)
{
    /// <summary>The usual length of an array whose value is not known.</summary>
    private const int ArrayLength = 10;

    // Only so many values of a list are looked at.
    private const int ExaminedMax = 16;

    public bool IsEquality => Operator == ComparisonOperator.Equal;

    public bool IsLowerBound => Operator is ComparisonOperator.Greater or ComparisonOperator.GreaterOrEqual;

    /// <summary>True if its values can be compared quickly, and without their collation.</summary>
    public bool IsCheap => Operand.Type is { IsJson: false, Element: null, Collation: var collation }
        && (IsEquality ? collation?.IsDeterministic != false : collation?.Order is null);

    public int ValueCount => IsArray ? ArrayLength : Values.Length;

    /// <summary>The values on which an estimate depends.</summary>
    public IEnumerable<Expression> Examined => Values.Take(ExaminedMax);

    /// <summary>Returns the test that a condition is, or null. The columns of the table are those whose ids are not negative.</summary>
    public static ValueTest? Of(Expression condition) => condition switch
    {
        Comparison { Operator: not ComparisonOperator.NotEqual } test =>
            IfValid(new(test.Left, test.Operator, [test.Right])) ?? IfValid(new(test.Right, test.Operator.Mirrored(), [test.Left])),
        InList list => IfValid(new(list.Operand, ComparisonOperator.Equal, list.Items)),
        Quantified { Operator: ComparisonOperator.Equal, IsAll: false } any =>
            IfValid(new(any.Left, ComparisonOperator.Equal, [any.Array], IsArray: true)),
        _ => null,
    };

    /// <summary>Returns a function for the fraction of rows that pass one equality, or all bounds on one operand.</summary>
    public static Func<EvaluationContext, double> CompileFraction(IReadOnlyList<ValueTest> tests, ValueDistribution distribution)
    {
        Evaluator[][] values = [.. tests.Select(static test => test.Examined.Select(Compile).ToArray())];
        if (tests is [{ IsEquality: true } only])
        {
            return context => Math.Min(1, only.FractionEqual(values[0], distribution, context));
        }

        return context =>
        {
            (SqlValue, bool)? lower = null, upper = null;
            for (var i = 0; i < tests.Count; i++)
            {
                var isInclusive = tests[i].Operator is ComparisonOperator.GreaterOrEqual or ComparisonOperator.LessOrEqual;
                (SqlValue, bool)? bound = (context.EvaluateBounded(values[i][0], []), isInclusive);
                (lower, upper) = tests[i].IsLowerBound ? (bound, upper) : (lower, bound);
            }

            return distribution.FractionBetween(lower, upper);
        };
    }

    private static Evaluator Compile(Expression value) => ExpressionCompiler.Compile(value, static _ => -1);

    private static bool ReadsRow(Expression expression) => expression.Contains(static node => node is ColumnRef { Column: >= 0 });

    private static ValueTest? IfValid(ValueTest test) =>
        ReadsRow(test.Operand) && !test.Values.Any(ReadsRow) && !test.Operand.Type.HasRecords && !test.Operand.HasSubquery()
        && test.Examined.All(value => (test.IsArray ? value.Type.Element : value.Type)?.SharesBehaviorWith(test.Operand.Type) == true)
            ? test
            : null;

    private double FractionEqual(Evaluator[] values, ValueDistribution distribution, EvaluationContext context)
    {
        var elements = !IsArray ? null : context.EvaluateBounded(values[0], []) is { IsNull: false } array ? array.AsArray : [];
        var count = elements?.Length ?? Values.Length;
        var (sum, examined) = (0.0, Math.Min(count, ExaminedMax));
        for (var i = 0; i < examined; i++)
        {
            sum += distribution.FractionEqual(elements?[i] ?? context.EvaluateBounded(values[i], []));
        }

        return count == 0 ? 0 : sum * count / examined;
    }
}
