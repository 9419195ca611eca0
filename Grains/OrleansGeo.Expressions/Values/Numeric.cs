using System.Numerics;

namespace OrleansGeo.Expressions;

internal enum NumericKind
{
    // In the order of comparisons.
    NegativeInfinity = -1,
    Finite = 0,
    Infinity = 1,
    NaN = 2,
}

/// <summary>A decimal number: <see cref="Unscaled"/> / 10^<see cref="Scale"/>. The scale is never negative, and is printed.</summary>
internal readonly record struct Numeric(BigInteger Unscaled, int Scale, NumericKind Kind = NumericKind.Finite) : IComparable<Numeric>
{
    /// <summary>PostgreSQL's limit of the digits before the point.</summary>
    public const int IntegerDigitsMax = 131_072;

    /// <summary>PostgreSQL's limit of the digits after the point.</summary>
    public const int ScaleMax = 16_383;

    /// <summary>A value with at most this scale, whose digits fit a long, needs no object of its own.</summary>
    public const int SmallScaleMax = 18;

    private static readonly SmallScale[] s_smallScales = [.. Enumerable.Range(0, SmallScaleMax + 1).Select(scale => new SmallScale(scale))];
    private static readonly BigInteger[] s_powersOfTen = [.. Enumerable.Range(0, 100).Select(exponent => BigInteger.Pow(10, exponent))];

    public static Numeric NaN => new(0, 0, NumericKind.NaN);

    public static Numeric One => new(1, 0);

    public bool IsFinite => Kind == NumericKind.Finite;

    public bool IsNaN => Kind == NumericKind.NaN;

    public bool IsZero => IsFinite && Unscaled.IsZero;

    public bool IsWhole => (Unscaled % PowerOfTen(Scale)).IsZero;

    /// <summary>-1, 0 or 1. NaN counts as positive.</summary>
    public int Sign => IsFinite ? Unscaled.Sign : Math.Sign((int)Kind);

    /// <summary>The power of ten of the first digit of a finite number that is not zero.</summary>
    public int Exponent => CountDigits(Unscaled) - 1 - Scale;

    public static Numeric Infinite(int sign) => new(0, 0, (NumericKind)sign);

    /// <summary>Reads PostgreSQL's text form, with or without an exponent.</summary>
    public static Numeric Parse(string text) => NumericText.Parse(text);

    public static Numeric Of(SqlValue value) =>
        value.Reference is SmallScale small ? new(value.AsInt64, small.Scale) : value.As<Large>().Value;

    public static Numeric Of(decimal value)
    {
        Span<int> parts = stackalloc int[4];
        decimal.GetBits(value, parts);
        BigInteger digits = new UInt128((uint)parts[2], ((ulong)(uint)parts[1] << 32) | (uint)parts[0]);
        return new(value < 0 ? -digits : digits, value.Scale);
    }

    /// <summary>Returns the scale of a value whose digits are in <see cref="SqlValue.AsInt64"/>, or -1 for any other.</summary>
    public static int ScaleIfSmall(SqlValue value) => value.Reference is SmallScale small ? small.Scale : -1;

    /// <summary>The work to multiply, divide or print a number grows faster than its size.</summary>
    public static long ExtraWorkBytes(SqlValue value) => value.Reference is Large large ? large.Bytes * large.Bytes / 64 : 0;

    public static SqlValue Small(long unscaled, int scale) => SqlValue.Object(s_smallScales[scale], unscaled);

    public static BigInteger PowerOfTen(int exponent) =>
        exponent < s_powersOfTen.Length ? s_powersOfTen[exponent] : BigInteger.Pow(10, exponent);

    /// <summary>Divides, and rounds half away from zero.</summary>
    public static BigInteger DivideRounded(BigInteger dividend, BigInteger divisor)
    {
        var (quotient, remainder) = BigInteger.DivRem(dividend, divisor);
        return BigInteger.Abs(remainder) * 2 >= BigInteger.Abs(divisor) ? quotient + (dividend.Sign * divisor.Sign) : quotient;
    }

    public static void CheckOverflow(bool overflows) =>
        SqlException.ThrowIf(overflows, SqlStates.NumericOutOfRange, "value overflows numeric format");

    /// <summary>Returns the value, or fails with 22003 if the number is beyond PostgreSQL's limits.</summary>
    public SqlValue ToValue()
    {
        var bits = Unscaled.GetBitLength();
        if (IsFinite && Scale <= SmallScaleMax && bits < 64)
        {
            return Small((long)Unscaled, Scale);
        }

        CheckOverflow(Scale > ScaleMax || (bits > IntegerDigitsMax && Exponent >= IntegerDigitsMax));

        return SqlValue.Object(new Large(this));
    }

    /// <summary>Rounds half away from zero, or adds zeros. A negative scale rounds before the point, and the result has scale 0.</summary>
    public Numeric Round(int scale) => Rescale(scale, DivideRounded);

    public Numeric Truncate(int scale) => Rescale(scale, BigInteger.Divide);

    /// <summary>Returns the same number with the least scale.</summary>
    public Numeric WithoutTrailingZeros()
    {
        var (unscaled, scale) = (Unscaled, Scale);
        for (var step = 1 << BitOperations.Log2((uint)scale); step > 0; step /= 2)
        {
            if (step <= scale && BigInteger.DivRem(unscaled, PowerOfTen(step)) is (var quotient, { IsZero: true }))
            {
                (unscaled, scale) = (quotient, scale - step);
            }
        }

        return new(unscaled, scale, Kind);
    }

    public Numeric Negate() => IsFinite ? new(-Unscaled, Scale) : IsNaN ? this : Infinite(-Sign);

    public Numeric Abs() => Sign < 0 ? Negate() : this;

    /// <summary>Returns the nearest double, which can be infinite or zero.</summary>
    public double ToDouble() => IsFinite && Scale <= 22 && Unscaled.GetBitLength() <= 53
        ? (long)Unscaled / Math.Pow(10, Scale) : double.Parse(ToString(), System.Globalization.CultureInfo.InvariantCulture);

    public int CompareTo(Numeric other)
    {
        // Aligning 1 with 1e-16000 would need a large power of ten.
        if (IsFinite && other.IsFinite && Math.Abs(Scale - other.Scale) >= s_powersOfTen.Length)
        {
            var bitsApart = Unscaled.GetBitLength() - other.Unscaled.GetBitLength() - ((Scale - other.Scale) * Math.Log2(10));
            if (Sign != other.Sign || Sign == 0 || Math.Abs(bitsApart) > 3)
            {
                return Sign != other.Sign ? Sign.CompareTo(other.Sign) : Sign * Math.Sign(bitsApart);
            }
        }

        var scale = Math.Max(Scale, other.Scale);
        return IsFinite && other.IsFinite ? Round(scale).Unscaled.CompareTo(other.Round(scale).Unscaled) : Kind - other.Kind;
    }

    /// <summary>Returns a hash that does not depend on trailing zeros.</summary>
    public int HashOfNumber() => WithoutTrailingZeros().GetHashCode();

    public override string ToString() => NumericText.Format(this);

    private static int CountDigits(BigInteger number)
    {
        // The logarithm is inexact, so it decides only away from a power of ten.
        var magnitude = BigInteger.Abs(number);
        var logarithm = magnitude.IsZero ? 0.5 : BigInteger.Log10(magnitude);
        var nearest = (int)Math.Round(logarithm);
        return Math.Abs(logarithm - nearest) > 1e-6 ? (int)logarithm + 1 : magnitude >= PowerOfTen(nearest) ? nearest + 1 : nearest;
    }

    private Numeric Rescale(int scale, Func<BigInteger, BigInteger, BigInteger> divide)
    {
        if (!IsFinite || scale >= Scale)
        {
            return !IsFinite || scale == Scale ? this : new(Unscaled * PowerOfTen(scale - Scale), scale);
        }

        var digits = divide(Unscaled, PowerOfTen(Scale - scale));
        return scale >= 0 ? new(digits, scale) : new(digits * PowerOfTen(-scale), 0);
    }

    private sealed class SmallScale(int scale) : ISizedValue
    {
        public int Scale => scale;

        public long Bytes => 0;
    }

    private sealed record Large(Numeric Value) : ISizedValue
    {
        public long Bytes => 72 + (Value.Unscaled.GetBitLength() / 8);
    }
}
