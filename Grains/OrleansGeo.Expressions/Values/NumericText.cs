using System.Globalization;
using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>The text form of numeric.</summary>
internal static class NumericText
{
    /// <summary>The characters that PostgreSQL allows around a number or a boolean.</summary>
    public const string Spaces = " \t\n\r\v\f";

    public static Numeric Parse(string text)
    {
        var number = text.AsSpan().Trim(Spaces);
        if (number.Equals("nan", StringComparison.OrdinalIgnoreCase))
        {
            return Numeric.NaN;
        }

        var sign = TakeSign(ref number);
        if (IsInfinity(number))
        {
            return Numeric.Infinite(sign);
        }

        var whole = TakeDigits(ref number);
        var fraction = ReadOnlySpan<char>.Empty;
        if (number is ['.', ..])
        {
            number = number[1..];
            fraction = TakeDigits(ref number);
        }

        if (whole.Length + fraction.Length == 0 || ParseExponent(number) is not { } exponent)
        {
            throw new SqlException(
                SqlStates.InvalidTextRepresentation, $"invalid input syntax for type numeric: \"{ValueLimits.Excerpt(text)}\"");
        }

        var digits = string.Concat(whole, fraction).AsSpan().TrimStart('0');
        var scale = fraction.Length - exponent;
        Numeric.CheckOverflow(Math.Abs(exponent) >= int.MaxValue / 2 || scale > Numeric.ScaleMax
            || (!digits.IsEmpty && digits.Length - scale > Numeric.IntegerDigitsMax));

        var unscaled = digits.IsEmpty ? 0 : sign * BigInteger.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);
        return new(scale >= 0 || digits.IsEmpty ? unscaled : unscaled * Numeric.PowerOfTen((int)-scale), (int)Math.Max(scale, 0));
    }

    public static string Format(Numeric number)
    {
        if (!number.IsFinite)
        {
            return number.IsNaN ? "NaN" : number.Sign > 0 ? "Infinity" : "-Infinity";
        }

        var digits = Digits(BigInteger.Abs(number.Unscaled), number.Scale + 1).AsSpan();
        return string.Concat(number.Sign < 0 ? "-" : "", digits[..^number.Scale], number.Scale > 0 ? "." : "", digits[^number.Scale..]);
    }

    public static bool IsInfinity(ReadOnlySpan<char> word) =>
        word.Equals("inf", StringComparison.OrdinalIgnoreCase) || word.Equals("infinity", StringComparison.OrdinalIgnoreCase);

    public static int TakeSign(ref ReadOnlySpan<char> text)
    {
        var sign = text is ['-', ..] ? -1 : 1;
        text = text is ['-' or '+', ..] ? text[1..] : text;
        return sign;
    }

    public static ReadOnlySpan<char> TakeDigits(scoped ref ReadOnlySpan<char> text)
    {
        var digits = text.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? text[..end] : text;
        text = text[digits.Length..];
        return digits;
    }

    /// <summary>Prints the halves of a long number separately, because .NET needs seconds for 100,000 digits.</summary>
    private static string Digits(BigInteger number, int widthMin)
    {
        var half = (int)(number.GetBitLength() * 3 / 20);
        if (half < 500)
        {
            return number.ToString(CultureInfo.InvariantCulture).PadLeft(widthMin, '0');
        }

        var (high, low) = BigInteger.DivRem(number, Numeric.PowerOfTen(half));
        return Digits(high, Math.Max(widthMin - half, 0)) + Digits(low, half);
    }

    private static long? ParseExponent(ReadOnlySpan<char> text)
    {
        if (text is not ['e' or 'E', .. var rest])
        {
            return text.IsEmpty ? 0 : null;
        }

        rest = rest.TrimStart(Spaces);
        var sign = TakeSign(ref rest);
        var digits = TakeDigits(ref rest);
        return digits.IsEmpty || !rest.IsEmpty ? null
            : sign * (int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var exponent) ? exponent : int.MaxValue);
    }
}
