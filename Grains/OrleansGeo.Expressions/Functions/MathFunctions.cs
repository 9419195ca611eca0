using System.Buffers;
using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>Divisors and multiples, factorials, hyperbolic functions, and the buckets of histograms.</summary>
internal static class MathFunctions
{
    // The next factorial has more digits than a numeric holds.
    private const int FactorialMax = 32_177;

    public static void AddTo(FunctionCatalog catalog)
    {
        var (integer, numeric, wide) = (SqlType.Integer, SqlType.Numeric, SqlType.Double);
        AddOfTwoNumbers(catalog, "gcd", BigInteger.GreatestCommonDivisor);
        AddOfTwoNumbers(catalog, "lcm", static (a, b) => a.IsZero ? a : BigInteger.Abs(a / BigInteger.GreatestCommonDivisor(a, b) * b));
        catalog.Add("factorial", [SqlType.BigInt], numeric, Factorial);
        catalog.Add("min_scale", [numeric], integer,
            static call => call[0].AsNumeric.IsFinite ? SqlValue.Int64(call[0].AsNumeric.WithoutTrailingZeros().Scale) : default);
        catalog.Add("width_bucket", [numeric, numeric, numeric, integer], integer, BucketInRange);
        catalog.Add("width_bucket", [wide, wide, wide, integer], integer, BucketInRange);
        catalog.Add("width_bucket", [SqlType.AnyCompatible, SqlType.AnyCompatibleArray], integer, BucketInArray);
        catalog.Add("float4send", [SqlType.Real], SqlType.Bytea, BytesOf);
        catalog.Add("float8send", [wide], SqlType.Bytea, BytesOf);
        (string Name, Func<double, double> Compute)[] hyperbolic =
        [
            ("sinh", Math.Sinh), ("cosh", Math.Cosh), ("tanh", Math.Tanh), ("asinh", Math.Asinh),
            ("acosh", Acosh), ("atanh", static x => Math.Atanh(FloatFunctions.AtMost(x, 1))),
        ];
        foreach (var (name, compute) in hyperbolic)
        {
            catalog.Add(name, [wide], wide, call => SqlValue.Double(compute(call[0].AsDouble)));
        }
    }

    private static void AddOfTwoNumbers(FunctionCatalog catalog, string name, Func<BigInteger, BigInteger, BigInteger> compute)
    {
        foreach (var type in (SqlType[])[SqlType.Integer, SqlType.BigInt])
        {
            catalog.Add(name, [type, type], type, call => Fit(compute(call[0].AsInt64, call[1].AsInt64), type));
        }

        catalog.Add(name, [SqlType.Numeric, SqlType.Numeric], SqlType.Numeric, OfDecimals);

        SqlValue OfDecimals(Invocation call)
        {
            var (a, b) = (call[0].AsNumeric, call[1].AsNumeric);
            var scale = Math.Max(a.Scale, b.Scale);
            return (a.IsFinite && b.IsFinite ? new(compute(Scaled(a, scale), Scaled(b, scale)), scale) : Numeric.NaN).ToValue();
        }
    }

    private static double Acosh(double x)
    {
        FloatFunctions.CheckInput(x is >= 1 or double.NaN);

        return Math.Acosh(x);
    }

    private static SqlValue Factorial(Invocation call)
    {
        var last = call[0].AsInt64;
        SqlException.ThrowIf(last is < 0 or > FactorialMax, SqlStates.NumericOutOfRange, "the argument of factorial is out of range");

        var product = BigInteger.One;
        for (var factor = 2; factor <= last; factor++)
        {
            product *= factor;
            call.Context.Spend(factor / 8);
        }

        return new Numeric(product, 0).ToValue();
    }

    // The first bound belongs to the first bucket, also if it is the greater one.
    private static SqlValue BucketInRange(Invocation call)
    {
        var (order, count, isFloat) = (call.TypeOf(0).Behavior, call[3].AsInt64, call.TypeOf(0).IsFloat);
        var direction = Math.Sign(order.Compare(call[2], call[1]));
        var isNaN = isFloat ? double.IsNaN(call[0].AsDouble) : call[0].AsNumeric.IsNaN;
        if (count <= 0 || direction == 0 || isNaN || !IsFinite(call[1]) || !IsFinite(call[2]))
        {
            throw new SqlException(SqlStates.InvalidBucket, "width_bucket needs a number, two different finite bounds and a count above 0");
        }

        var bucket = direction * order.Compare(call[0], call[1]) < 0 ? 0
            : direction * order.Compare(call[0], call[2]) >= 0 ? count + 1
            : 1 + (isFloat ? FloatBucketsBefore(call) : ExactBucketsBefore(call));
        return Fit(bucket, SqlType.Integer);

        bool IsFinite(SqlValue bound) => isFloat ? double.IsFinite(bound.AsDouble) : bound.AsNumeric.IsFinite;
    }

    private static long FloatBucketsBefore(Invocation call)
    {
        var (part, whole) = (call[3].AsInt64 * (call[0].AsDouble - call[1].AsDouble), call[2].AsDouble - call[1].AsDouble);
        FloatFunctions.CheckInput(double.IsFinite(part) && double.IsFinite(whole));

        return (long)((part / whole) + 1) - 1;
    }

    private static long ExactBucketsBefore(Invocation call)
    {
        var (value, first, last) = (call[0].AsNumeric, call[1].AsNumeric, call[2].AsNumeric);
        var scale = Math.Max(value.Scale, Math.Max(first.Scale, last.Scale));
        return (long)(call[3].AsInt64 * (Scaled(value, scale) - Scaled(first, scale)) / (Scaled(last, scale) - Scaled(first, scale)));
    }

    private static SqlValue BucketInArray(Invocation call)
    {
        var bounds = call[1].AsArray;
        if (Array.Exists(bounds, static bound => bound.IsNull))
        {
            throw new SqlException(SqlStates.NullNotAllowed, "the bounds of width_bucket must not be null");
        }

        SqlException.UnsupportedIf(
            call.TypeOf(0).Collation is not null || call.TypeOf(1).Collation is not null, "width_bucket with a collation");
        var (low, high) = (0, bounds.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = call.TypeOf(0).Behavior.Compare(call[0], bounds[middle]) < 0 ? (low, middle) : (middle + 1, high);
        }

        return SqlValue.Int64(low);
    }

    private static SqlValue BytesOf(Invocation call)
    {
        var output = new ArrayBufferWriter<byte>();
        call.TypeOf(0).Behavior.WriteBinary(output, call[0]);
        return SqlValue.Bytea(output.WrittenSpan.ToArray());
    }

    private static BigInteger Scaled(Numeric number, int scale) => number.Unscaled * Numeric.PowerOfTen(scale - number.Scale);

    private static SqlValue Fit(BigInteger number, SqlType type)
    {
        if (number > (type == SqlType.Integer ? int.MaxValue : long.MaxValue))
        {
            throw new SqlException(SqlStates.NumericOutOfRange, $"{type.Name} is out of range");
        }

        return SqlValue.Int64((long)number);
    }
}
