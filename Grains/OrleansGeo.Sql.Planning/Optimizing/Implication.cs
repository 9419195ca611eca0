using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Proves that a condition is true for each row for which some conjuncts are. It may miss a proof, and never finds a wrong one. It knows
/// nothing about the value of a parameter, so a proof holds for every execution of a plan.
/// </summary>
internal sealed class Implication
{
    // Planning cannot yield, and each list of one side is tried with each list of the other.
    private const int StepsMax = 50_000;

    private readonly Expression _known;
    private int _steps;

    /// <summary>Takes conjuncts whose constants are folded.</summary>
    public Implication(IEnumerable<Expression> conjuncts) => _known = And.Of(conjuncts.Select(item => AsTest(NormalForms.Of(item))));

    /// <summary>Tells if the conjuncts imply a condition, which must be immutable.</summary>
    public bool Proves(Expression condition)
    {
        _steps = 0;
        return Implies(_known, AsTest(NormalForms.OfDefinition(condition)));
    }

    // Returns a condition that is true for the same rows, in fewer forms. Where one is false, the other may be null.
    private static Expression AsTest(Expression condition) => Prefilter.Unwrap(condition) switch
    {
        And and => And.Of(and.Operands.Select(AsTest)),
        Or or => Or.Of(or.Operands.Select(AsTest)),
        InList list => Or.Of(Compare(list.Operand, ComparisonOperator.Equal, list.Items)),
        Not { Operand: InList list } => And.Of(Compare(list.Operand, ComparisonOperator.NotEqual, list.Items)),
        Quantified { Array: Constant { Value.IsNull: false } array } test
            when Compare(test.Left, test.Operator, array.Value.AsArray.Select(item => new Constant(item, array.Type.Element!))) is var all
            => test.IsAll ? And.Of(all) : Or.Of(all),
        Not { Operand: IsDistinct { Right: Constant { Value.IsNull: false } } test } =>
            AsTest(new Comparison(ComparisonOperator.Equal, test.Left, test.Right)),
        Comparison { Left: Constant, Right: not Constant } test => AsTest(new Comparison(test.Operator.Mirrored(), test.Right, test.Left)),
        Not { Operand: ColumnRef flag } => new Comparison(ComparisonOperator.Equal, flag, Constant.False),
        ColumnRef flag => new Comparison(ComparisonOperator.Equal, flag, Constant.True),
        var other => other,
    };

    private static IEnumerable<Expression> Compare(Expression left, ComparisonOperator comparison, IEnumerable<Expression> items) =>
        items.Select(item => new Comparison(comparison, left, NormalForms.Of(item)));

    private static bool IsNullWith(Expression value, Expression part) => value == part
        || (value is Comparison or Cast or Not or Call { Function.IsStrict: true } && value.Children.Any(child => IsNullWith(child, part)));

    private static bool RejectsNull(Expression known, Expression part) => known switch
    {
        Not { Operand: IsNull test } => IsNullWith(test.Operand, part),
        Quantified { IsAll: false } any => IsNullWith(any.Left, part),
        _ => IsNullWith(known, part),
    };

    /// <summary>Tells if <c>x known a</c> implies <c>x wanted b</c>, given the order of a and b.</summary>
    private static bool Narrows(ComparisonOperator known, ComparisonOperator wanted, int order) => known switch
    {
        ComparisonOperator.Equal => wanted.Holds(order),
        ComparisonOperator.NotEqual => wanted == known && order == 0,
        ComparisonOperator.Less or ComparisonOperator.LessOrEqual =>
            wanted.Holds(-1) && (order < 0 || (order == 0 && (known == ComparisonOperator.Less || wanted.Holds(0)))),
        _ => Narrows(known.Mirrored(), wanted.Mirrored(), -Math.Sign(order)),
    };

    private static bool TestImplies(Expression known, Expression wanted) => known == wanted || (known, wanted) switch
    {
        (Constant { Value: { IsNull: true } or { IsTrue: false } }, _) => true,
        (_, Not { Operand: IsNull test }) => RejectsNull(known, test.Operand),
        (Comparison { Right: Constant { Value.IsNull: false } a } x, Comparison { Right: Constant { Value.IsNull: false } b } y) =>
            x.Left == y.Left && !x.Left.Type.HasRecords && Narrows(x.Operator, y.Operator, x.Left.Type.Compare(a.Value, b.Value)),
        (Comparison x, Comparison y) => x == new Comparison(y.Operator.Mirrored(), y.Right, y.Left),
        _ => false,
    };

    private bool Implies(Expression known, Expression wanted) => ++_steps <= StepsMax && (known, wanted) switch
    {
        _ when wanted == Constant.True || (known is Junction && known == wanted) => true,
        (_, And all) => all.Operands.All(part => Implies(known, part)),
        (Or any, _) => any.Operands.All(part => Implies(part, wanted)),
        (And all, _) when all.Operands.Any(part => Implies(part, wanted)) => true,
        (_, Or any) => any.Operands.Any(part => Implies(known, part)),
        (And, _) => false,
        _ => TestImplies(known, wanted),
    };
}
