namespace OrleansGeo.Expressions;

/// <summary>Prints dates and times in the forms of the setting DateStyle, and in that of JSON.</summary>
internal static class TimeText
{
    private const int AbbreviationLengthMax = 10;

    public static string Date(long date, TimeSettings settings)
    {
        if (Calendar.IsInfinite(date))
        {
            return date > 0 ? "infinity" : "-infinity";
        }

        var (year, month, day) = Calendar.Split(date);
        var (first, second) = settings.DateOrder == DateOrder.Dmy ? (day, month) : (month, day);
        return settings.DateForm switch
        {
            DateForm.Iso => $"{YearOfEra(year):0000}-{month:00}-{day:00}",
            DateForm.Sql => $"{first:00}/{second:00}/{YearOfEra(year):0000}",
            DateForm.Postgres => $"{first:00}-{second:00}-{YearOfEra(year):0000}",
            _ => $"{day:00}.{month:00}.{YearOfEra(year):0000}",
        };
    }

    /// <summary>Prints the magnitude of a time. It may have more than 24 hours.</summary>
    public static string Time(long time)
    {
        var seconds = Math.Abs(time / Calendar.Second);
        var fraction = Math.Abs(time % Calendar.Second);
        var whole = $"{seconds / 3600:00}:{seconds / 60 % 60:00}:{seconds % 60:00}";
        return fraction == 0 ? whole : $"{whole}.{fraction:000000}".TrimEnd('0');
    }

    /// <summary>Prints a timestamp. The local time of an instant may be just outside of the supported years.</summary>
    public static string Timestamp(long value, bool hasZone, TimeSettings settings)
    {
        if (Calendar.IsInfinite(value))
        {
            return Date(value, settings);
        }

        var offset = hasZone ? settings.Zone.OffsetAt(value) : 0;
        var (date, time) = (Calendar.DateOf(value + offset), Time(Calendar.TimeOf(value + offset)));
        var zone = !hasZone ? ""
            : settings.DateForm == DateForm.Iso ? Offset(offset)
            : " " + string.Concat(settings.Zone.AbbreviationAt(value).Take(AbbreviationLengthMax));
        if (settings.DateForm != DateForm.Postgres)
        {
            return $"{Date(date, settings)} {time}{zone}{EraOf(date)}";
        }

        var (year, month, day) = Calendar.Split(date);
        var name = Calendar.MonthNames[month - 1][..3];
        var dayAndMonth = settings.DateOrder == DateOrder.Dmy ? $"{day:00} {name}" : $"{name} {day:00}";
        return $"{Calendar.DayNames[Calendar.DayOfWeek(date)][..3]} {dayAndMonth} {time} {YearOfEra(year):0000}{zone}{EraOf(date)}";
    }

    /// <summary>Prints a value of any type for JSON, where dates and timestamps have the form of ISO 8601 in each DateStyle.</summary>
    public static string ForJson(SqlValue value, SqlType type, EvaluationContext context)
    {
        if (type.Kind is not (TypeKind.Date or TypeKind.Timestamp or TypeKind.TimestampTz))
        {
            return type.Format(value, context);
        }

        if (type.Kind == TypeKind.Date || Calendar.IsInfinite(value.AsInt64))
        {
            return Date(value.AsInt64, TimeSettings.Default);
        }

        var offset = type.Kind == TypeKind.TimestampTz ? context.Times.Zone.OffsetAt(value.AsInt64) : 0;
        var (date, time) = (Calendar.DateOf(value.AsInt64 + offset), Calendar.TimeOf(value.AsInt64 + offset));
        var zone = type.Kind == TypeKind.TimestampTz ? Offset(offset) + (offset % Calendar.Hour == 0 ? ":00" : "") : "";
        return $"{Date(date, TimeSettings.Default)}T{Time(time)}{zone}{EraOf(date)}";
    }

    /// <summary>Prints an offset with its sign, and with minutes and seconds only if it needs them.</summary>
    public static string Offset(long offset) => offset == 0 ? "+00"
        : (offset < 0 ? "-" : "+") + Time(offset)[..^(offset % Calendar.Hour == 0 ? 6 : offset % Calendar.Minute == 0 ? 3 : 0)];

    private static int YearOfEra(int year) => year > 0 ? year : 1 - year;

    private static string EraOf(long date) => date < Calendar.FirstDate ? " BC" : "";
}
