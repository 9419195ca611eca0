using System.Globalization;
using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>Prints the shortest text that reads back as the same float, laid out as PostgreSQL does.</summary>
internal static class FloatText
{
    public static string Format(double value, bool isReal)
    {
        if (!double.IsFinite(value))
        {
            return double.IsNaN(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity";
        }

        var sign = double.IsNegative(value) ? "-" : "";
        if (value == 0)
        {
            return sign + "0";
        }

        var number = Shortest(Math.Abs(value), isReal);
        var exponent = number.Exponent;
        if (exponent >= -4 && exponent < (isReal ? 6 : 15))
        {
            return sign + number;
        }

        var digits = number.Unscaled.ToString(CultureInfo.InvariantCulture).TrimEnd('0');
        return $"{sign}{digits[0]}{(digits.Length > 1 ? "." : "")}{digits[1..]}e{(exponent < 0 ? '-' : '+')}{Math.Abs(exponent):00}";
    }

    /// <summary>
    /// A large float can have a short text exactly half way to its neighbor, which .NET prints and PostgreSQL does not. And .NET prints
    /// some small powers of two, such as 2^-25, with one digit too few.
    /// </summary>
    private static Numeric Shortest(double value, bool isReal) =>
        value >= (isReal ? 1L << 24 : 1L << 53) || (value < 0.001 && double.IsPow2(value)) ? ShortestExactly(value, isReal)
        : Numeric.Parse(isReal ? ((float)value).ToString(CultureInfo.InvariantCulture) : value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Rounds to ever more digits, until the result is nearer to the value than to its neighbors.</summary>
    private static Numeric ShortestExactly(double value, bool isReal)
    {
        var step = value - (isReal ? MathF.BitDecrement((float)value) : Math.BitDecrement(value));
        var scale = Math.Max(-Math.ILogB(step), 0);
        var gapBelow = scale > 0 ? BigInteger.Pow(5, scale) : new(step);
        var exact = gapBelow * (long)(value / step);
        var gapAbove = (long)(value / step) == (isReal ? 1L << 24 : 1L << 53) ? 2 * gapBelow : gapBelow;
        for (var unit = Numeric.PowerOfTen(new Numeric(gapAbove, 0).Exponent + 1); ; unit /= 10)
        {
            var down = exact % unit;
            var (up, fitsDown) = (unit - down, 2 * down < gapBelow);
            var roundsUp = 2 * up < gapAbove && (!fitsDown || up < down || (up == down && !(exact / unit).IsEven));
            if (roundsUp || fitsDown)
            {
                return new Numeric(roundsUp ? exact + up : exact - down, scale).WithoutTrailingZeros();
            }
        }
    }
}
