using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds an aggregate with WITHIN GROUP as a function of the sorted array of its values.</summary>
internal static class OrderedSetBinder
{
    public static Expression Bind(CallSyntax call, ImmutableArray<Expression> arguments, Scope scope)
    {
        var function = OrderedSets.Find(call.Name) ?? throw SqlException.Unsupported($"{call.Name} with WITHIN GROUP");
        if (call.Over is not null)
            throw SqlException.Unsupported("OVER after WITHIN GROUP");
        var value = WindowBinder.BindOrder(call.OrderBy, scope)[0].Value;
        var isContinuous = call.Name == "percentile_cont";

        // The value is evaluated once for the array, and once for its order.
        if (value.IsVolatile || arguments.Append(value).Any(one => one.Type.Element is not null))
            throw SqlException.Unsupported($"{call.Name} with an array or a volatile value");
        if (isContinuous && value.Type.Kind is TypeKind.Interval or TypeKind.Time)
            throw SqlException.Unsupported($"{call.Name} of intervals");
        var isRank = OrderedSets.IsRank(function);
        if (isRank && (call.OrderBy.Length > 1 || arguments.Append(value).Any(one => one.Type.Collation is not null)))
            throw SqlException.Unsupported($"{call.Name} WITHIN GROUP with several keys or with a collation");
        if (call.OrderBy.Length > 1 || arguments.Length != (isRank ? 1 : function.Parameters.Length - 1))
            throw Missing();
        if (arguments is [var fraction] && scope.Columns.Find(fraction, scope.Level, ColumnRole.Aggregate) is not null)
            throw new SqlException(SqlStates.GroupingError, "aggregate function calls cannot be nested");
        if (isRank)
            return BindRank(call, function, value, arguments[0], scope);
        value = isContinuous ? AsDouble(value) : value;
        var sorted = Collect(call, value, arguments, scope);
        return new Call(function, [sorted, .. arguments.Select(AsDouble)], value.Type.WithOnlyDomain);

        SqlException Missing() => new(SqlStates.UndefinedFunction, $"function {call.Name} does not exist for these arguments");

        Expression AsDouble(Expression number)
        {
            if (!Conversions.Exists(number.Type, SqlType.Double, CastContext.Implicit))
                throw Missing();
            return scope.Resolver.Cast(number, SqlType.Double, CastContext.Implicit);
        }
    }

    private static Expression Collect(CallSyntax call, Expression value, ImmutableArray<Expression> arguments, Scope scope)
    {
        var sorted = AggregateBinder.Bind(call with { Name = "array_agg" }, [value], scope);
        var owner = scope.Columns[sorted.FindColumns()[0].Column].Level;
        var columns = arguments.SelectMany(static one => one.FindColumns());
        if (owner != scope.Level && columns.Any(column => scope.Columns[column.Column].Level.Depth > owner.Depth))
            throw new SqlException(SqlStates.GroupingError, "an aggregate of an enclosing query cannot have an argument of an inner one");
        return sorted;
    }

    private static Call BindRank(CallSyntax call, ScalarFunction function, Expression key, Expression sought, Scope scope)
    {
        var operands = scope.Resolver.Unify([key, sought], "WITHIN GROUP").Operands;
        var sorted = Collect(call, operands[0], [sought], scope);
        return new(function, [sorted, operands[1], Flag(call.OrderBy[0].IsDescending), Flag(call.OrderBy[0].NullsFirst)], function.Result);

        static Constant Flag(bool isSet) => new(SqlValue.Boolean(isSet), SqlType.Boolean);
    }
}
