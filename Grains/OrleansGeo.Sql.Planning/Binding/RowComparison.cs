using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Compares two rows through their fields.</summary>
internal static class RowComparison
{
    public static Expression Build(
        string symbol, ImmutableArray<Expression> left, ImmutableArray<Expression> right, Scope scope, int offset)
    {
        RequireSameLength(left, right);
        if (left.IsEmpty)
            throw SqlException.Unsupported("comparing rows of zero length");
        ImmutableArray<Expression> tests = [.. left.Zip(right, (first, second) => scope.Resolver.Operator(symbol, first, second))];
        if (tests.FirstOrDefault(test => test.Type != SqlType.Boolean) is { Type.Name: var type })
            throw new SqlException(SqlStates.DatatypeMismatch, $"row comparison operator must yield type boolean, not type {type}");
        return ComparisonOperators.Find(symbol) switch
        {
            _ when tests is [var single] => single,
            ComparisonOperator.Equal => And.Of(tests),
            ComparisonOperator.NotEqual => Or.Of(tests),
            null => throw SqlException.Unsupported($"the operator {symbol} for rows"),
            _ => Order([.. tests.Cast<Comparison>()], scope, offset),
        };
    }

    public static void RequireSameLength(ImmutableArray<Expression> left, ImmutableArray<Expression> right)
    {
        if (left.Length != right.Length)
            throw new SqlException(SqlStates.SyntaxError, "unequal number of entries in row expressions");
    }

    // (a, b) < (x, y) becomes a <= x AND (a < x OR b < y). That is the same also for nulls, and its first part gives the span of an index.
    private static Expression Order(ImmutableArray<Comparison> fields, Scope scope, int offset)
    {
        var (weak, strict) = fields[0].Operator is ComparisonOperator.Less or ComparisonOperator.LessOrEqual
            ? (ComparisonOperator.LessOrEqual, ComparisonOperator.Less)
            : (ComparisonOperator.GreaterOrEqual, ComparisonOperator.Greater);
        Expression rest = fields[^1];
        foreach (var field in fields[..^1].Reverse())
        {
            if (field.IsVolatile)
                throw SqlException.Unsupported("a volatile function in a comparison of the order of rows");
            rest = new And([field with { Operator = weak }, new Or([field with { Operator = strict }, rest])]);
        }
        scope.Budget.Measure(rest, offset);
        return rest;
    }
}
