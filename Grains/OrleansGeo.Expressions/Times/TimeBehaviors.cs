using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>A type whose values count days or microseconds.</summary>
internal abstract class CountingBehavior : TypeBehavior
{
    public override TypeCategory Category => TypeCategory.DateTime;

    public override int Length => 8;

    /// <summary>Rounds to the type's digits of a second, half away from zero.</summary>
    public static Int128 Round(long microseconds, SqlType type)
    {
        var unit = (long)Math.Pow(10, 6 - Math.Min(type.Precision ?? 6, 6));
        return ((Int128)microseconds + (Math.Sign(microseconds) * (unit / 2))) / unit * unit;
    }

    public sealed override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public sealed override ulong OrderPrefix(SqlValue value) => PrefixOf(value.AsInt64);

    public sealed override int Hash(SqlValue value) => value.AsInt64.GetHashCode();
}

internal sealed class DateBehavior : CountingBehavior
{
    private const long DaysUntil2000 = Calendar.Year2000 / Calendar.Day;

    public override int Length => 4;

    public override DatumType Storage => DatumType.Date;

    public override SqlValue Parse(string text, EvaluationContext context) => SqlValue.Int64(DateTimeParser.ParseDate(text, context));

    public override string Format(SqlValue value, EvaluationContext context) => TimeText.Date(value.AsInt64, context.Times);

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) =>
        SqlValue.Int64(reader.Read<int>() switch
        {
            int.MaxValue => Calendar.Infinity,
            int.MinValue => Calendar.MinusInfinity,
            var days => Calendar.AddDays(DaysUntil2000, days),
        });

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) =>
        output.WriteNumber((int)(Calendar.IsInfinite(value.AsInt64) ? value.AsInt64 >> 32 : value.AsInt64 - DaysUntil2000));

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => StoredScalars.TimeToSql(value);

    public override Datum? ToStored(SqlValue value, StoredType column) => StoredScalars.DateOf(value.AsInt64);
}

internal sealed class TimeBehavior : CountingBehavior
{
    public override DatumType Storage => DatumType.String;

    public override SqlValue Parse(string text, EvaluationContext context) => SqlValue.Int64(DateTimeParser.ParseTime(text, context));

    public override string Format(SqlValue value, EvaluationContext context) => TimeText.Time(value.AsInt64);

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates) => SqlValue.Int64((long)Round(value.AsInt64, type));

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context)
    {
        var time = reader.Read<long>();
        SqlException.ThrowIf(time is < 0 or > Calendar.Day, SqlStates.DatetimeOverflow, "time out of range");
        return SqlValue.Int64(time);
    }

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteNumber(value.AsInt64);

    public override bool HasLimits(SqlType type) => true;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context)
    {
        SqlException.UnsupportedIf(
            value.AsString().Contains("now", StringComparison.OrdinalIgnoreCase), "the time \"now\" outside of a statement");
        return base.Assign(value, column, context);
    }

    public override Datum Respell(Datum value, StoredType column)
    {
        var text = value.AsString();
        var decimals = text.SkipWhile(static letter => letter != '.').Skip(1).TakeWhile(char.IsAsciiDigit);
        if (decimals.Skip(SqlType.SecondDigitsMax).Any(static digit => digit != '0'))
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"a time has at most {SqlType.SecondDigitsMax} decimal places");
        }

        return Assign(value, StoredType.Declared(SqlType.Time), new());
    }
}

/// <summary>A timestamp with time zone is an instant, which counts in UTC. One without counts in a local time.</summary>
internal sealed class TimestampBehavior(bool hasZone) : CountingBehavior
{
    public override DatumType Storage => hasZone ? DatumType.Timestamp : DatumType.DateTime;

    public override bool RoundsLiterals => true;

    public override SqlValue Parse(string text, EvaluationContext context) =>
        SqlValue.Int64(hasZone ? DateTimeParser.ParseInstant(text, context) : DateTimeParser.ParseTimestamp(text, context));

    public override string Format(SqlValue value, EvaluationContext context) =>
        TimeText.Timestamp(value.AsInt64, hasZone, context.Times);

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates) => Calendar.IsInfinite(value.AsInt64)
        ? value
        : SqlValue.Int64(Calendar.CheckedTimestamp(Round(value.AsInt64 - Calendar.Year2000, type) + Calendar.Year2000));

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context)
    {
        var micros = reader.Read<long>();
        return SqlValue.Int64(Calendar.IsInfinite(micros) ? micros : Calendar.CheckedTimestamp((Int128)micros + Calendar.Year2000));
    }

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) =>
        output.WriteNumber(Calendar.IsInfinite(value.AsInt64) ? value.AsInt64 : value.AsInt64 - Calendar.Year2000);

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => StoredScalars.TimeToSql(value);

    public override Datum? ToStored(SqlValue value, StoredType column) => StoredScalars.TimeOf(value.AsInt64, Storage);

    public override SqlException CannotStore(SqlValue value, StoredType column) =>
        Calendar.OutOfRange("timestamp");

    public override bool HasLimits(SqlType type) => true;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context)
    {
        if (value.InfinitySign != 0)
        {
            return value;
        }

        var (seconds, nanos) = hasZone ? value.AsTimestamp() : value.AsDateTime();
        var unit = (int)Math.Pow(10, SqlType.SecondDigitsMax - (column.Sql.Precision ?? SqlType.SecondDigitsMax));
        var micros = (nanos + (StoredScalars.NanosPerMicro / 2)) / StoredScalars.NanosPerMicro;

        // Programs use the last time of the year 9999 for "never". No later time can be stored, so it is rounded down.
        micros = seconds == Datum.UnixSecondsMax ? Math.Min(micros, (int)Calendar.Second - unit) : micros;
        return column.Store(column.Sql.Fit(SqlValue.Int64((seconds * Calendar.Second) + micros), truncates: false));
    }
}

internal sealed class IntervalBehavior : TypeBehavior
{
    public override TypeCategory Category => TypeCategory.Timespan;

    public override int Length => 16;

    public override char Alignment => 'd';

    public override DatumType Storage => DatumType.String;

    public override bool KeepsOrder => false;

    public override int Compare(SqlValue left, SqlValue right) => Interval.Of(left).Length.CompareTo(Interval.Of(right).Length);

    public override int Hash(SqlValue value) => Interval.Of(value).Length.GetHashCode();

    public override SqlValue Parse(string text, EvaluationContext context) =>
        IntervalParser.Parse(text, context.Times.IntervalForm).ToValue();

    public override string Format(SqlValue value, EvaluationContext context) =>
        IntervalText.Of(Interval.Of(value), context.Times.IntervalForm);

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) =>
        IntervalParser.Parse(value.AsString(), IntervalForm.Postgres).ToValue();

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates)
    {
        var (months, days, microseconds) = Interval.Of(value);
        return Interval.Checked(months, days, CountingBehavior.Round(microseconds, type)).ToValue();
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) =>
        new Interval(Microseconds: reader.Read<long>(), Days: reader.Read<int>(), Months: reader.Read<int>()).ToValue();

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value)
    {
        var (months, days, microseconds) = Interval.Of(value);
        output.WriteNumber(microseconds);
        output.WriteNumber(days);
        output.WriteNumber(months);
    }

    public override void Encode(CodecWriter writer, SqlValue value)
    {
        var (months, days, microseconds) = Interval.Of(value);
        writer.WriteInt32(months);
        writer.WriteInt32(days);
        writer.WriteInt64(microseconds);
    }

    public override SqlValue Decode(ref CodecReader reader) =>
        new Interval(reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64()).ToValue();

    public override bool HasLimits(SqlType type) => true;
}
