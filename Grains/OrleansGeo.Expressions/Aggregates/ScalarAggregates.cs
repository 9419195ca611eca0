namespace OrleansGeo.Expressions;

/// <summary>The aggregates of numbers, booleans and text, and min and max of all types that have them.</summary>
internal static class ScalarAggregates
{
    /// <summary>count(*), which counts of REST use without the catalog.</summary>
    public static readonly AggregateFunction CountAll = new("count", [], SqlType.BigInt, _ => new CountState());

    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add(CountAll);
        catalog.AddAggregate("count", [SqlType.Any], SqlType.BigInt, _ => new CountState());
        AddFold(catalog, "bool_and", SqlType.Boolean, SqlType.Boolean, (a, b) => a.IsTrue ? b : a);
        AddFold(catalog, "every", SqlType.Boolean, SqlType.Boolean, (a, b) => a.IsTrue ? b : a);
        AddFold(catalog, "bool_or", SqlType.Boolean, SqlType.Boolean, (a, b) => a.IsTrue ? a : b);
        catalog.AddAggregate("string_agg", [SqlType.Text, SqlType.Text], SqlType.Text, _ => new JoinState(isBytea: false));
        catalog.AddAggregate("string_agg", [SqlType.Bytea, SqlType.Bytea], SqlType.Bytea, _ => new JoinState(isBytea: true));
        AddSums(catalog);
        var ordered = ScalarTypes.All.Where(static one => one.HasMinAndMax).Select(static one => new SqlType(one.Kind));
        foreach (var type in ordered.Append(SqlType.AnyArray).Append(SqlType.AnyEnum))
        {
            // Equal values can differ in their text. PostgreSQL keeps the last one, but the first of char(n).
            var keepsFirst = type == SqlType.Char;
            AddExtreme(catalog, "min", type, keepsFirst ? ComparisonOperator.LessOrEqual : ComparisonOperator.Less);
            AddExtreme(catalog, "max", type, keepsFirst ? ComparisonOperator.GreaterOrEqual : ComparisonOperator.Greater);
        }
    }

    private static void AddSums(FunctionCatalog catalog)
    {
        var bigint = IntegerBehavior.Of(SqlType.BigInt);
        foreach (var type in new[] { SqlType.SmallInt, SqlType.Integer, SqlType.BigInt, SqlType.Numeric })
        {
            var isInteger = type.IsInteger;
            catalog.AddAggregate("avg", [type], SqlType.Numeric, _ => new ExactSumState(isInteger, isAverage: true));
            if (type.Kind < TypeKind.BigInt)
            {
                AddFold(catalog, "sum", type, SqlType.BigInt, (a, b) => bigint.Checked((Int128)a.AsInt64 + b.AsInt64));
            }
            else
            {
                catalog.AddAggregate("sum", [type], SqlType.Numeric, _ => new ExactSumState(isInteger, isAverage: false));
            }
        }

        foreach (var type in new[] { SqlType.Real, SqlType.Double })
        {
            var width = FloatBehavior.Of(type);
            AddFold(catalog, "sum", type, type, (a, b) => FloatFunctions.Add(width, a, b));
            catalog.AddAggregate("avg", [type], SqlType.Double, _ => new FloatAverageState());
        }

        AddFold(catalog, "sum", SqlType.Money, SqlType.Money, MoneyFunctions.Add);
    }

    private static void AddFold(
        FunctionCatalog catalog, string name, SqlType type, SqlType result, Func<SqlValue, SqlValue, SqlValue> fold) =>
        catalog.AddAggregate(name, [type], result, _ => new FoldState(fold));

    private static void AddExtreme(FunctionCatalog catalog, string name, SqlType type, ComparisonOperator stays) =>
        catalog.AddAggregate(name, [type], type, call =>
        {
            var behavior = call.Type.Behavior;
            return new FoldState((a, b) => stays.Holds(behavior.Compare(a, b)) ? a : b);
        });
}
