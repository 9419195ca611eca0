using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds IS, BETWEEN, IN with a list, and ANY or ALL over an array.</summary>
internal static class PredicateBinder
{
    public static Expression BindIs(IsSyntax test, Scope scope)
    {
        // A row is null if all fields are, and is not null if no field is. So it can be neither.
        if (test.Test == IsTest.Null)
        {
            if (test.Operand is RowSyntax row)
                return And.Of(RowBinder.BindFields(row, scope).Select(field => Negate(new IsNull(field), test.IsNegated)));
            var value = ExpressionBinder.Bind(test.Operand, scope);
            return value.Type.Kind == TypeKind.Record ? RecordForms.IsNull(value, test.IsNegated)
                : Negate(new IsNull(value), test.IsNegated);
        }
        var construct = $"IS {(test.IsNegated ? "NOT " : "")}{test.Test.ToString().ToUpperInvariant()}";
        var operand = ExpressionBinder.BindCondition(test.Operand, scope, construct);
        return test.Test == IsTest.Unknown
            ? Negate(new IsNull(operand), test.IsNegated)
            : Negate(new IsDistinct(operand, test.Test == IsTest.True ? Constant.True : Constant.False), !test.IsNegated);
    }

    public static Expression BindIsDistinct(IsDistinctSyntax test, Scope scope)
    {
        var (left, right) = test is { Left: RowSyntax first, Right: RowSyntax second }
            ? (RowBinder.BindFields(first, scope), RowBinder.BindFields(second, scope))
            : ([ExpressionBinder.Bind(test.Left, scope)], [ExpressionBinder.Bind(test.Right, scope)]);
        RowComparison.RequireSameLength(left, right);
        return Negate(Or.Of(left.Zip(right, scope.Resolver.IsDistinct)), test.IsNegated);
    }

    // As in PostgreSQL, each comparison has its own copy of the operand, and its own types.
    public static Expression BindBetween(BetweenSyntax test, Scope scope)
    {
        Expression Compare(string symbol, ExpressionSyntax bound) =>
            ExpressionBinder.Bind(new OperatorSyntax(symbol, test.Operand, bound, test.Offset), scope);
        Expression Range(ExpressionSyntax low, ExpressionSyntax high) =>
            test.IsNegated ? Or.Of(Compare("<", low), Compare(">", high)) : And.Of(Compare(">=", low), Compare("<=", high));
        var range = Range(test.Low, test.High);
        return !test.IsSymmetric ? range
            : test.IsNegated ? And.Of(range, Range(test.High, test.Low))
            : Or.Of(range, Range(test.High, test.Low));
    }

    public static Expression BindIn(InListSyntax test, Scope scope)
    {
        if (test.Operand is RowSyntax)
        {
            var equalities = test.Items.Select(ExpressionSyntax (item) => new OperatorSyntax("=", test.Operand, item, test.Offset));
            return Negate(Or.Of(ExpressionBinder.BindAll([.. equalities], scope)), test.IsNegated);
        }
        var operand = ExpressionBinder.Bind(test.Operand, scope);
        var items = ExpressionBinder.BindAll(test.Items, scope);

        // The resolver may repeat the operand for each item, and may read a literal again each time.
        foreach (var _ in operand is Constant ? items : [])
            scope.Budget.Measure(operand, test.Offset);
        var membership = scope.Resolver.In(operand, items);
        scope.Budget.Measure(membership, test.Offset);
        return Negate(membership, test.IsNegated);
    }

    public static Expression BindQuantified(QuantifiedArraySyntax test, Scope scope) => scope.Resolver.Quantified(
        test.Symbol, ExpressionBinder.Bind(test.Left, scope), ExpressionBinder.Bind(test.Array, scope), test.IsAll);

    private static Expression Negate(Expression condition, bool isNegated) => isNegated ? new Not(condition) : condition;
}
