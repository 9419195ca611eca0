using System.Runtime.CompilerServices;

namespace OrleansGeo.Sql.Planning.Plans;

internal enum SubqueryKind
{
    /// <summary>The first column of the only row, or null.</summary>
    Scalar,
    Exists,

    /// <summary>The array of the first column of all rows.</summary>
    Array,

    /// <summary>The OR of <see cref="Subquery.Test"/> over all rows. ALL is NOT ANY with the negated test.</summary>
    Any,
}

/// <summary>
/// A query within an expression. It may stand in any expression of a plan. It runs only if the expression needs its value, so one in a
/// branch of CASE that is not taken cannot fail.
/// </summary>
internal sealed record Subquery : Expression
{
    private readonly bool _isVolatile;

    /// <summary>Creates a subquery, and finds its outer columns.</summary>
    /// <param name="test">For <see cref="SubqueryKind.Any"/>: a condition on the columns of the plan and of the outer row.</param>
    public Subquery(SubqueryKind kind, PlanNode plan, SqlType type, Expression? test = null)
        : base(type)
    {
        (Kind, Plan, Test) = (kind, plan, test);
        OuterColumns = plan.FindOuterColumns();
        _isVolatile = plan.IsVolatile();
    }

    public SubqueryKind Kind { get; }

    public PlanNode Plan { get; }

    public Expression? Test { get; private init; }

    /// <summary>The columns of enclosing queries to which the plan refers. Those of the test are not among them.</summary>
    public ImmutableArray<ColumnRef> OuterColumns { get; }

    public override ImmutableArray<Expression> Children => Test is null ? [] : [Test];

    public override Volatility OwnVolatility => _isVolatile ? Volatility.Volatile : Volatility.Stable;

    public override Expression WithChildren(ImmutableArray<Expression> children) =>
        children.IsEmpty ? this : this with { Test = children[0] };

    public Subquery WithPlan(PlanNode plan) => new(Kind, plan, Type, Test);

    public bool Equals(Subquery? other) => Kind == other?.Kind && ReferenceEquals(Plan, other.Plan) && Test == other.Test;

    public override int GetHashCode() => RuntimeHelpers.GetHashCode(Plan);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported("a subquery in this place");
}
