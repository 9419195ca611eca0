using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Sql.Scalars;

/// <summary>Writes random expressions of dates and times. Most of their values are close to a change of the offset of a zone.</summary>
/// <param name="random">Chooses.</param>
/// <param name="changes">The local times in the zone of the session at which its offset has changed.</param>
internal sealed class RandomTimes(Prng random, DateTime[] changes)
{
    private const string Iso = "yyyy-MM-dd HH:mm:ss.FFFFFF";

    // #Z is an instant, #L a local time, #D a date, #I an interval, #X any of them, #N a zone, #U a unit, #F a field and #P a pattern.
    private static readonly string[] s_operations = Split("""
        #X; #X::text; #Z::date; #Z::time; #Z::timestamp; #L::timestamptz; #D::timestamptz; #Z::text::timestamptz; #I::text::interval
        #Z + #I; #Z - #I; #I + #Z; #L + #I; #D + #I; #Z - #Z; #Z - #L; #Z - #D; #Z < #L; #L = #Z; #D >= #Z; #D < #L; greatest(#Z, #L, #D)
        #L IN (#Z, #Z); CASE #L WHEN #Z THEN 1 ELSE 0 END; date_trunc('#U', #Z); date_trunc('#U', #D); date_trunc('#U', #L); age(#Z, #Z)
        date_trunc('#U', #Z, '#N'); extract(#F FROM #Z); date_part('#F', #Z); age(#L, #L); to_char(#Z, '#P'); to_char(#D, '#P')
        to_char(#L, '#P'); #Z AT TIME ZONE '#N'; #L AT TIME ZONE '#N'; #D AT TIME ZONE '#N'; ARRAY[#Z, #L]; ARRAY[#I]::text; to_jsonb(#X)
        jsonb_build_object('a', ARRAY[#X]); (SELECT jsonb_agg(#X)); concat(#X, '|', #X); '' || #X; array_to_string(ARRAY[#X], ',')
        ARRAY(SELECT x FROM generate_series(#Z, #Z + interval '3 days', interval '1 day') x); date_bin('90 minutes', #Z, #Z)
        ARRAY(SELECT x FROM generate_series(#D, #D + 1, interval '5 hours') x); make_timestamptz(2024, 3, 31, 2, 30, 0); nullif(#D, #Z)
        make_timestamptz(2024, 10, 27, 2, 30, 0, '#N'); to_timestamp(to_char(#Z, 'YYYY DDD SSSS'), 'YYYY DDD SSSS'); nullif(#L, #Z)
        """);

    private static readonly string[] s_zones = Split("""
        UTC; Europe/Berlin; america/new_york; Asia/Kolkata; EST; CET; PDT; MSK; VET; LHDT; NZDT; +02; -03:30; UTC+3; GMT-02:00; EST5EDT
        AAA3BBB; Nowhere
        """);

    private static readonly string[] s_units = Split("minute; hour; day; week; month; quarter; year; century");
    private static readonly string[] s_fields = Split("epoch; hour; minute; second; day; dow; week; timezone; timezone_h; timezone_m");
    private static readonly string[] s_amounts = Split("""
        1 day; -1 day; 2 days; 1 mon; -1 mon; 1 year; -7 mons; 24 hours; 1 hour; -90 minutes; 0.5 seconds; -1 second; 1 second; 0 days
        """);

    private static readonly string[] s_intervals = Split("-1 2:03:04; -1-2; -1-2 3 4:05; -1 -2:03; -1-2 +3 -4:05:06.5; - 1 day 2 hours");

    private static readonly string[] s_dates = Split("""
        yyyy-MM-dd; MMMM d, yyyy; M/d/yyyy; d/M/yy; yy-MM-dd; yyyyMMdd; yyMMdd; yyyy-MMM-dd; MMM-dd-yyyy; dd-MMM-yy; yy-MMM-dd; d.M.yyyy
        d MMM yyyy; yy MMM d; dddd, MMMM d, yyyy; ddd d MMM yy; yyyy MM dd; MM dd yy; dMMMyyyy; yyyy/M/d; yyyy.'123'; yyyy '045'; yyyy-MM
        'J2451187'; 'J2451187.25'; 'J 2451187-08'; 'y'yyyy'm'MM'd'dd; 'epoch'; '-infinity'; yyyy-MM-'31'; '13'/dd/yyyy; yyyy-MM-dd 'AD'
        """);

    private static readonly string[] s_clocks = Split("""
        HH:mm; H:m:s; HH:mm:ss.ffffff; HH:mm:ss.fffffff; h:mm tt; hh:mm:sstt; HHmmss; HHmm; HHmmss.fff; 'T'HHmmss; mm:ss.f; '24:00'
        '23:59:60'; HH:mm 'pm'; 'at' HH:mm; 'allballs'; HH; '25':mm; HH:mm:; 'h'HH'mm'mm's'ss
        """);

