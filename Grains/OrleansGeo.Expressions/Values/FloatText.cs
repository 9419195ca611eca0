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

    private static Numeric Shortest(double value, bool isReal)
    {
        if (value < (isReal ? 1L << 24 : 1L << 53))
        {
            return Numeric.Parse(
                isReal ? ((float)value).ToString(CultureInfo.InvariantCulture) : value.ToString(CultureInfo.InvariantCulture));
        }

        // A large float can have a short text exactly half way to its neighbor. .NET prints that text, and PostgreSQL never does.
        var exact = new BigInteger(value);
        var gapBelow = exact - new BigInteger(isReal ? MathF.BitDecrement((float)value) : Math.BitDecrement(value));
        var gapAbove = exact.IsPowerOfTwo ? 2 * gapBelow : gapBelow;
        for (var unit = Numeric.PowerOfTen(new Numeric(gapAbove, 0).Exponent + 1); ; unit /= 10)
        {
            var down = exact % unit;
            var (up, fitsDown) = (unit - down, 2 * down < gapBelow);
            if (2 * up < gapAbove && (!fitsDown || up < down || (up == down && !(exact / unit).IsEven)))
            {
                return new(exact + up, 0);
            }

            if (fitsDown)
            {
                return new(exact - down, 0);
            }
        }
    }
}
