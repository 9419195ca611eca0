using System.Collections.Concurrent;
using System.Globalization;
using OrleansGeo.Sql.Execution;
using Calendar = OrleansGeo.Expressions.Calendar;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Sql;

/// <summary>Reads the settings TimeZone, DateStyle and IntervalStyle. Any thread may use it.</summary>
internal static class SessionTimes
{
    public const string Zone = "timezone";
    public const string DateStyle = "datestyle";
    public const string IntervalStyle = "intervalstyle";
    public const string DefaultZone = "UTC";
    public const string DefaultDateStyle = "ISO, MDY";

    private const string IntervalPrefix = "interval";
    private const int KeptMax = 4 << 10;
    private const int OffsetHoursMax = 168;

    // A node without the tz database knows these too.
    private static readonly string[] s_namesOfUtc = ["Etc/UTC", "GMT", "Etc/GMT", "Zulu"];

    private static readonly string[] s_dateForms = ["ISO", "SQL", "Postgres", "German"];
    private static readonly string[] s_dateOrders = ["MDY", "DMY", "YMD"];
    private static readonly ConcurrentDictionary<(string? Zone, string? Dates, string? Intervals), TimeSettings> s_kept = new();

    [ThreadStatic]
    private static (Settings? Changed, TimeSettings Times) s_last;

    /// <summary>The values of IntervalStyle, in the order of <see cref="IntervalForm"/>.</summary>
    public static ImmutableArray<string> IntervalStyles { get; } = ["postgres", "postgres_verbose", "sql_standard", "iso_8601"];

    /// <summary>The settings of a request of REST, and of a connection that has changed none.</summary>
    public static TimeSettings Default { get; } = new(SystemTimeZones.Instance);

    /// <summary>Returns the settings of a connection. Equal values usually give the same object, which plans are kept by.</summary>
    /// <exception cref="SqlException">This node does not know the zone.</exception>
    public static TimeSettings Of(SqlConnection? connection) => connection is null ? Default : Of(connection.Settings);

    /// <summary>Returns the usual form of a name, a rule of POSIX, a number of hours or an interval; null for other texts.</summary>
    public static string? ReadZone(string value)
    {
        if (value.Equals(DefaultZone, StringComparison.OrdinalIgnoreCase) || value is "Z" or "z"
            || (SystemTimeZones.Instance.IsEmpty && SettingForms.Find(s_namesOfUtc, value) is not null))
        {
            return DefaultZone;
        }

        if (value.StartsWith(IntervalPrefix, StringComparison.OrdinalIgnoreCase))
        {
            return value[IntervalPrefix.Length..].TrimStart() is ['\'', .. var text, '\'']
                && IntervalParser.Parse(text, IntervalForm.Postgres) is { Months: 0, Days: 0 } interval
                    ? NameOfOffset(interval.Microseconds / (double)Calendar.Second)
                    : null;
        }

        const NumberStyles Hours = NumberStyles.Float & ~NumberStyles.AllowTrailingWhite;
        if (double.TryParse(value, Hours, CultureInfo.InvariantCulture, out var hours))
        {
            return NameOfOffset(hours * 3600);
        }

        // PostgreSQL takes an offset with seconds for a sign of leap seconds, unless it has made the name itself.
        return Expressions.Zone.FindRules(value, SystemTimeZones.Instance) is { } rules
            && (rules.PeriodAt(Calendar.Year2000 / Calendar.Second).OffsetSeconds % 60 == 0 || value[0] == '<')
                ? rules.Name
                : null;
    }

    /// <summary>Returns both parts of a DateStyle, or null if the value is wrong.</summary>
    /// <param name="value">It may name only the form or only the order.</param>
    /// <param name="current">Gives the part that the value does not name.</param>
    /// <param name="initial">The meaning of DEFAULT.</param>
    public static string? ReadDateStyle(string value, string current = DefaultDateStyle, string initial = DefaultDateStyle)
    {
        var words = Array.ConvertAll(value.Trim().Length == 0 ? [] : value.Split(','), static word => UsualWord(word.Trim().Trim('"')));
        var (forms, orders) = (words.Intersect(s_dateForms).ToList(), words.Intersect(s_dateOrders).ToList());
        if (words.Contains(null) || forms.Count > 1 || orders.Count > 1)
        {
            return null;
        }

        var other = (words.Contains("DEFAULT") ? initial : current).Split(", ");
        return $"{forms.FirstOrDefault() ?? other[0]}, {orders.FirstOrDefault() ?? (forms is ["German"] ? "DMY" : other[1])}";
    }

    private static string? UsualWord(string word) => word.ToUpperInvariant() switch
    {
        ['E', 'U', 'R', 'O', ..] => "DMY",
        "US" or ['N', 'O', 'N', 'E', 'U', 'R', 'O', ..] => "MDY",
        ['P', 'O', 'S', 'T', 'G', 'R', 'E', 'S', ..] => "Postgres",
        "DEFAULT" => "DEFAULT",
        _ => SettingForms.Find(s_dateForms, word) ?? SettingForms.Find(s_dateOrders, word),
    };

    // The name is a rule of POSIX, which counts westwards.
    private static string? NameOfOffset(double secondsEast) =>
        Math.Abs(secondsEast) < OffsetHoursMax * 3600 && TimeText.Offset((long)secondsEast * Calendar.Second) is var text
            ? $"<{text}>{(text[0] == '+' ? '-' : '+')}{text[1..]}"
            : null;

    public static TimeSettings Of(Settings changed)
    {
        if (changed.IsEmpty)
        {
            return Default;
        }

        if (!ReferenceEquals(s_last.Changed, changed))
        {
            var key = (changed.GetValueOrDefault(Zone), changed.GetValueOrDefault(DateStyle), changed.GetValueOrDefault(IntervalStyle));
            s_last = (changed, key is (null, null, null) ? Default : s_kept.TryGetValue(key, out var kept) ? kept : Add(key));
        }

        return s_last.Times;
    }

    private static TimeSettings Add((string? Zone, string? Dates, string? Intervals) key)
    {
        var style = (key.Dates ?? DefaultDateStyle).Split(", ");
        var times = Default with
        {
            Zone = key.Zone is null or DefaultZone ? default : Expressions.Zone.Named(key.Zone, SystemTimeZones.Instance),
            DateForm = (DateForm)Math.Max(0, Array.IndexOf(s_dateForms, style[0])),
            DateOrder = (DateOrder)Math.Max(0, Array.IndexOf(s_dateOrders, style[^1])),
            IntervalForm = (IntervalForm)Math.Max(0, IntervalStyles.IndexOf(key.Intervals ?? "")),
        };
        if (s_kept.Count >= KeptMax)
        {
            s_kept.Clear();
        }

        return s_kept.GetOrAdd(key, times == Default ? Default : times);
    }
}