    private static readonly string[] s_offsets = Split("Z; +02; -8; -0800; +05:30; -03:30:15; +16; - 3; zulu; MET DST; +01 DST; CEST DST");

    private static readonly string[] s_keywords = Split("""
        YYYY; YYYY; MM; MM; DD; DD; YY; YYY; Y,YYY; Mon; MONTH; FMMonth; RM; DDD; Dy; Day; D; DDth; FMDD; HH24; HH12; AM; p.m.; MI; SS; MS
        US; FF2; SSSS; TZH; TZM; J; CC; Q; W; WW; AD
        """);

    private static readonly string[] s_isoKeywords = Split("IYYY; IYYY; IW; IW; ID; IDDD; Dy; HH24; MI");
    private static readonly string[] s_separators = ["", "", " ", " ", "-", "-", ":", "/", "  ", ", ", "\"T\"", " - ", "x"];

    public string Operation()
    {
        // Equal holes get values close to each other.
        var near = Local();
        return Regex.Replace(Pick(s_operations), "#[A-Z]", hole => Fill(hole.Value[1], near));
    }

    /// <summary>Returns the cast of a text in one of the many forms of dates and times, which is often wrong.</summary>
    public string Literal()
    {
        var (time, type) = (Local(), Pick(["date", "time", "timestamp", "timestamptz", "timestamptz"]));
        var date = type != "time" ? Print(time, Pick(s_dates)) : random.Chance(0.2) ? Print(time, "yyyy-MM-dd") : "";
        var clock = type == "time" || random.Chance(0.7) ? Print(time, Pick(s_clocks)) : "";

        // PostgreSQL takes no time from a timestamp with a T, which OrleansGeo does.
        date = type == "time" && clock.StartsWith('T') ? "" : date;
        var zone = random.Chance(0.5) ? "" : Pick(["", " ", " "]) + Pick(random.Chance(0.5) ? s_offsets : s_zones);
        var text = type != "time" && random.Chance(0.1) ? $"{clock}{zone} {date}" : $"{date} {clock}{zone}";
        return $"'{(random.Chance(0.05) ? $"({text})" : text)}'::{type}";
    }

    /// <summary>Returns a call that reads a text by a pattern, which may differ from that of the text in its separators.</summary>
    public string PatternUse()
    {
        var keywords = random.Chance(0.15) ? s_isoKeywords : s_keywords;
        string[] fields = [keywords[0], .. Enumerable.Range(0, random.Below(6)).Select(_ => Pick(keywords))];
        var written = string.Concat(fields.Select(field => field + Pick(s_separators)));
        var read = random.Chance(0.7) ? written : string.Concat(fields.Select(field => field + Pick(s_separators)));
        return $"{Pick(["to_date", "to_timestamp"])}(to_char({Fill('Z', Local())}, '{written}'), '{Pick(["", "", "", "FX"])}{read}')";
    }

    private static string[] Split(string list) => list.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private static string Print(DateTime time, string form) => time.ToString(form, CultureInfo.InvariantCulture);

    private string Fill(char kind, DateTime near)
    {
        var time = near.AddMinutes(30 * random.Between(-3, 3)).AddDays(Pick([0, 0, 0, 0, -1, 1, -31]));
        return kind switch
        {
            'X' => Fill("ZZLDII"[random.Below(6)], near),
            'Z' => $"(timestamptz '{Print(time, Iso)}' - interval '{random.Below(2)} hours')",
            'L' => $"(timestamp '{Print(time, Iso)}')",
            'D' => $"(date '{Print(time, "yyyy-MM-dd")}')",
            'I' when random.Chance(0.15) => $"(interval '{Pick(s_intervals)}')",
            'I' => $"({string.Join(" + ", Enumerable.Range(0, 1 + random.Below(3)).Select(_ => $"interval '{Pick(s_amounts)}'"))})",
            'N' => Pick(s_zones),
            'U' => Pick(s_units),
            'F' => Pick(s_fields),
            _ => Pick(["YYYY-MM-DD HH24:MI:SS TZ", "Dy tz OF", "FMOF TZH:TZM", "J SSSS"]),
        };
    }

    private DateTime Local() => changes.Length > 0 && random.Chance(0.8)
        ? Pick(changes)
        : new DateTime(1850 + random.Below(250), 1, 1).AddDays(random.Below(365)).AddMilliseconds(random.Below(86_400_000));

    private T Pick<T>(T[] list) => list[random.Below(list.Length)];
}
