using static OrleansGeo.Primitives.KeyBytes;

namespace OrleansGeo.Primitives;

/// <summary>
/// A time in seconds and nanoseconds. In keys it is five bytes of seconds since year 1, and four bytes of nanoseconds. Infinity is the
/// second after the last one, and minus infinity has a key below the tag.
/// </summary>
internal abstract class TimeType(DatumType type, byte keyTag) : ColumnType(type)
{
    internal override (byte First, byte Last) KeyTags => (keyTag, keyTag);

    private protected abstract ReadOnlySpan<byte> KeyOfMinusInfinity { get; }

    internal override void WriteValue(CodecWriter output, Datum value)
    {
        var (seconds, nanos) = value.Numbers;
        output.WriteInt64(seconds);
        output.WriteUInt64((ulong)nanos);
    }

    internal override Datum ReadValue(ref CodecReader input) => TimeOf(input.ReadInt64(), input.ReadUInt64(), "of a row");

    internal override void EncodeKey(CodecWriter output, Datum value)
    {
        if (value.InfinitySign < 0)
        {
            output.WriteRaw(KeyOfMinusInfinity);
            return;
        }

        var (seconds, nanos) = value.Numbers;
        output.WriteByte(keyTag);
        WriteBigEndian(output, (ulong)(seconds - Datum.UnixSecondsMin), 5);
        WriteBigEndian(output, (ulong)nanos, 4);
    }

    internal override Datum DecodeKey(ref ReadOnlySpan<byte> source, byte tag) => tag != keyTag ? Datum.FromInfinity(Type, -1)
        : TimeOf((long)ReadBigEndian(Take(ref source, 5)) + Datum.UnixSecondsMin, ReadBigEndian(Take(ref source, 4)), "in a key");

    private Datum TimeOf(long seconds, ulong nanos, string place) => (seconds, nanos) switch
    {
        ( >= Datum.UnixSecondsMin and <= Datum.UnixSecondsMax, <= 999_999_999) => Datum.FromTime(Type, seconds, (int)nanos),
        (Datum.UnixSecondsMin - 1 or Datum.UnixSecondsMax + 1, 0) => Datum.FromInfinity(Type, Math.Sign(seconds)),
        _ => throw new CodecException($"a time {place} is outside its range"),
    };
}

/// <summary>An instant, with RFC 3339 in UTC as its text.</summary>
internal sealed class TimestampType() : TimeType(DatumType.Timestamp, Tag)
{
    private const byte TagMinusInfinity = 0x43;
    private const byte Tag = 0x44;

    public override string Expected => DatumTime.Expected;

    internal override (byte First, byte Last) KeyTags => (TagMinusInfinity, Tag);

    private protected override ReadOnlySpan<byte> KeyOfMinusInfinity => [TagMinusInfinity];

    internal override string Format(Datum value) =>
        DatumTime.FormatInfinity(value) ?? DatumTime.Format(value.AsTimestamp().UnixSeconds, value.AsTimestamp().Nanos);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) =>
        DatumTime.TryParse(text, out value) || DatumTime.TryParseInfinity(Type, text, out value);
}

/// <summary>A date with a time of day, without a time zone.</summary>
internal sealed class DateTimeType() : TimeType(DatumType.DateTime, keyTag: 0x5B)
{
    public override string Expected => "a datetime without a time zone, with at most 9 fraction digits, like 2025-03-01T12:30:00.5";

    private protected override ReadOnlySpan<byte> KeyOfMinusInfinity => DateType.KeyAfterDates;

    internal override string Format(Datum value) =>
        DatumTime.FormatInfinity(value) ?? DatumTime.FormatDateTime(value.AsDateTime().Seconds, value.AsDateTime().Nanos);

    internal override bool TryParse(ReadOnlySpan<char> text, out Datum value) =>
        DatumTime.TryParseDateTime(text, out value) || DatumTime.TryParseInfinity(Type, text, out value);
}
