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
        var isContinuous = function.Result == SqlType.Double;

        // The value is evaluated once for the array, and once for its order.
        if (value.IsVolatile || arguments.Append(value).Any(one => one.Type.Element is not null))
            throw SqlException.Unsupported($"{call.Name} with an array or a volatile value");
        if (isContinuous && value.Type.Kind is TypeKind.Interval or TypeKind.Time)
            throw SqlException.Unsupported($"{call.Name} of intervals");
        if (call.OrderBy.Length > 1 || arguments.Length != function.Parameters.Length - 1)
            throw Missing();
        if (arguments is [var fraction] && scope.Columns.Find(fraction, scope.Level, ColumnRole.Aggregate) is not null)
            throw new SqlException(SqlStates.GroupingError, "aggregate function calls cannot be nested");
        value = isContinuous ? AsDouble(value) : value;
        var sorted = AggregateBinder.Bind(call with { Name = "array_agg" }, [value], scope);
        return new Call(function, [sorted, .. arguments.Select(AsDouble)], value.Type.WithoutModifiers);

        SqlException Missing() => new(SqlStates.UndefinedFunction, $"function {call.Name} does not exist for these arguments");

        Expression AsDouble(Expression number) => Conversions.Exists(number.Type, SqlType.Double, CastContext.Implicit)
            ? scope.Resolver.Cast(number, SqlType.Double, CastContext.Implicit)
            : throw Missing();
    }
}
