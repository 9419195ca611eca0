using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Values;

/// <summary>
/// Reads the cells of one column. It first observes all cells of the file, because any later value can show which convention the column
/// has, or contradict an earlier one. Only then is a value with two readings converted.
/// </summary>
/// <param name="column">The column.</param>
/// <param name="options">The options.</param>
/// <param name="isPointUsual">True in formats whose numbers have a decimal point unless the file shows otherwise.</param>
internal sealed class ColumnReader(FileColumn column, ImportOptions options, bool isPointUsual)
{
    private static readonly Dictionary<string, bool> s_truths = "true t yes y on 1 wahr ja vrai oui verdadero sí si vero".Split(' ')
        .Select(static word => (word, true))
        .Concat("false f no n off 0 falsch nein faux non falso".Split(' ').Select(static word => (word, false)))
        .ToDictionary(StringComparer.OrdinalIgnoreCase);

    private readonly Reading _given = column.Type switch
    {
        DatumType.Timestamp or DatumType.Date or DatumType.DateTime => options.DateOrder,
        DatumType.Bytes => options.Bytes,
        _ => options.Decimal,
    };

    private readonly ArrayReader? _arrays = column.Declared is { IsArray: true } ? new(column, options) : null;

    // The first value with two readings that has a usual convention, and the first that has none.
    private Doubt? _withUsual;
    private Doubt? _withoutUsual;
    private Doubt? _withoutZone;

    // In a column of whole numbers, the first value that is whole only with a decimal comma, and the first that is only with a point.
    private Doubt? _wholeWithComma;
    private Doubt? _wholeWithPoint;

    // The first date that is another one with the year first, and whether any date shows that the year is last.
    private Doubt? _withYearFirst;
    private bool _showsYearLast;
    private Reading _settled;

    public FileColumn Column => column;

    /// <summary>True if values are rounded and trimmed as their declared type stores them.</summary>
    public bool FitsValues { get; init; }

    public bool IsNumber => ColumnType.Find(column.Type) is { IsNumber: true };

    public bool IsTime => column.Type is DatumType.Timestamp or DatumType.Date or DatumType.DateTime;

    /// <summary>The option that chooses between two readings of a value, with its two words.</summary>
    public (string Option, string First, string Second) Convention =>
        IsTime ? ("dateOrder", "dmy", "mdy") : IsBytes ? ("bytes", "base64", "hex") : ("decimal", "point", "comma");

    /// <summary>The conventions that values of this column require.</summary>
    public Reading Shown { get; private set; }

    /// <summary>The conventions that this column suggests for others. An export has bytes of both kinds.</summary>
    public Reading ShownToOthers => IsBytes && column.Declared is not null ? Reading.None : Shown;

    /// <summary>True while the observed cells are converted in the same way before and after <see cref="Settle"/>.</summary>
    public bool HasNoDoubt => _withUsual is null && _withoutUsual is null && _withoutZone is null;

    private bool IsBytes => column.Type == DatumType.Bytes;

    private bool IsWhole => column.Type == DatumType.Int64 || column.Declared is { Scale: <= 0 };

    /// <summary>Returns the text of a cell that this column reads. A column of numbers takes the number of a code.</summary>
    public string? TextOf(Cell cell) => cell.Number is { } number && (IsNumber || column.Type == DatumType.Json) ? number : cell.Text;

    /// <summary>Notes what a text shows about the convention of the column.</summary>
    public void Observe(long line, string text)
    {
        _arrays?.Observe(line, text);

        // TryRead converts the text without its spaces.
        text = IsTime || IsNumber || IsBytes ? text.Trim() : text;
        var time = IsTime && !IsRfc3339(text) ? TimeText.Read(text, options.ShortYears) : null;
        var readings = IsNumber ? NumberText.Read(text) : IsBytes ? BytesText.Read(text) : time?.Date ?? default;
        ObserveShortDate(line, text, time);
        if (readings.IsAmbiguous && IsWhole)
        {
            _wholeWithComma ??= HasFraction(readings.First!) ? new(line, text, readings) : null;
            _wholeWithPoint ??= HasFraction(readings.Second!) ? new(line, text, readings) : null;
        }

        if (time is { Offset: null } && column.Type == DatumType.Timestamp && options.TimeZone is null)
        {
            _withoutZone ??= new(line, text, readings);
        }

        if (!readings.IsAmbiguous)
        {
            Shown |= readings.Possible == Reading.Both ? Reading.None : readings.Possible;
        }
        else if (time?.HasPoints ?? HasUsualReading(text))
        {
            _withUsual ??= new(line, text, readings);
        }
        else
        {
            _withoutUsual ??= new(line, text, readings);
        }
    }

