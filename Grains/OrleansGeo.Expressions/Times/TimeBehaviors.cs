namespace OrleansGeo.Expressions;

/// <summary>A type whose values count days or microseconds.</summary>
internal abstract class CountingBehavior : TypeBehavior
{
    /// <summary>Rounds to the type's digits of a second, half away from zero.</summary>
    public static Int128 Round(long microseconds, SqlType type)
    {
        var unit = (long)Math.Pow(10, 6 - Math.Min(type.Precision ?? 6, 6));
        return ((Int128)microseconds + (Math.Sign(microseconds) * (unit / 2))) / unit * unit;
    }

    public sealed override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public sealed override int Hash(SqlValue value) => value.AsInt64.GetHashCode();
}

internal sealed class DateBehavior : CountingBehavior
{
    public override SqlValue Parse(string text, EvaluationContext context) => SqlValue.Int64(DateTimeParser.ParseDate(text, context));

    public override string Format(SqlValue value) => TimeText.Date(value.AsInt64);
}

internal sealed class TimeBehavior : CountingBehavior
{
    public override SqlValue Parse(string text, EvaluationContext context) => SqlValue.Int64(DateTimeParser.ParseTime(text, context));

    public override string Format(SqlValue value) => TimeText.Time(value.AsInt64);

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates) => SqlValue.Int64((long)Round(value.AsInt64, type));
}

/// <summary>The time zone of a session is always UTC, so both types of timestamps have the same values.</summary>
internal sealed class TimestampBehavior(bool hasZone) : CountingBehavior
{
    public override SqlValue Parse(string text, EvaluationContext context) =>
        SqlValue.Int64(hasZone ? DateTimeParser.ParseInstant(text, context) : DateTimeParser.ParseTimestamp(text, context));

    public override string Format(SqlValue value) => TimeText.Timestamp(value.AsInt64, ' ', hasZone ? "+00" : "");

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates) => Calendar.IsInfinite(value.AsInt64)
        ? value
        : SqlValue.Int64(Calendar.CheckedTimestamp(Round(value.AsInt64 - Calendar.Year2000, type) + Calendar.Year2000));
}

internal sealed class IntervalBehavior : TypeBehavior
{
    public override int Compare(SqlValue left, SqlValue right) => Interval.Of(left).Length.CompareTo(Interval.Of(right).Length);

    public override int Hash(SqlValue value) => Interval.Of(value).Length.GetHashCode();

    public override SqlValue Parse(string text, EvaluationContext context) => IntervalParser.Parse(text).ToValue();

    public override string Format(SqlValue value) => TimeText.Interval(Interval.Of(value));

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates)
    {
        var (months, days, microseconds) = Interval.Of(value);
        return Interval.Checked(months, days, CountingBehavior.Round(microseconds, type)).ToValue();
    }
}
