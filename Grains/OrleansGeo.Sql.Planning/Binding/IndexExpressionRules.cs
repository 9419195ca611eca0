using System.Collections.Frozen;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Refuses the expressions that an index cannot have. An entry is found again by computing it from its row, so every node and every
/// session must always get the same result.
/// </summary>
internal static class IndexExpressionRules
{
    // In PostgreSQL these depend on settings, such as those of locales and of the text of numbers.
    private static readonly FrozenSet<string> s_stable = Identifiers.Words("""
        array_to_json array_to_string concat concat_ws format json_build_array json_build_object jsonb_build_array jsonb_build_object
        row_to_json to_char to_date to_json to_jsonb to_number
        """);

    // For floating-point numbers these come from the C library of a node, and their last digits may differ.
    private static readonly FrozenSet<string> s_inexact = Identifiers.Words("""
        ^ ||/ acos asin atan atan2 cbrt cos exp ln log log10 pow power sin tan
        """);

    /// <summary>Checks a bound expression or predicate.</summary>
    /// <exception cref="SqlException">No index can have it.</exception>
    public static void Check(Expression bound, bool isPredicate, int offset)
    {
        var place = isPredicate ? "index predicate" : "index expression";
        CheckType(bound.Type, offset);
        if (bound.Contains(IsMutable))
        {
            throw new SqlException(SqlStates.InvalidObjectDefinition, $"functions in {place} must be marked IMMUTABLE", offset);
        }

        // The rules of other zones change, and nodes may have different ones.
        if (bound.Contains(static node => ZoneOf(node) is { } zone && !IsUtc(zone)))
        {
            throw SqlException.Unsupported($"AT TIME ZONE with another name than 'UTC' in an {place}", offset);
        }

        if (bound.Contains(static node => node is Call { Type.IsFloat: true } call && s_inexact.Contains(call.Function.Name)))
        {
            throw SqlException.Unsupported($"a power, logarithm or trigonometric function of floating-point numbers in an {place}", offset);
        }

        if (NeedsIcu(bound) || bound.Contains(static node => !IgnoresLocale(node) && node.Children.Any(NeedsIcu)))
        {
            throw SqlException.Unsupported($"an {place} that depends on a collation of ICU", offset);
        }
    }

    /// <summary>Tells if PostgreSQL counts a node, without its children, as not immutable.</summary>
    public static bool IsMutable(Expression node) => node is RoutineCall own ? own.Target.Routine.Syntax.Volatility != Volatility.Immutable
        : (node.OwnVolatility != Volatility.Immutable && ZoneOf(node) is null)
            || TimeUses.Of(node) != TimeUse.None || (node is Call call && s_stable.Contains(call.Function.Name));

    private static Expression? ZoneOf(Expression node) =>
        node is Call { Function.Name: "timezone", Arguments: [{ Type.IsString: true } zone, _] } ? zone : null;

    private static bool IsUtc(Expression zone) =>
        zone is Constant { Value.Reference: string name } && name.Equals("UTC", StringComparison.OrdinalIgnoreCase);

    private static bool NeedsIcu(Expression value) => value.Type.Collation?.Order is not null;

    private static bool IgnoresLocale(Expression node) => node is IsNull or Cast { IsCollate: false, Type.IsString: true }
        || (node is InList or Comparison { Operator: ComparisonOperator.Equal or ComparisonOperator.NotEqual }
            && node.Children.All(static operand => Collation.EqualityOf(operand.Type.Collation) is null));

    private static void CheckType(SqlType type, int offset)
    {
        if (type.Kind is TypeKind.Unknown or TypeKind.Json)
        {
            throw new SqlException(
                SqlStates.UndefinedObject, $"data type {type.Name} has no default operator class for access method \"btree\"", offset);
        }

        if (type.Kind is TypeKind.Interval or TypeKind.Array or TypeKind.Record)
        {
            throw SqlException.Unsupported($"a key or index on the type {type.Name}", offset);
        }

        if (type.Kind == TypeKind.Citext)
        {
            throw SqlException.Unsupported("an index on an expression of the type citext", offset);
        }

        StoredType.Declared(type);
    }
}
