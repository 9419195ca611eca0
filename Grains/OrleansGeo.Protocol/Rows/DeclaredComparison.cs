using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// Compares values in a condition of REST as SQL does, where their stored forms have another order or equality: an interval is stored as
/// text, an array as JSON, a text without its collation, and a label without its position. Pure.
/// </summary>
internal static class DeclaredComparison
{
    /// <summary>Returns the type by which a comparison on a column must be decided; null if the stored forms decide it.</summary>
    public static SqlType? TypeOf(StoredType column, ScanCondition comparison)
    {
        if (!column.IsDeclared || column.KeepsOrder || comparison.Operator > ScanOperator.GreaterOrEqual)
        {
            return null;
        }

        if (column.Sql.Enum is not null)
        {
            return comparison.Operator is ScanOperator.Equal or ScanOperator.NotEqual ? null : column.Sql;
        }

        if (column.Sql.Collation is { Order: not null } collation)
        {
            return collation.IsDeterministic && comparison.Operator is ScanOperator.Equal or ScanOperator.NotEqual ? null
                : column.Sql.WithoutModifiers;
        }

        // JSON has the equality of these values, and the order of their parts.
        var isLikeJson = column.Sql is { IsJson: true }
            or { Element: { IsInteger: true } or { Kind: TypeKind.Text or TypeKind.VarChar or TypeKind.Boolean } };
        var ordersWhole = comparison is { Path.IsEmpty: true, Operator: not (ScanOperator.Equal or ScanOperator.NotEqual) };
        var hasSqlOrder = column.Sql.Kind is TypeKind.Interval or TypeKind.Array or TypeKind.Jsonb or TypeKind.Json;
        return (hasSqlOrder || column.Sql.Behavior.HasUnorderedKeys) && (ordersWhole || !isLikeJson)
            ? column.Sql.WithoutModifiers
            : null;
    }

    /// <summary>Fails unless the literal of a comparison is a value of the type, or of its elements.</summary>
    /// <exception cref="SqlException">It is not.</exception>
    public static void Check(SqlType type, ScanCondition comparison) =>
        StoredType.Declared(type).Assign(Whole(comparison.Literal, comparison.Path), new());

    /// <summary>Returns a stored value, or a literal, for <see cref="SqlType.Compare"/>; null if it does not have the type.</summary>
    public static SqlValue ValueOf(StoredType type, Datum value, ImmutableArray<string> path, EvaluationContext context)
    {
        try
        {
            return value.Type == type.Storage ? type.ToSql(Whole(value, path), context) : SqlValue.Null;
        }
        catch (SqlException)
        {
            // No condition may stop a replica.
            return SqlValue.Null;
        }
    }

    // An element of an array is compared as an array that has only this element.
    private static Datum Whole(Datum value, ImmutableArray<string> path) => path.IsEmpty ? value : Datum.FromJson($"[{value.AsJson()}]");
}
