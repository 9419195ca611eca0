using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>Roots, powers and logarithms of numeric. They have the scales of PostgreSQL 15, and are computed with spare digits.</summary>
internal static class NumericPowers
{
    private const int SpareDigits = 20;
    private const int ExactDigitsMax = 150_000;
    private const int SeriesDigitsMax = 4000;
    private const int ExpArgumentMax = 6000;
    private const double Log10OfE = 0.4342944819032518;

    public static void CheckRoot(bool isNegative) =>
        SqlException.ThrowIf(isNegative, SqlStates.InvalidPowerArgument, "cannot take square root of a negative number");

    public static void CheckLogarithm(int sign)
    {
        if (sign <= 0)
        {
            throw new SqlException(
                SqlStates.InvalidLogarithmArgument, $"cannot take logarithm of {(sign == 0 ? "zero" : "a negative number")}");
        }
    }

    public static void CheckPower(int baseSign, int exponentSign, bool isExponentWhole)
    {
        if ((baseSign == 0 && exponentSign < 0) || (baseSign < 0 && !isExponentWhole))
        {
            throw new SqlException(SqlStates.InvalidPowerArgument, baseSign == 0 ? "zero raised to a negative power is undefined"
                : "a negative number raised to a non-integer power yields a complex result");
        }
    }

    public static Numeric Sqrt(Numeric x)
    {
        CheckRoot(x.Sign < 0);

        return x.IsFinite ? Sqrt(x, NumericArithmetic.InexactScale((2 * NumericArithmetic.LeadingGroup(x).Position) + 1, x.Scale)) : x;
    }

    /// <summary>Returns the rounded root of a finite number that is not negative.</summary>
    public static Numeric Sqrt(Numeric x, int scale) => new Numeric(Root(x.Truncate(2 * (scale + 1)).Unscaled), scale + 1).Round(scale);

    public static Numeric Exp(Numeric x)
    {
        if (!x.IsFinite)
        {
            return x.Sign < 0 ? default : x;
        }

        var estimate = x.ToDouble();
        var scale = NumericArithmetic.InexactScale((int)Math.Clamp(estimate * Log10OfE, -2000, 2000), x.Scale);
        Numeric.CheckOverflow(estimate >= ExpArgumentMax);

        return estimate <= -ExpArgumentMax ? new(0, scale) : Exp(x, scale);
    }

    public static Numeric Ln(Numeric x)
    {
        CheckLogarithm(x.Sign);
        return x.IsFinite ? Ln(x, NumericArithmetic.InexactScale(ExponentOfLn(x), x.Scale)) : x;
    }

    public static Numeric Log(Numeric radix, Numeric x)
    {
        if (radix.IsNaN || x.IsNaN)
        {
            return Numeric.NaN;
        }

        CheckLogarithm(Math.Min(radix.Sign, x.Sign));
        if (!radix.IsFinite || !x.IsFinite)
        {
            return radix.IsFinite ? x : x.IsFinite ? default : Numeric.NaN;
        }

        var (ofRadix, ofX) = (ExponentOfLn(radix), ExponentOfLn(x));
        var scale = NumericArithmetic.InexactScale(ofX - ofRadix, Math.Max(radix.Scale, x.Scale));
        var digits = scale + (2 * Math.Abs(ofRadix)) + SpareDigits;
        var divisor = Ln(radix, digits);
        NumericArithmetic.CheckDivisor(divisor.IsZero);

        return NumericArithmetic.Divide(Ln(x, digits), divisor, scale);
    }

    public static Numeric Power(Numeric x, Numeric y)
    {
        if (x.IsNaN || y.IsNaN)
        {
            return y.IsZero || x.CompareTo(Numeric.One) == 0 ? Numeric.One : Numeric.NaN;
        }

        CheckPower(x.Sign, y.Sign, y.IsWhole);
        var whole = y.Truncate(0).Unscaled;
        var magnitude = !x.IsFinite || !y.IsFinite ? InfinitePower(x.Abs(), y)
            : y.IsWhole && whole.GetBitLength() < 32 ? WholePower(x.Abs(), (int)whole) : FractionalPower(x.Abs(), y);
        return x.Sign < 0 && !whole.IsEven ? magnitude.Negate() : magnitude;
    }

    private static Numeric InfinitePower(Numeric x, Numeric y) => (x.CompareTo(Numeric.One) * y.Sign) switch
    {
        0 => Numeric.One,
        > 0 => Numeric.Infinite(1),
        _ => default,
    };

    private static Numeric WholePower(Numeric x, int y)
    {
        var scale = NumericArithmetic.InexactScale(0, x.Scale);
        if (y == 0 || x.IsZero)
        {
            return new Numeric(y == 0 ? 1 : 0, 0).Round(scale);
        }

        var exponent = y * (BigInteger.Log10(x.Unscaled) - x.Scale);
        if (exponent > Numeric.IntegerDigitsMax + 1 || exponent < -scale - 2)
        {
            Numeric.CheckOverflow(exponent > 0);

            return new(0, scale);
        }

        x = x.WithoutTrailingZeros();
        if (Math.Abs((double)y) * Math.Max(BigInteger.Log10(x.Unscaled), Math.Max(x.Scale, 0.1)) > ExactDigitsMax)
        {
            return PowerBySeries(x, new(y, 0), exponent, scale);
        }

        var exact = new Numeric(BigInteger.Pow(x.Unscaled, Math.Abs(y)), x.Scale * Math.Abs(y));
        return y > 0 ? exact.Round(scale) : NumericArithmetic.Divide(Numeric.One, exact, scale);
    }

