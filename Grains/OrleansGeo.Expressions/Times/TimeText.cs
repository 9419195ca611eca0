using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Prints dates, times and intervals as PostgreSQL does with its default styles.</summary>
internal static class TimeText
{
    public static string Date(long date)
    {
        if (Calendar.IsInfinite(date))
        {
            return date > 0 ? "infinity" : "-infinity";
        }

        var (year, month, day) = Calendar.Split(date);
        return $"{year:0000}-{month:00}-{day:00}";
    }

    /// <summary>Prints the magnitude of a time. It may have more than 24 hours.</summary>
    public static string Time(long time)
    {
        var seconds = Math.Abs(time / Calendar.Second);
        var fraction = Math.Abs(time % Calendar.Second);
        var whole = $"{seconds / 3600:00}:{seconds / 60 % 60:00}:{seconds % 60:00}";
        return fraction == 0 ? whole : $"{whole}.{fraction:000000}".TrimEnd('0');
    }

    public static string Timestamp(long timestamp, char separator = ' ', string zone = "") => Calendar.IsInfinite(timestamp)
        ? Date(timestamp)
        : $"{Date(Calendar.DateOf(timestamp))}{separator}{Time(Calendar.TimeOf(timestamp))}{zone}";

    public static string Interval(Interval interval)
    {
        var text = new StringBuilder();
        var followsNegative = false;
        AppendUnit(interval.Months / 12, "year");
        AppendUnit(interval.Months % 12, "mon");
        AppendUnit(interval.Days, "day");
        if (interval.Microseconds != 0 || text.Length == 0)
        {
            AppendSign(interval.Microseconds);
            text.Append(Time(interval.Microseconds));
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
}
