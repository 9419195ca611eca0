using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Values;

/// <summary>The declared type of SQL of a column, as far as it decides how a file is read.</summary>
/// <param name="Name">The name that PostgreSQL prints, without modifiers. For an array, that of its elements.</param>
/// <param name="Precision">The first modifier; null without one.</param>
/// <param name="Scale">The second modifier; null without one.</param>
/// <param name="IsArray">True for an array.</param>
internal sealed partial record DeclaredType(string Name, int? Precision, int? Scale, bool IsArray)
{
    private const string TimeOfDay = "time without time zone";
    private const int SecondDigitsMax = 6;
    private const int DecimalScaleMax = 28;
    private const int MoneyScale = 2;
    private const long MicrosPerSecond = 1_000_000;
    private const long Year2000Seconds = 946_684_800;

    /// <summary>The type in which a value, or an element of an array, is stored.</summary>
    public DatumType Stored => Name switch
    {
        "smallint" or "integer" or "bigint" => DatumType.Int64,
        "real" or "double precision" => DatumType.Float64,
        "numeric" or "money" => DatumType.Decimal,
        "boolean" => DatumType.Bool,
        "uuid" => DatumType.Uuid,
        "date" => DatumType.Date,
        "timestamp without time zone" => DatumType.DateTime,
        "timestamp with time zone" => DatumType.Timestamp,
        "bytea" => DatumType.Bytes,
        "json" or "jsonb" => DatumType.Json,
        _ => DatumType.String,
    };

    /// <summary>True for time and interval, which are stored as strings, but take no other texts.</summary>
    public bool IsTimeInString => Name is TimeOfDay or "interval";

    /// <summary>True for char(n), whose spaces at the end have no meaning.</summary>
    public bool IsPadded => Name == "character";

    /// <summary>The greatest value of a type of whole numbers.</summary>
    public long WholeMax => Name switch { "smallint" => short.MaxValue, "integer" => int.MaxValue, _ => long.MaxValue };

    /// <summary>True for the text of an enum or domain. Only the store tests their labels and constraints.</summary>
    public static bool IsDefined(string? text) => TypeDeclaration.NamedIn(text).Count > 0;

    /// <summary>True for the text of a domain with a default.</summary>
    public static bool HasDefault(string? text) => TypeDeclaration.NamedIn(text) is [.., { HasDefault: true }];

    /// <summary>Reads a type as the description of a table has it, such as <c>timestamp(3) with time zone[]</c>.</summary>
    public static DeclaredType Parse(string text)
    {
        var parts = Parts().Match(text.Split([" COLLATE ", " ENUM ", " DOMAIN "], StringSplitOptions.None)[0]).Groups;
        var name = $"{parts["first"]}{parts["rest"]}";
        return new(name, NumberOf(parts["precision"]), name == "money" ? MoneyScale : NumberOf(parts["scale"]), parts["array"].Success);

        static int? NumberOf(Group digits) => digits.Success ? int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : null;
    }

    /// <summary>
    /// Returns a value as an assignment stores it. Rows are compared by their keys in this form. A value that does not fit is returned
    /// unchanged, and the store refuses it.
    /// </summary>
    public Datum Fit(Datum value)
    {
        if (value.NeedsDeclaredType)
        {
            return value;
        }

        return value.Type switch
        {
            DatumType.String when IsPadded => Datum.FromString(value.AsString().TrimEnd(' ')),
            DatumType.String when Name == TimeOfDay => FitTimeOfDay(value),
            DatumType.Timestamp => FitTime(value.AsTimestamp(), Datum.FromTimestamp) ?? value,
            DatumType.DateTime => FitTime(value.AsDateTime(), Datum.FromDateTime) ?? value,
            DatumType.Decimal when Scale is >= 0 and <= DecimalScaleMax =>
                Datum.FromDecimal(decimal.Round(value.AsDecimal(), Scale.Value, MidpointRounding.AwayFromZero)),
            DatumType.Float64 when Name == "real" && (float)value.AsFloat64() is var single && float.IsFinite(single) && single != 0 =>
                Datum.FromFloat64(double.Parse(single.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture)),
            _ => value,
        };
    }

    private Datum FitTimeOfDay(Datum value)
    {
        if (TimeText.ReadTimeOfDay(value.AsString()) is not var (seconds, nanos))
        {
            return value;
        }

        var (whole, micros) = Math.DivRem(Round(seconds, nanos), MicrosPerSecond);
        var fraction = $".{micros:D6}".TrimEnd('0').TrimEnd('.');
        return Datum.FromString($"{whole / 3600:D2}:{whole / 60 % 60:D2}:{whole % 60:D2}{fraction}");
    }

    // PostgreSQL counts from the year 2000, so it rounds earlier halves down.
    private Datum? FitTime((long Seconds, int Nanos) time, Func<long, int, Datum> create)
    {
        var sinceYearOne = Round(time.Seconds - Year2000Seconds, time.Nanos) + ((Year2000Seconds - Datum.UnixSecondsMin) * MicrosPerSecond);
        var (seconds, micros) = Math.DivRem(sinceYearOne, MicrosPerSecond);
        return seconds + Datum.UnixSecondsMin > Datum.UnixSecondsMax ? null : create(seconds + Datum.UnixSecondsMin, (int)micros * 1_000);
    }

    // Returns microseconds, rounded to the digits of the type.
    private long Round(long seconds, int nanos)
    {
        var micros = (seconds * MicrosPerSecond) + ((nanos + 500) / 1_000);
        var unit = (long)Math.Pow(10, SecondDigitsMax - (Precision ?? SecondDigitsMax));
        return (micros + (Math.Sign(micros) * (unit / 2))) / unit * unit;
    }

    [GeneratedRegex(@"^(?<first>[^(\[]*)(?:\((?<precision>[0-9]{1,9})(?:,(?<scale>-?[0-9]{1,9}))?\))?(?<rest>[^\[]*)(?<array>\[\])?")]
    private static partial Regex Parts();
}