    private static Numeric FractionalPower(Numeric x, Numeric y)
    {
        if (x.IsZero)
        {
            return new(0, NumericArithmetic.SignificantDigits);
        }

        // PostgreSQL estimates with eight digits, and the scale depends on the rounding of this estimate.
        var digits = Math.Max(8 - ExponentOfLn(x), 0);
        var estimate = NumericArithmetic.Multiply(Ln(x, digits), y).Round(digits).ToDouble();
        if (Math.Abs(estimate) >= ExpArgumentMax)
        {
            Numeric.CheckOverflow(estimate > 0);

            return new(0, NumericArithmetic.InexactScaleMax);
        }

        var exponent = estimate * Log10OfE;
        return PowerBySeries(x, y, exponent, NumericArithmetic.InexactScale((int)exponent, Math.Max(x.Scale, y.Scale)));
    }

    private static Numeric PowerBySeries(Numeric x, Numeric y, double exponent, int scale)
    {
        var digits = scale + (int)Math.Max(exponent, 0) + Math.Max(y.Exponent, 0) + SpareDigits;
        return Exp(NumericArithmetic.Multiply(Ln(x, digits), y), scale);
    }

    /// <summary>Estimates the power of ten of ln(x).</summary>
    private static int ExponentOfLn(Numeric x)
    {
        var distance = NumericArithmetic.Add(x, Numeric.One.Negate());
        return distance.IsZero ? 0 : distance.Abs().CompareTo(new(1, 1)) <= 0 ? distance.Exponent
            : (int)Math.Log10(Math.Abs(BigInteger.Log(x.Unscaled) - (x.Scale * Math.Log(10))));
    }

    /// <summary>Halves the argument until Taylor's series converges quickly, and squares the result as often.</summary>
    private static Numeric Exp(Numeric x, int scale)
    {
        var estimate = x.ToDouble();
        var bits = FractionBits(scale + (int)Math.Max(estimate * Log10OfE, 0));
        var halvings = 8 + (int)Math.Log2(Math.Abs(estimate) + 1);
        var (one, reduced) = (BigInteger.One << bits, (x.Unscaled << (bits - halvings)) / Numeric.PowerOfTen(x.Scale));
        var (sum, term) = (one, one);
        for (var n = 1; !term.IsZero; n++)
        {
            term = ((term * reduced) >> bits) / n;
            sum += term;
        }

        for (var i = 0; i < halvings; i++)
        {
            sum = (sum * sum) >> bits;
        }

        return new(Numeric.DivideRounded(sum * Numeric.PowerOfTen(scale), one), scale);
    }

    /// <summary>Writes x as m * 2^k with m near 1, so that ln(x) = ln(m) + k ln(2).</summary>
    private static Numeric Ln(Numeric x, int scale)
    {
        var (bits, divisor) = (FractionBits(scale), Numeric.PowerOfTen(x.Scale));
        var k = (int)Math.Round(BigInteger.Log(x.Unscaled, 2) - (x.Scale * Math.Log2(10)));
        var one = BigInteger.One << bits;
        var sum = LnNearOne((x.Unscaled << (bits - k)) / divisor, bits) + (k == 0 ? 0 : k * LnNearOne(2 * one, bits));
        return new(Numeric.DivideRounded(sum * Numeric.PowerOfTen(scale), one), scale);
    }

    /// <summary>ln(m) = 2 (z + z³/3 + z⁵/5 + …) with z = (m - 1) / (m + 1).</summary>
    private static BigInteger LnNearOne(BigInteger m, int bits)
    {
        var one = BigInteger.One << bits;
        var power = (BigInteger.Abs(m - one) << bits) / (m + one);
        var (square, sum) = ((power * power) >> bits, BigInteger.Zero);
        for (var n = 1; !power.IsZero; n += 2)
        {
            sum += power / n;
            power = (power * square) >> bits;
        }

        return m < one ? -2 * sum : 2 * sum;
    }

    private static int FractionBits(int digits)
    {
        if (digits > SeriesDigitsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the power or logarithm needs more than {SeriesDigitsMax} digits");
        }

        return (digits + (2 * SpareDigits)) * 10 / 3;
    }

    /// <summary>Returns the whole part of the square root. The root of the upper half of the bits starts Newton's method.</summary>
    private static BigInteger Root(BigInteger number)
    {
        if (number.GetBitLength() <= 48)
        {
            return (long)Math.Sqrt((long)number);
        }

        var shift = (int)(number.GetBitLength() / 4);
        var root = (Root(number >> (2 * shift)) + 1) << shift;
        while (root * root > number)
        {
            root = (root + (number / root)) >> 1;
        }

        return root;
    }
}
