using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds an aggregate with WITHIN GROUP as a function of the array of its values.</summary>
internal static class OrderedSetBinder
{
    public static Expression Bind(CallSyntax call, ImmutableArray<Expression> arguments, Scope scope)
    {
        var function = OrderedSets.Find(call.Name) ?? throw SqlException.Unsupported($"{call.Name} with WITHIN GROUP");
        if (call.Over is not null)
            throw SqlException.Unsupported("OVER after WITHIN GROUP");
        if (arguments.Any(argument => scope.Columns.Find(argument, scope.Level, ColumnRole.Aggregate) is not null))
            throw new SqlException(SqlStates.GroupingError, "aggregate function calls cannot be nested");
        return OrderedSets.IsRank(function) ? BindRank(call, function, arguments, scope) : BindOfSorted(call, function, arguments, scope);
    }

    private static Call BindOfSorted(CallSyntax call, ScalarFunction function, ImmutableArray<Expression> fractions, Scope scope)
    {
        var value = WindowBinder.BindOrder(call.OrderBy, scope)[0].Value;

        // The value is evaluated once for the array, and once for its order.
        if (value.IsVolatile || value.Type.Element is not null)
            throw SqlException.Unsupported($"{call.Name} of arrays or of a volatile value");
        if (call.OrderBy.Length > 1 || fractions.Length != function.Parameters.Length - 1)
            throw Missing(call);
        if (call.Name == "percentile_cont")
            value = Convert(value, value.Type.Kind is TypeKind.Interval or TypeKind.Time ? SqlType.Interval : SqlType.Double);
        var sorted = Collect(call with { Name = "array_agg" }, [value], fractions, scope);
        return fractions is [{ Type.Element: not null } several]
            ? new(function, [sorted, Convert(several, SqlType.Double.ToArray())], sorted.Type)
            : new(function, [sorted, .. fractions.Select(one => Convert(one, SqlType.Double))], value.Type.WithOnlyDomain);

        Expression Convert(Expression number, SqlType type)
        {
            if (!Conversions.Exists(number.Type, type, CastContext.Implicit))
                throw Missing(call);
            return scope.Resolver.Cast(number, type, CastContext.Implicit);
        }
    }

    private static Call BindRank(CallSyntax call, ScalarFunction function, ImmutableArray<Expression> row, Scope scope)
    {
        var keys = ExpressionBinder.BindAll([.. call.OrderBy.Select(static key => key.Expression)], scope);
        if (row.Length != keys.Length)
            throw Missing(call);
        var pairs = keys.Zip(row, (key, sought) => Unify(key, sought, scope)).ToList();
        var collects = call with { Name = CollectedArguments.Function.Name, OrderBy = [], IsDistinct = call.Name == "dense_rank" };
        var members = Collect(collects, [.. pairs.Select(static pair => pair[0])], row, scope);
        var sought = pairs.Zip(call.OrderBy, static (pair, key) => new[] { pair[1], Flag(key.IsDescending), Flag(key.NullsFirst) });
        return new(function, [members, .. sought.SelectMany(static arguments => arguments)], function.Result);

        static Constant Flag(bool isSet) => new(SqlValue.Boolean(isSet), SqlType.Boolean);
    }

    // Gives both the same type and the same collation.
    private static ImmutableArray<Expression> Unify(Expression key, Expression sought, Scope scope)
    {
        var (operands, type) = scope.Resolver.Unify([key, sought], "WITHIN GROUP");
        var collation = DerivedCollation.Of([key, sought]).Collation;
        if (collation == Collation.Undecided)
            throw UndecidedOrder.Error("WITHIN GROUP");
        return type.IsCollatable ? [.. operands.Select(operand => CollationRules.Collate(operand, collation))] : operands;
    }

    private static Expression Collect(CallSyntax call, ImmutableArray<Expression> values, ImmutableArray<Expression> direct, Scope scope)
    {
        var collected = AggregateBinder.Bind(call, values, scope);
        var owner = scope.Columns[collected.FindColumns()[0].Column].Level;
        var columns = direct.SelectMany(static one => one.FindColumns());
        if (owner != scope.Level && columns.Any(column => scope.Columns[column.Column].Level.Depth > owner.Depth))
            throw new SqlException(SqlStates.GroupingError, "an aggregate of an enclosing query cannot have an argument of an inner one");
        return collected;
    }

    private static SqlException Missing(CallSyntax call) =>
        new(SqlStates.UndefinedFunction, $"function {call.Name} does not exist for these arguments");
}
