using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>Reads a constant such as <c>INTERVAL '1 2:03' DAY TO MINUTE</c>. Its last field is a default unit, and cuts it.</summary>
internal static partial class IntervalFields
{
    /// <summary>Returns a text that has the same value without the fields, in every IntervalStyle.</summary>
    public static string Apply(string text, string first, string last)
    {
        text = EndsWithNumber().IsMatch(text) ? $"{text} {last}" : text;
        text = (first, last) is ("minute", "second") ? ShortClock().Replace(text, "0:$0") : text;
        var value = IntervalParser.Parse(text, IntervalForm.Postgres);
        if (value != IntervalParser.Parse(text, IntervalForm.SqlStandard))
        {
            throw SqlException.Unsupported("an interval with fields that has a minus sign only before the first of several parts");
        }

        var (months, days, time) = last switch
        {
            "year" => new Interval(value.Months / 12 * 12, 0, 0),
            "month" => new Interval(value.Months, 0, 0),
            "day" => value with { Microseconds = 0 },
            "hour" => value with { Microseconds = value.Microseconds / Calendar.Hour * Calendar.Hour },
            "minute" => value with { Microseconds = value.Microseconds / Calendar.Minute * Calendar.Minute },
            _ => value,
        };
        return string.Create(CultureInfo.InvariantCulture, $"{months:+0;-0} months {days:+0;-0} days {time:+0;-0} microseconds");
    }

    [GeneratedRegex(@"(?:^|[\s@,a-z])[+-]?[0-9.]+\s*$")]
    private static partial Regex EndsWithNumber();

    [GeneratedRegex("(?<![0-9:.])[0-9]+:[0-9]+(?![0-9:.])")]
    private static partial Regex ShortClock();
}
