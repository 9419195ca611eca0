using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>The four operations on numeric, with PostgreSQL's scales. Small values take a path that does not allocate.</summary>
internal static class NumericArithmetic
{
    /// <summary>An inexact result has at least about this many digits.</summary>
    public const int SignificantDigits = 16;

    public const int InexactScaleMax = 1000;

    private static readonly long[] s_powersOfTen =
        [.. Enumerable.Range(0, Numeric.SmallScaleMax + 1).Select(n => (long)Numeric.PowerOfTen(n))];

    public static void CheckDivisor(bool isZero) => SqlException.ThrowIf(isZero, SqlStates.DivisionByZero, "division by zero");

    public static T Divisor<T>(T number)
        where T : INumber<T>
    {
        CheckDivisor(T.IsZero(number));
        return number;
    }

    public static int Compare(SqlValue left, SqlValue right) =>
        TryAlign(left, right, out var a, out var b, out _) ? a.CompareTo(b) : left.AsNumeric.CompareTo(right.AsNumeric);

    public static SqlValue Add(SqlValue left, SqlValue right) =>
        TryAlign(left, right, out var a, out var b, out var scale) ? ToValue(a + b, scale) : Add(left.AsNumeric, right.AsNumeric).ToValue();

    public static SqlValue Subtract(SqlValue left, SqlValue right) => TryAlign(left, right, out var a, out var b, out var scale)
        ? ToValue(a - b, scale) : Add(left.AsNumeric, right.AsNumeric.Negate()).ToValue();

    public static SqlValue Multiply(SqlValue left, SqlValue right) =>
        (Numeric.ScaleIfSmall(left), Numeric.ScaleIfSmall(right)) is ( >= 0 and var a, >= 0 and var b)
            ? ToValue(Math.BigMul(left.AsInt64, right.AsInt64), a + b) : Multiply(left.AsNumeric, right.AsNumeric).ToValue();

    public static Numeric Add(Numeric left, Numeric right)
    {
        if (!left.IsFinite || !right.IsFinite)
        {
            return left.IsFinite ? right : right.IsFinite || left.Kind == right.Kind ? left : Numeric.NaN;
        }

        var scale = Math.Max(left.Scale, right.Scale);
        return new(left.Round(scale).Unscaled + right.Round(scale).Unscaled, scale);
    }

    public static Numeric Multiply(Numeric left, Numeric right)
    {
        if (!left.IsFinite || !right.IsFinite)
        {
            return left.IsNaN || right.IsNaN || left.IsZero || right.IsZero ? Numeric.NaN : Numeric.Infinite(left.Sign * right.Sign);
        }

        var product = new Numeric(left.Unscaled * right.Unscaled, left.Scale + right.Scale);
        return product.Round(Math.Min(product.Scale, Numeric.ScaleMax));
    }

    public static Numeric Divide(Numeric left, Numeric right)
    {
        if (DivideSpecial(left, right) is { } special)
        {
            return special;
        }

        var (a, b) = (LeadingGroup(left), LeadingGroup(right));
        var groups = a.Position - b.Position - (a.Digits <= b.Digits ? 1 : 0);
        return Divide(left, right, InexactScale(4 * groups, Math.Max(left.Scale, right.Scale)));
    }

    /// <summary>Divides finite numbers, and rounds to the scale.</summary>
    public static Numeric Divide(Numeric left, Numeric right, int scale) => new(
        Numeric.DivideRounded(left.Unscaled * Numeric.PowerOfTen(scale + right.Scale), right.Unscaled * Numeric.PowerOfTen(left.Scale)),
        scale);

    public static Numeric DivideWhole(Numeric left, Numeric right) => DivideSpecial(left, right)
        ?? new(left.Unscaled * Numeric.PowerOfTen(right.Scale) / (right.Unscaled * Numeric.PowerOfTen(left.Scale)), 0);

    public static Numeric Remainder(Numeric left, Numeric right)
    {
        var scale = Math.Max(left.Scale, right.Scale);
        if (left.IsNaN || right.IsNaN)
        {
            return Numeric.NaN;
        }

        CheckDivisor(right.IsZero);

        return !left.IsFinite ? Numeric.NaN : !right.IsFinite ? left : new(left.Round(scale).Unscaled % right.Round(scale).Unscaled, scale);
    }

    /// <summary>Returns the scale of an inexact result from an estimate of its power of ten, and the largest scale of its inputs.</summary>
    public static int InexactScale(int exponent, int inputScale) =>
        Math.Min(Math.Max(SignificantDigits - exponent, inputScale), InexactScaleMax);

    /// <summary>PostgreSQL stores groups of four digits, and estimates the size of a result from the first group.</summary>
    public static (int Position, int Digits) LeadingGroup(Numeric number)
    {
        var position = number.IsZero ? 0 : number.Exponent >> 2;
        var (magnitude, shift) = (BigInteger.Abs(number.Unscaled), (4 * position) + number.Scale);
        return (position, (int)(shift >= 0 ? magnitude / Numeric.PowerOfTen(shift) : magnitude * Numeric.PowerOfTen(-shift)));
    }

    private static Numeric? DivideSpecial(Numeric left, Numeric right)
    {
        if (left.IsNaN || right.IsNaN)
        {
            return Numeric.NaN;
        }

        CheckDivisor(right.IsZero);

        return !right.IsFinite ? left.IsFinite ? new Numeric(0, 0) : Numeric.NaN
            : left.IsFinite ? null : Numeric.Infinite(left.Sign * right.Sign);
    }

    private static bool TryAlign(SqlValue left, SqlValue right, out Int128 a, out Int128 b, out int scale)
    {
        var (leftScale, rightScale) = (Numeric.ScaleIfSmall(left), Numeric.ScaleIfSmall(right));
        var areSmall = leftScale >= 0 && rightScale >= 0;
        scale = Math.Max(leftScale, rightScale);
        a = areSmall ? Math.BigMul(left.AsInt64, s_powersOfTen[scale - leftScale]) : 0;
        b = areSmall ? Math.BigMul(right.AsInt64, s_powersOfTen[scale - rightScale]) : 0;
        return areSmall;
    }

    private static SqlValue ToValue(Int128 unscaled, int scale) => unscaled == (long)unscaled && scale <= Numeric.SmallScaleMax
        ? Numeric.Small((long)unscaled, scale) : new Numeric(unscaled, scale).ToValue();
}
