namespace OrleansGeo.Expressions;

/// <summary>A rule of POSIX for all years, such as <c>GMT-02:00</c> or <c>CET-1CEST,M3.5.0,M10.5.0/3</c>. It counts westwards.</summary>
internal sealed class PosixZone
{
    private const int SecondsPerHour = 3600;
    private const int SecondsPerDay = 86_400;
    private const int HoursMax = 167;

    // The changes of a rule that names none are those of the United States.
    private const string UsualChanges = ",M3.2.0,M11.1.0";

    private readonly (ZonePeriod Period, YearlyChange Start, YearlyChange End)? _summer;

    private PosixZone(ZonePeriod standard, (ZonePeriod, YearlyChange, YearlyChange)? summer) => (Standard, _summer) = (standard, summer);

    public ZonePeriod Standard { get; }

    public bool HasSummer => _summer is not null;

    /// <summary>Returns null unless the text is such a rule.</summary>
    public static PosixZone? Read(string text)
    {
        if (text.Length > TimeScanner.LengthMax)
        {
            return null;
        }

        var scanner = new TimeScanner(text, "time zone");
        if (ReadName(scanner) is not { } name || -ReadSeconds(scanner) is not { } offset)
        {
            return null;
        }

        if (scanner.IsAtEnd)
        {
            return new(new(offset, name), summer: null);
        }

        if (ReadName(scanner) is not { Length: > 0 } summerName
            || (scanner.IsAtEnd || scanner.Peek() == ',' ? offset + SecondsPerHour : -ReadSeconds(scanner)) is not { } summerOffset)
        {
            return null;
        }

        scanner = scanner.IsAtEnd ? new(UsualChanges, "time zone") : scanner;
        return ReadChange(scanner) is { } start && ReadChange(scanner) is { } end && scanner.IsAtEnd
            ? new(new(offset, name), (new(summerOffset, summerName), start, end))
            : null;
    }

    public ZonePeriod PeriodAt(long unixSeconds)
    {
        if (_summer is not var (summer, first, last))
        {
            return Standard;
        }

        var year = Calendar.Split(Calendar.FloorDivide(unixSeconds + Standard.OffsetSeconds, SecondsPerDay)).Year;
        var (start, end) = (first.LocalSecondsIn(year) - Standard.OffsetSeconds, last.LocalSecondsIn(year) - summer.OffsetSeconds);
        var isSummer = start < end ? unixSeconds >= start && unixSeconds < end : unixSeconds >= start || unixSeconds < end;
        return isSummer ? summer : Standard;
    }

    private static string? ReadName(TimeScanner scanner)
    {
        if (!scanner.Take('<'))
        {
            return scanner.TakeWhile(static c => !char.IsAsciiDigit(c) && c is not (',' or '+' or '-'));
        }

        var name = scanner.TakeWhile(static c => c != '>');
        return scanner.Take('>') ? name : null;
    }

    private static int? ReadSeconds(TimeScanner scanner) => scanner.Sign()
        * ((ReadNumber(scanner, 0, HoursMax) * SecondsPerHour)
            + (scanner.Take(':') ? (ReadNumber(scanner, 0, 59) * 60) + (scanner.Take(':') ? ReadNumber(scanner, 0, 60) : 0) : 0));

    private static int? ReadNumber(TimeScanner scanner, int least, int greatest) =>
        scanner.IsAtDigit && scanner.Number() is var number && number >= least && number <= greatest ? (int)number : null;

    private static YearlyChange? ReadChange(TimeScanner scanner) =>
        scanner.Take(',') && ReadDay(scanner) is { } dateIn && (scanner.Take('/') ? ReadSeconds(scanner) : 2 * SecondsPerHour) is { } time
            ? new(dateIn, time)
            : null;

    // Jn never counts February 29, and a plain n counts all days from 0. Week 5 of a month is its last.
    private static Func<int, long>? ReadDay(TimeScanner scanner)
    {
        if (scanner.Take('J'))
        {
            return ReadNumber(scanner, 1, 365) is { } day
                ? year => day < 60 ? Calendar.Date(year, 1, 1) + day - 1 : Calendar.Date(year, 3, 1) + day - 60
                : null;
        }

        if (!scanner.Take('M'))
        {
            return ReadNumber(scanner, 0, 365) is { } days ? year => Calendar.Date(year, 1, 1) + days : null;
        }

        return ReadNumber(scanner, 1, 12) is { } month && scanner.Take('.') && ReadNumber(scanner, 1, 5) is { } week
            && scanner.Take('.') && ReadNumber(scanner, 0, 6) is { } dayOfWeek
            ? year => DateInWeek(year, month, week, dayOfWeek)
            : null;
    }

    private static long DateInWeek(int year, int month, int week, int dayOfWeek)
    {
        var first = Calendar.Date(year, month, 1);
        var days = ((dayOfWeek - Calendar.DayOfWeek(first) + 7) % 7) + (7 * (week - 1));
        return first + days - (days >= Calendar.DaysInMonth(year, month) ? 7 : 0);
    }

    private sealed record YearlyChange(Func<int, long> DateIn, int Seconds)
    {
        public long LocalSecondsIn(int year) => (DateIn(year) * SecondsPerDay) + Seconds;
    }
}
