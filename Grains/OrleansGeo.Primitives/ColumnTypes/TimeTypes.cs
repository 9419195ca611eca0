using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>A time in seconds and nanoseconds. In keys it is five bytes of seconds since year 1, and four bytes of nanoseconds.</summary>
internal abstract class TimeType(DatumType type, byte keyTag) : ColumnType(type)
{
    internal override (byte First, byte Last) KeyTags => (keyTag, keyTag);

    internal override void WriteValue(CodecWriter output, Datum value)
    {
        var (seconds, nanos) = value.Numbers;
        output.WriteInt64(seconds);
        output.WriteUInt64((ulong)nanos);
    }

    internal override Datum ReadValue(ref CodecReader input)
    {
        var (seconds, nanos) = (input.ReadInt64(), input.ReadUInt64());
        return seconds is >= Datum.UnixSecondsMin and <= Datum.UnixSecondsMax && nanos <= 999_999_999
            ? Datum.FromTime(Type, seconds, (int)nanos)
            : throw new CodecException("a time of a row is outside its range");
    }

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        var (seconds, nanos) = value.Numbers;
        output.WriteByte(keyTag);
        WriteBigEndian(output, (ulong)(seconds - Datum.UnixSecondsMin), 5);
        WriteBigEndian(output, (ulong)nanos, 4);
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag)
    {
        var seconds = (long)ReadBigEndian(Take(ref source, 5)) + Datum.UnixSecondsMin;
        var nanos = (long)ReadBigEndian(Take(ref source, 4));
        return seconds <= Datum.UnixSecondsMax && nanos <= 999_999_999
            ? Datum.FromTime(Type, seconds, (int)nanos)
            : throw new CodecException("a time in a key is outside its range");
    }
}

/// <summary>An instant, with RFC 3339 in UTC as its text.</summary>
internal sealed class TimestampType() : TimeType(DatumType.Timestamp, keyTag: 0x44)
{
    public override string Expected => DatumTime.Expected;

    internal override string Format(Datum value) => DatumTime.Format(value.AsTimestamp().UnixSeconds, value.AsTimestamp().Nanos);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) => DatumTime.TryParse(text, out value);
}

/// <summary>A date with a time of day, without a time zone.</summary>
internal sealed class DateTimeType() : TimeType(DatumType.DateTime, keyTag: 0x5B)
{
    public override string Expected => "a datetime without a time zone, with at most 9 fraction digits, like 2025-03-01T12:30:00.5";

    internal override string Format(Datum value) => DatumTime.FormatDateTime(value.AsDateTime().Seconds, value.AsDateTime().Nanos);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) => DatumTime.TryParseDateTime(text, out value);
}