    /// <summary>
    /// Chooses the convention for values with two readings: the option, or else the only one that the column shows, or else the only one
    /// that similar columns show. It chooses the usual convention if nothing contradicts it. It throws if the column has ambiguous
    /// values and no convention applies, or if the convention would give one of them a fraction in a column of whole numbers.
    /// </summary>
    public void Settle(Reading shownByFile)
    {
        _arrays?.Settle();
        CheckYearIsLast();
        var shown = Shown == Reading.None ? shownByFile : Shown;
        var open = shown switch
        {
            _ when _given != Reading.None => null,
            Reading.None => _withoutUsual,
            Reading.First => _wholeWithComma,
            Reading.Second => _withUsual ?? _wholeWithPoint,
            _ => _withUsual ?? _withoutUsual,
        };
        _settled = shown == Reading.None ? Reading.First : shown;
        if (open is { } doubt)
        {
            var (option, first, second) = Convention;
            var readings = IsBytes ? new("base64", "hexadecimal digits") : doubt.Readings;
            throw FileRefusedException.Ambiguous(
                doubt.Line, column.Name, doubt.Text, option, (readings.First!, options.Spell(option, first)),
                (readings.Second!, options.Spell(option, second)));
        }

        if (_withoutZone is { } local)
        {
            throw FileRefusedException.Ambiguous(
                local.Line, column.Name, local.Text, "timeZone", ("a time in UTC", options.Spell("timeZone", "UTC")),
                ("a local time, such as in Berlin", options.Spell("timeZone", "Europe/Berlin")));
        }
    }

    /// <summary>Converts a cell. An empty cell is null. Quotes make it an empty text, as in PostgreSQL.</summary>
    public bool TryRead(Cell cell, out Datum value, out string why)
    {
        var isRead = TryConvert(cell, out value, out why);
        if (isRead && value.NeedsDeclaredType && column.Declared is null)
        {
            (value, why) = (Datum.Null, DatumText.WhyUndeclaredRefuses(value));
            return false;
        }

        value = FitsValues && column.Declared is { } declared ? declared.Fit(value) : value;
        return isRead;
    }

    private static bool HasFraction(string number) => number.Contains('.', StringComparison.Ordinal) && number.TrimEnd('0')[^1] != '.';

    private void ObserveShortDate(long line, string text, TimeParts? time)
    {
        if (time is { HasOnlyShortNumbers: true })
        {
            var yearLast = time.Date.First ?? time.Date.Second;
            _showsYearLast |= time.YearFirst is null;
            _withYearFirst ??= time.YearFirst is { } other && other != yearLast ? new(line, text, new(yearLast, other)) : null;
        }
    }

    private void CheckYearIsLast()
    {
        if (_withYearFirst is { } doubt && !_showsYearLast && _given == Reading.None)
        {
            throw FileRefusedException.Ambiguous(
                doubt.Line, column.Name, doubt.Text, "dateOrder",
                (doubt.Readings.First!, options.Spell("dateOrder", Shown == Reading.Second ? "mdy" : "dmy")),
                (doubt.Readings.Second!, options.Spell("dateOrder", "ymd")));
        }
    }

    private bool TryConvert(Cell cell, out Datum value, out string why)
    {
        if (column.Type == DatumType.Json && ExactJsonOf(cell) is { } exact)
        {
            return TryParse(exact, out value, out why);
        }

        var isLiteral = _arrays is not null && ArrayReader.Recognises(cell.Text);
        if (cell.Kind == CellKind.Json && (cell.Text is null || (column.Type == DatumType.Json && !isLiteral)))
        {
            return DatumJson.TryRead(column.Type, cell.Json, column.Form, out value, out why);
        }

        (value, why) = (Datum.Null, "");
        var text = column.TakesText ? cell.Text : TextOf(cell)?.Trim();
        if (text is null || (text.Length == 0 && !column.TakesText && !(IsBytes && cell.Text == "")))
        {
            return true;
        }

        var plain = isLiteral ? _arrays!.ToJson(text, ref why) : ToPlain(text, ref why);
        if (why.Length == 0 && plain is not null && TryParse(plain, out value, out why))
        {
            return true;
        }

        var isUnexplained = why.Length == 0 || (plain is not null && plain != text && why.StartsWith("expected", StringComparison.Ordinal));
        why = isUnexplained ? $"expected {DatumText.Expected(column.Type)}, got {DatumText.Quote(text)}" : why;
        why += AdviseOn(cell.Kind, text);
        return false;
    }

    // A text that is kept is parsed again, because a file may have a comma before a closing bracket.
    private string? ExactJsonOf(Cell cell) => cell switch
    {
        { JsonText: { } given } => given,
        _ when column.Form != ValueForm.Verbatim || cell.IsNull => null,
        { Kind: CellKind.Json } => cell.Json.GetRawText(),
        _ => cell.HasText ? TextOf(cell) : null,
    };

    // JSON's own null is no array.
    private bool TryParse(string text, out Datum value, out string why) => column.Type == DatumType.Json && _arrays is null
        ? JsonTexts.TryParse(text, column.Form, out value, out why)
        : DatumText.TryParse(column.Type, text, column.Form, out value, out why);

