using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the frame of a window.</summary>
internal static class FrameBinder
{
    private static readonly Clause s_frame = new("window frames");

    public static BoundFrame Bind(FrameSyntax syntax, ImmutableArray<SortKey> order, Scope scope, int offset)
    {
        var unit = syntax.Frame.Unit;
        if (unit == FrameUnit.Groups && order.IsEmpty)
            throw new SqlException(SqlStates.WindowingError, "GROUPS mode requires an ORDER BY clause", offset);
        if (unit == FrameUnit.Range && (syntax.StartOffset ?? syntax.EndOffset) is not null && order.Length != 1)
            throw new SqlException(SqlStates.WindowingError, "RANGE with an offset requires exactly one ORDER BY column", offset);

        return new(syntax.Frame, BindOffset(syntax.StartOffset), BindOffset(syntax.EndOffset));

        Expression? BindOffset(ExpressionSyntax? distance)
        {
            if (distance is null)
                return null;
            var (inner, name) = (scope with { Clause = s_frame }, unit.ToString().ToUpperInvariant());
            var value = unit == FrameUnit.Range
                ? BindDistance(distance, order[0].Value.Type, inner)
                : ExpressionBinder.BindAs(distance, inner, SqlType.BigInt, name);
            if (value.FindColumns().Exists(column => scope.Columns[column.Column].Level == scope.Level))
                throw new SqlException(SqlStates.InvalidColumnReference, $"argument of {name} must not have columns", distance.Offset);
            return value;
        }
    }

    private static Expression BindDistance(ExpressionSyntax syntax, SqlType key, Scope scope)
    {
        var value = ExpressionBinder.Bind(syntax, scope);
        var type = key switch
        {
            { IsInteger: true } => value.Type.IsInteger ? SqlType.BigInt : key,
            { IsFloat: true } => SqlType.Double,
            { Kind: TypeKind.Numeric } => SqlType.Numeric,
            { Kind: >= TypeKind.Date and <= TypeKind.Interval } => SqlType.Interval,
            _ => null,
        };
        if (type is null || !Conversions.Exists(value.Type, type, CastContext.Implicit))
            throw SqlException.Unsupported($"RANGE of the type {key.Name} with an offset of the type {value.Type.Name}", syntax.Offset);
        return scope.Resolver.Cast(value, type, CastContext.Implicit);
    }
}
