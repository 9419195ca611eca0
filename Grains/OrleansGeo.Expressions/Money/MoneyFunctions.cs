using static OrleansGeo.Expressions.MoneyBehavior;
using static OrleansGeo.Expressions.NumericArithmetic;

namespace OrleansGeo.Expressions;

/// <summary>The casts and operators of money.</summary>
internal static class MoneyFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        var money = SqlType.Money;
        catalog.AddCast(money, SqlType.Numeric, CastContext.Assignment, static (value, _) => FromNumber(value));
        catalog.AddCast(SqlType.Numeric, money, CastContext.Assignment, static (value, _) => FromNumber(value));
        foreach (var integer in (SqlType[])[SqlType.Integer, SqlType.BigInt])
        {
            catalog.AddCast(integer, money, CastContext.Assignment, static (value, _) => FromNumber(Numeric.Small(value.AsInt64, 0)));
        }

        catalog.Add("+", money, money, money, Add);
        catalog.Add("-", money, money, money, static (a, b) => FromCents(CentsOf(a) - CentsOf(b)));
        catalog.Add("/", money, money, SqlType.Double, static (a, b) => SqlValue.Double(DoubleOf(a) / Divisor(DoubleOf(b))));
        foreach (var integer in (SqlType[])[SqlType.SmallInt, SqlType.Integer, SqlType.BigInt])
        {
            AddProduct(catalog, integer, static (amount, factor) => FromCents(CentsOf(amount) * factor.AsInt64));
            catalog.Add("/", money, integer, money, static (a, b) => FromCents(CentsOf(a) / Divisor(b.AsInt64)));
        }

        foreach (var real in (SqlType[])[SqlType.Real, SqlType.Double])
        {
            AddProduct(catalog, real, static (amount, factor) => Rounded(DoubleOf(amount) * factor.AsDouble));
            catalog.Add("/", money, real, money, static (a, b) => Rounded(DoubleOf(a) / Divisor(b.AsDouble)));
        }
    }

    public static SqlValue Add(SqlValue left, SqlValue right) => FromCents(CentsOf(left) + CentsOf(right));

    private static void AddProduct(FunctionCatalog catalog, SqlType factor, Func<SqlValue, SqlValue, SqlValue> multiply)
    {
        catalog.Add("*", SqlType.Money, factor, SqlType.Money, multiply);
        catalog.Add("*", factor, SqlType.Money, SqlType.Money, (a, b) => multiply(b, a));
    }

    // A BigInteger would be cut off, and not rounded.
    private static double DoubleOf(SqlValue amount) => (long)CentsOf(amount);

    private static SqlValue Rounded(double cents)
    {
        CheckRange(double.IsFinite(cents));

        return FromCents(new(Math.Round(cents)));
    }
}