    private string AdviseOn(CellKind kind, string text)
    {
        if (IsTime && TimeText.Read(text, options.ShortYears) is null && TimeText.HasShortYear(text))
        {
            return options.ShortYears switch
            {
                null => $"; if the year has two digits, use {options.Spell("yearsFrom", $"{ShortYears.UsualFrom}")} or another first year",
                { AreFirst: false } => $"; if the year is first, use {options.Spell("dateOrder", "ymd")}",
                _ => "",
            };
        }

        var isNullWord = kind == CellKind.Plain
            && text.ToUpperInvariant() is "NA" or "N/A" or "#N/A" or "NULL" or "\\N" or "NAN" or "NONE"
                or "-" or "--" or "." or ".." or "?";
        return isNullWord ? $"; if this stands for null, use {options.Spell("null", text)}" : "";
    }

    // A column of whole numbers has no usual decimal mark: its 25.000 is more likely 25000 than 25.
    private bool HasUsualReading(string text) => IsBytes
        ? !BytesText.LooksHexadecimal(text)
        : isPointUsual && !IsWhole && text.Contains('.', StringComparison.Ordinal);

    // Most files have times in this form, which needs no pattern.
    private bool IsRfc3339(string text) => column.Type == DatumType.Timestamp
        ? DatumTime.TryParse(text, out _)
        : text.Length >= 10 && text[4] == '-' && DatumText.TryParse(column.Type, text, out _, out _);

    // Returns the text that DatumText reads; null if there is none. Sets a reason if it knows a better one than the expected form.
    private string? ToPlain(string text, ref string why) => column.Type switch
    {
        _ when IsNumber => Choose(NumberText.Read(text)) ?? (column.Declared is null ? null : NumberText.ReadNonFinite(text)),
        _ when IsTime => IsRfc3339(text) || text is "infinity" or "-infinity" ? text
            : TimeText.Read(text, options.ShortYears) is { } parts && Choose(parts.Date) is { } date ? Join(text, date, parts, ref why)
            : null,
        DatumType.Bytes when text.Length > 0 => Choose(BytesText.Read(text)),
        DatumType.Bool => s_truths.TryGetValue(text, out var truth) ? truth ? "true" : "false" : null,
        DatumType.Uuid => text is ['{', .. var inner, '}'] ? inner
            : text.Length == 32 && text.All(char.IsAsciiHexDigit) ? Guid.ParseExact(text, "N").ToString()
            : text,
        _ => text,
    };

    private string? Choose(Readings readings) =>
        readings.By(_given != Reading.None ? _given : readings.IsAmbiguous ? _settled : Reading.None);

    private string? Join(string text, string date, TimeParts parts, ref string why)
    {
        var time = parts.Time ?? TimeText.Midnight;
        if (column.Type != DatumType.Timestamp)
        {
            return JoinWithoutZone(text, date, time, parts.Offset, ref why);
        }

        return parts.Offset is { } offset ? $"{date}T{time}{offset}" : JoinInZone(text, $"{date}T{time}", options.TimeZone!, ref why);
    }

    // An offset of local mean time has seconds, which RFC 3339 cannot write. So the result is in UTC.
    private static string? JoinInZone(string text, string local, FileZone zone, ref string why)
    {
        if (!DatumTime.TryParseDateTime(local, out var parsed))
        {
            return null;
        }

        var (seconds, nanos) = parsed.AsDateTime();
        switch (zone.InstantsAt(seconds))
        {
            case []:
                why = $"{DatumText.Quote(text)} does not exist in {zone.Name}, whose clocks skip this time";
                return null;
            case [var one, var other]:
                why = $"{DatumText.Quote(text)} can be {DatumTime.Format(one, nanos)} or {DatumTime.Format(other, nanos)}, because clocks "
                    + "repeat this time; write the offset";
                return null;
            case [>= Datum.UnixSecondsMin and <= Datum.UnixSecondsMax and var instant]:
                return DatumTime.Format(instant, nanos);
            default:
                why = $"{DatumText.Quote(text)} in {zone.Name} is not between the years 1 and 9999 in UTC";
                return null;
        }
    }

    private string? JoinWithoutZone(string text, string date, string time, string? offset, ref string why)
    {
        if (offset is not null && options.TimeZone is null)
        {
            why = $"{DatumText.Quote(text)} has a time zone, which a {ColumnType.NameOf(column.Type)} cannot keep; to store the time of "
                + $"a zone, use {options.Spell("timeZone", "UTC")} or another one";
            return null;
        }

        if ((offset is null ? (date, time) : options.TimeZone!.ToLocal(date, time, offset)) is not var (localDate, localTime))
        {
            return null;
        }

        if (column.Type == DatumType.DateTime)
        {
            return $"{localDate}T{localTime}";
        }

        why = localTime == TimeText.Midnight ? "" : $"{DatumText.Quote(text)} has a time, which a date cannot keep";
        return localDate;
    }

    private sealed record Doubt(long Line, string Text, Readings Readings);
}
