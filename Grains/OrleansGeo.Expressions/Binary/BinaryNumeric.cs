using System.Buffers;
using System.Globalization;
using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>
/// The binary format of numeric: the count of its groups of four digits, the weight of the first, sign, scale, and groups.
/// </summary>
internal static class BinaryNumeric
{
    private const int GroupDigits = 4;
    private const int GroupBase = 10_000;
    private const ushort Positive = 0, Negative = 0x4000, NaN = 0xC000, Infinity = 0xD000, NegativeInfinity = 0xF000;

    /// <summary>PostgreSQL sends this scale with an infinity.</summary>
    private const ushort InfinityScale = 0x20;

    public static SqlValue Read(ref WireReader reader, EvaluationContext context)
    {
        var (count, weight, sign, scale) = (reader.Read<ushort>(), reader.Read<short>(), reader.Read<ushort>(), reader.Read<ushort>());
        WireReader.Require(
            sign is Positive or Negative or NaN or Infinity or NegativeInfinity && scale <= Numeric.ScaleMax,
            "invalid sign or scale in external \"numeric\" value");

        var groups = new WireReader(reader.Take(count * sizeof(short)));
        var digits = count <= 32 ? stackalloc char[count * GroupDigits] : new char[count * GroupDigits];
        for (var i = 0; i < digits.Length; i += GroupDigits)
        {
            var group = groups.Read<ushort>();
            WireReader.Require(group < GroupBase, "invalid digit in external \"numeric\" value");

            group.TryFormat(digits[i..], out _, "D4", CultureInfo.InvariantCulture);
        }

        var value = (sign switch
        {
            NaN => Numeric.NaN,
            Infinity or NegativeInfinity => Numeric.Infinite(sign == Infinity ? 1 : -1),
            _ => new((sign == Negative ? -1 : 1) * Unscaled(digits, length: ((weight + 1) * GroupDigits) + scale), scale),
        }).ToValue();
        context.Spend(value.WorkBytes);
        return value;
    }

    public static void Write(IBufferWriter<byte> output, SqlValue value)
    {
        var number = value.AsNumeric;
        if (!number.IsFinite)
        {
            var sign = number.IsNaN ? NaN : number.Sign > 0 ? Infinity : NegativeInfinity;
            WriteHeader(output, 0, 0, sign, number.IsNaN ? 0 : InfinityScale);
            return;
        }

        var all = number.IsZero ? "" : BigInteger.Abs(number.Unscaled).ToString(CultureInfo.InvariantCulture);
        var digits = all.AsSpan().TrimEnd('0');
        var exponent = all.Length - 1 - number.Scale;
        var weight = digits.IsEmpty ? 0 : (int)Calendar.FloorDivide(exponent, GroupDigits);
        var leadingZeros = digits.IsEmpty ? 0 : GroupDigits - 1 - (exponent - (weight * GroupDigits));
        var count = (leadingZeros + digits.Length + GroupDigits - 1) / GroupDigits;
        WriteHeader(output, count, weight, number.Sign < 0 ? Negative : Positive, number.Scale);
        for (var start = -leadingZeros; start < digits.Length; start += GroupDigits)
        {
            var group = 0;
            for (var i = start; i < start + GroupDigits; i++)
            {
                group = (group * 10) + (i >= 0 && i < digits.Length ? digits[i] - '0' : 0);
            }

            output.WriteNumber((short)group);
        }
    }

    /// <summary>Returns the number of the first <paramref name="length"/> digits. Missing digits are zeros.</summary>
    private static BigInteger Unscaled(ReadOnlySpan<char> digits, int length)
    {
        var given = Math.Clamp(length, 0, digits.Length);
        return digits[..given].TrimStart('0') is { IsEmpty: false } significant
            ? BigInteger.Parse(significant, NumberStyles.None, CultureInfo.InvariantCulture) * Numeric.PowerOfTen(length - given)
            : BigInteger.Zero;
    }

    private static void WriteHeader(IBufferWriter<byte> output, int count, int weight, ushort sign, int scale)
    {
        output.WriteNumber((ushort)count);
        output.WriteNumber((short)weight);
        output.WriteNumber(sign);
        output.WriteNumber((ushort)scale);
    }
}
