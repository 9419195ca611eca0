using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>Arithmetic on integers. A result has the wider type of the operands, and overflows at that width.</summary>
internal static class IntegerFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        SqlType[] types = [SqlType.SmallInt, SqlType.Integer, SqlType.BigInt];
        foreach (var left in types)
        {
            AddOfOneType(catalog, left);
            foreach (var right in types)
            {
                var result = left.Kind > right.Kind ? left : right;
                var width = IntegerBehavior.Of(result);
                catalog.Add("+", left, right, result, (a, b) => width.Checked((Int128)a.AsInt64 + b.AsInt64));
                catalog.Add("-", left, right, result, (a, b) => width.Checked((Int128)a.AsInt64 - b.AsInt64));
                catalog.Add("*", left, right, result, (a, b) => width.Checked(Math.BigMul(a.AsInt64, b.AsInt64)));
                catalog.Add("/", left, right, result, (a, b) =>
                    width.Checked(b.AsInt64 == -1 ? -(Int128)a.AsInt64 : a.AsInt64 / Divisor(b)));
            }
        }

        catalog.Add("to_hex", SqlType.Integer, SqlType.Text, a =>
            SqlValue.Text(((int)a.AsInt64).ToString("x", CultureInfo.InvariantCulture)));
        catalog.Add("to_hex", SqlType.BigInt, SqlType.Text, a => SqlValue.Text(a.AsInt64.ToString("x", CultureInfo.InvariantCulture)));
    }

    private static void AddOfOneType(FunctionCatalog catalog, SqlType type)
    {
        var width = IntegerBehavior.Of(type);
        catalog.Add("+", type, type, a => a);
        catalog.Add("-", type, type, a => width.Checked(-(Int128)a.AsInt64));
        foreach (var (abs, mod) in new[] { ("@", "%"), ("abs", "mod") })
        {
            catalog.Add(abs, type, type, a => width.Checked(Int128.Abs(a.AsInt64)));
            catalog.Add(mod, type, type, type, (a, b) => SqlValue.Int64(b.AsInt64 == -1 ? 0 : a.AsInt64 % Divisor(b)));
        }

        catalog.Add("~", type, type, a => SqlValue.Int64(~a.AsInt64));
        catalog.Add("&", type, type, type, (a, b) => SqlValue.Int64(a.AsInt64 & b.AsInt64));
        catalog.Add("|", type, type, type, (a, b) => SqlValue.Int64(a.AsInt64 | b.AsInt64));
        catalog.Add("#", type, type, type, (a, b) => SqlValue.Int64(a.AsInt64 ^ b.AsInt64));

        // A shift never overflows, and its count wraps at 32 or 64.
        var (countMask, unusedBits) = (type == SqlType.BigInt ? 63 : 31, type == SqlType.BigInt ? 0 : type == SqlType.Integer ? 32 : 48);
        catalog.Add("<<", type, SqlType.Integer, type, (a, b) =>
            SqlValue.Int64(a.AsInt64 << ((int)b.AsInt64 & countMask) << unusedBits >> unusedBits));
        catalog.Add(">>", type, SqlType.Integer, type, (a, b) => SqlValue.Int64(a.AsInt64 >> ((int)b.AsInt64 & countMask)));
    }

    private static long Divisor(SqlValue value) => NumericArithmetic.Divisor(value.AsInt64);
}
