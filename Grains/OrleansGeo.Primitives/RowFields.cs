using System.Runtime.CompilerServices;

namespace OrleansGeo.Primitives;

/// <summary>
/// Shortcuts for the most frequent fields of <see cref="RowCodec"/>, which a scan meets in every row. They make no <see cref="Datum"/>,
/// and decline every other field. The <see cref="ColumnType"/> of the field then reads it.
/// </summary>
public static class RowFields
{
    /// <summary>Returns the end of the field that begins at a position, or zero.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static int EndOf(ReadOnlySpan<byte> row, int start)
    {
        if (start + 1 >= row.Length)
        {
            return 0;
        }

        var (type, first) = ((DatumType)row[start], row[start + 1]);
        var end = type is DatumType.Int64 or DatumType.Date ? EndOfNumber(row, start + 1)
            : type == DatumType.String && first < 0x80 ? start + 2 + first
            : type == DatumType.Decimal && first != DecimalType.LongHead ? EndOfNumber(row, EndOfNumber(row, start + 2))
            : type is DatumType.Timestamp or DatumType.DateTime ? EndOfNumber(row, EndOfNumber(row, start + 1))
            : 0;
        return end <= row.Length ? end : 0;
    }

    /// <summary>Reads a decimal whose digits fit 63 bits.</summary>
    public static bool TryReadDecimal(ReadOnlySpan<byte> field, out long digits, out int scale)
    {
        (digits, scale) = (0, 0);
        if (field is not [(byte)DatumType.Decimal, not DecimalType.LongHead and var head, .. var numbers])
        {
            return false;
        }

        var input = new CodecReader(numbers);
        var low = (long)input.ReadUInt64();
        (digits, scale) = ((head & DecimalType.NegativeFlag) == 0 ? low : -low, head & ~DecimalType.NegativeFlag);
        return low >= 0 && input.ReadUInt64() == 0;
    }

    /// <summary>Reads a finite date as its <see cref="DateOnly.DayNumber"/>.</summary>
    public static bool TryReadDate(ReadOnlySpan<byte> field, out int day)
    {
        var days = field is [(byte)DatumType.Date, .. var number] ? new CodecReader(number).ReadUInt64() : ulong.MaxValue;
        day = (int)days;
        return days <= (ulong)DateOnly.MaxValue.DayNumber;
    }

    // The result is beyond the row if the number has no end.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int EndOfNumber(ReadOnlySpan<byte> row, int position)
    {
        while ((uint)position < (uint)row.Length && row[position] >= 0x80)
        {
            position++;
        }

        return position + 1;
    }
}
