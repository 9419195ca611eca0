using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Computes immutable expressions of constants, and simplifies logic. An expression that fails stays, and fails if it is reached.
/// </summary>
/// <param name="times">The settings of the sessions that may use the plan.</param>
internal sealed class ConstantFolding(TimeSettings times)
{
    private const long WorkBytesMax = 4 << 20;
    private const long ResultBytesMax = 64 << 10;
    private const long FailureWorkBytes = 16 << 10;

    private readonly EvaluationContext _context = new() { Times = times };

    /// <summary>The values of some parameters, by their index. The plan then serves only these values.</summary>
    public IReadOnlyDictionary<int, SqlValue>? Parameters { get; init; }

    public PlanNode Apply(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node.Map(Apply, Fold);
    }

    /// <summary>Simplifies the logic of a node whose children are folded.</summary>
    public static Expression Simplify(Expression expression) => expression switch
    {
        And and => and.Operands.Contains(Constant.False) ? Constant.False : And.Of(and.Operands.Where(item => item != Constant.True)),
        Or or => or.Operands.Contains(Constant.True) ? Constant.True : Or.Of(or.Operands.Where(item => item != Constant.False)),
        Not { Operand: Not twice } => twice.Operand,
        Not { Operand: And and } => Or.Of(and.Operands.Select(Opposite)),
        Not { Operand: Or or } => And.Of(or.Operands.Select(Opposite)),
        Not { Operand: Comparison comparison } => comparison with { Operator = Negate(comparison.Operator) },
        Comparison
        {
            Operator: ComparisonOperator.Equal,
            Left: Comparison or Junction or InList or Not,
            Right: Constant { Value.IsNull: false } truth,
        } test => truth.Value.IsTrue ? test.Left : Opposite(test.Left),
        Case { Operand: null } choice => DropDecidedBranches(choice),
        Coalesce coalesce => DropDecidedOperands(coalesce),
        Comparison or Call { Function.IsStrict: true } when expression.Children.Any(IsNull) && expression.HasEffects() =>
            new Constant(SqlValue.Null, expression.Type),
        _ => expression,
    };

    private static Expression Opposite(Expression condition) => Simplify(new Not(condition));

    private static Expression DropDecidedBranches(Case choice)
    {
        var open = choice.Branches.Where(static branch => branch.When is not Constant { Value.IsTrue: false }).ToList();
        var result = open is [] ? choice.Else : open[0].When == Constant.True ? open[0].Then : null;
        return result?.Type == choice.Type ? result : choice;
    }

    private static Expression DropDecidedOperands(Coalesce coalesce) =>
        coalesce.Operands.SkipWhile(IsNull).ToList() is [var first, .. var others] && (first is Constant || others.Count == 0)
        && first.Type == coalesce.Type ? first : coalesce;

    private static bool IsNull(Expression operand) => operand is Constant { Value.IsNull: true };

    private static ComparisonOperator Negate(ComparisonOperator comparison) => comparison switch
    {
        ComparisonOperator.Equal => ComparisonOperator.NotEqual,
        ComparisonOperator.NotEqual => ComparisonOperator.Equal,
        ComparisonOperator.Less => ComparisonOperator.GreaterOrEqual,
        ComparisonOperator.LessOrEqual => ComparisonOperator.Greater,
        ComparisonOperator.Greater => ComparisonOperator.LessOrEqual,
        _ => ComparisonOperator.Less,
    };

    public Expression Fold(Expression expression)
    {
        if (expression is Parameter parameter && Parameters?.TryGetValue(parameter.Index, out var value) == true)
        {
            return new Constant(value, parameter.Type);
        }

        if (expression is Subquery query)
        {
            expression = query.WithPlan(Apply(query.Plan));
        }

        if (expression.Children is not { IsEmpty: false } children)
        {
            return expression;
        }

        children = [.. children.Select(Fold)];
        expression = expression.WithChildren(children);
        return expression.OwnVolatility == Volatility.Immutable && children.All(child => child is Constant)
            && _context.WorkBytes < WorkBytesMax
            ? Evaluate(expression) : Simplify(expression);
    }

    private Expression Evaluate(Expression expression)
    {
        try
        {
            var value = ExpressionCompiler.Evaluate(expression, _context);
            return value.Bytes <= ResultBytesMax ? new Constant(value, expression.Type) : expression;
        }
        catch (SqlException)
        {
            _context.WorkBytes += FailureWorkBytes;
            return expression;
        }
    }
}
