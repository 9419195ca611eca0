using System.Globalization;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Prints intervals in the forms of the setting IntervalStyle.</summary>
internal static class IntervalText
{
    public static string Of(Interval interval, IntervalForm form) => form switch
    {
        IntervalForm.Postgres => Postgres(interval),
        IntervalForm.PostgresVerbose => Verbose(interval),
        IntervalForm.SqlStandard => Standard(interval),
        _ => Iso(interval),
    };

    private static string Postgres(Interval interval)
    {
        var text = new StringBuilder();
        var followsNegative = false;
        AppendUnit(interval.Months / 12, "year");
        AppendUnit(interval.Months % 12, "mon");
        AppendUnit(interval.Days, "day");
        if (interval.Microseconds != 0 || text.Length == 0)
        {
            AppendSign(interval.Microseconds);
            text.Append(TimeText.Time(interval.Microseconds));
        }

        return text.ToString();

        void AppendUnit(long count, string unit)
        {
            if (count != 0)
            {
                AppendSign(count);
                text.Append(Math.Abs(count)).Append(' ').Append(unit).Append(count == 1 ? "" : "s");
            }
        }

        void AppendSign(long value)
        {
            text.Append(text.Length > 0 ? " " : "").Append(value < 0 ? "-" : followsNegative ? "+" : "");
            followsNegative = value < 0;
        }
    }

    // The first field that is not zero decides about "ago", which negates all of them.
    private static string Verbose(Interval interval)
    {
        var (months, days, time) = interval;
        (long Count, string Unit)[] fields =
        [
            (months / 12, "year"), (months % 12, "mon"), (days, "day"), (time / Calendar.Hour, "hour"),
            (time / Calendar.Minute % 60, "min"),
        ];
        var seconds = time % Calendar.Minute;
        var sign = Math.Sign(Array.Find(fields, static field => field.Count != 0).Count is not 0 and var first ? first : seconds);
        var text = new StringBuilder(sign == 0 ? "@ 0" : "@");
        foreach (var (count, unit) in fields.Where(static field => field.Count != 0))
        {
            text.Append(CultureInfo.InvariantCulture, $" {count * sign} {unit}{(count * sign == 1 ? "" : "s")}");
        }

        if (seconds != 0)
        {
            text.Append(' ').Append(Seconds(seconds * sign)).Append(Math.Abs(seconds) == Calendar.Second ? " sec" : " secs");
        }

        return text.Append(sign < 0 ? " ago" : "").ToString();
    }

    // The standard has only months or only days and a time, with one sign. Any other interval gets all fields, each with its sign.
    private static string Standard(Interval interval)
    {
        var (months, days, time) = ((long)interval.Months, (long)interval.Days, interval.Microseconds);
        var yearsAndMonths = string.Create(CultureInfo.InvariantCulture, $"{Math.Abs(months / 12)}-{Math.Abs(months % 12)}");
        var clock = TimeText.Time(time) is ['0', .. var shorter] ? shorter : TimeText.Time(time);
        var dayCount = Math.Abs(days).ToString(CultureInfo.InvariantCulture);
        var sign = months < 0 || days < 0 || time < 0 ? "-" : "";
        return interval == default ? "0"
            : (months != 0 && (days != 0 || time != 0)) || Math.Sign(days) * Math.Sign(time) < 0
                ? $"{SignOf(months)}{yearsAndMonths} {SignOf(days)}{dayCount} {SignOf(time)}{clock}"
            : months != 0 ? sign + yearsAndMonths
            : days != 0 ? $"{sign}{dayCount} {clock}"
            : sign + clock;

        static char SignOf(long value) => value < 0 ? '-' : '+';
    }

    private static string Iso(Interval interval)
    {
        var (months, days, time) = interval;
        var seconds = time % Calendar.Minute;
        return interval == default ? "PT0S"
            : $"P{Field(months / 12, 'Y')}{Field(months % 12, 'M')}{Field(days, 'D')}{(time == 0 ? "" : "T")}"
                + $"{Field(time / Calendar.Hour, 'H')}{Field(time / Calendar.Minute % 60, 'M')}"
                + (seconds == 0 ? "" : Seconds(seconds) + "S");

        static string Field(long count, char unit) => count == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{count}{unit}");
    }

    private static string Seconds(long microseconds) =>
        ((decimal)microseconds / Calendar.Second).ToString("0.######", CultureInfo.InvariantCulture);
}
