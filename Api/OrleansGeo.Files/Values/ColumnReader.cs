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

    // The first value with two readings that has a usual convention, and the first that has none.
    private Doubt? _withUsual;
    private Doubt? _withoutUsual;
    private Doubt? _withoutZone;
    private Reading _settled;

    public FileColumn Column => column;

    public bool IsNumber => ColumnType.Find(column.Type) is { IsNumber: true };

    public bool IsTime => column.Type is DatumType.Timestamp or DatumType.Date or DatumType.DateTime;

    /// <summary>The option that chooses between two readings of a value, with its two words.</summary>
    public (string Option, string First, string Second) Convention =>
        IsTime ? ("dateOrder", "dmy", "mdy") : IsBytes ? ("bytes", "base64", "hex") : ("decimal", "point", "comma");

    /// <summary>The conventions that values of this column require.</summary>
    public Reading Shown { get; private set; }

    /// <summary>True while the observed cells are converted in the same way before and after <see cref="Settle"/>.</summary>
    public bool HasNoDoubt => _withUsual is null && _withoutUsual is null && _withoutZone is null;

    private bool IsBytes => column.Type == DatumType.Bytes;

    /// <summary>Notes what a text shows about the convention of the column.</summary>
    public void Observe(long line, string text)
    {
        // TryRead converts the text without its spaces.
        text = IsTime || IsNumber || IsBytes ? text.Trim() : text;
        var time = IsTime && !IsRfc3339(text) ? TimeText.Read(text) : null;
        var readings = IsNumber ? NumberText.Read(text) : IsBytes ? BytesText.Read(text) : time?.Date ?? default;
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
    /// that similar columns show. A usual convention applies if nothing contradicts it. Throws if such values exist and none applies.
    /// </summary>
    public void Settle(Reading shownByFile)
    {
        var shown = Shown == Reading.None ? shownByFile : Shown;
        var open = shown switch
        {
            _ when _given != Reading.None => null,
            Reading.None => _withoutUsual,
            Reading.First => null,
            Reading.Second => _withUsual,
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
        if (isRead && value.NeedsDeclaredType && !column.HasSqlType)
        {
            (value, why) = (Datum.Null, DatumText.WhyUndeclaredRefuses(value));
            return false;
        }

        return isRead;
    }

    private bool TryConvert(Cell cell, out Datum value, out string why)
    {
        if (cell.Kind == CellKind.Json && (cell.Text is null || column.Type == DatumType.Json))
        {
            return DatumJson.TryRead(column.Type, cell.Json, out value, out why);
        }

        (value, why) = (Datum.Null, "");
        var text = column.Type == DatumType.String ? cell.Text : cell.Text?.Trim();
        if (text is null || (text.Length == 0 && column.Type != DatumType.String && !(column.Type == DatumType.Bytes && cell.Text == "")))
        {
            return true;
        }

        var plain = ToPlain(text, ref why);
        if (why.Length == 0 && DatumText.TryParse(column.Type, plain ?? "?", out value, out why))
        {
            return true;
        }

        why = plain is null || (plain != text && why.StartsWith("expected", StringComparison.Ordinal))
            ? $"expected {DatumText.Expected(column.Type)}, got {DatumText.Quote(text)}"
            : why;
        var isNullWord = cell.Kind == CellKind.Plain
            && text.ToUpperInvariant() is "NA" or "N/A" or "#N/A" or "NULL" or "\\N" or "NAN" or "NONE"
                or "-" or "--" or "." or ".." or "?";
        why += isNullWord ? $"; if this stands for null, use {options.Spell("null", text)}" : "";
        return false;
    }

    // A column of whole numbers has no usual decimal mark: its 25.000 is more likely 25000 than 25.
    private bool HasUsualReading(string text) => IsBytes
        ? !BytesText.LooksHexadecimal(text)
        : isPointUsual && column.Type != DatumType.Int64 && text.Contains('.', StringComparison.Ordinal);

    // Most files have times in this form, which needs no pattern.
    private bool IsRfc3339(string text) => column.Type == DatumType.Timestamp
        ? DatumTime.TryParse(text, out _)
        : text.Length >= 10 && text[4] == '-' && DatumText.TryParse(column.Type, text, out _, out _);

    // Returns the text that DatumText reads; null if there is none. Sets a reason if it knows a better one than the expected form.
    private string? ToPlain(string text, ref string why) => column.Type switch
    {
        _ when IsNumber => Choose(NumberText.Read(text)),
        _ when IsTime => IsRfc3339(text) || text is "infinity" or "-infinity" ? text
            : TimeText.Read(text) is { } parts && Choose(parts.Date) is { } date ? Join(text, date, parts, ref why)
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

    private string Join(string text, string date, TimeParts parts, ref string why)
    {
        var time = parts.Time ?? TimeText.Midnight;
        if (column.Type != DatumType.Timestamp)
        {
            why = parts.Offset is not null
                ? $"{DatumText.Quote(text)} has a time zone, which a {ColumnType.NameOf(column.Type)} cannot keep"
                : column.Type == DatumType.Date && time != TimeText.Midnight
                ? $"{DatumText.Quote(text)} has a time, which a date cannot keep"
                : "";
            return column.Type == DatumType.Date ? date : $"{date}T{time}";
        }

        var offsets = parts.Offset is { } offset ? [offset] : TimeText.OffsetsOf(options.TimeZone!, date, time);
        why = offsets switch
        {
            [] => $"{DatumText.Quote(text)} does not exist in {options.TimeZone!.Id}, whose clocks skip this time",
            [var one, var other] =>
                $"{DatumText.Quote(text)} can be {date}T{time}{one} or {date}T{time}{other}, because clocks repeat this time; "
                + "write the offset",
            _ => "",
        };
        return $"{date}T{time}{offsets.FirstOrDefault()}";
    }

    private sealed record Doubt(long Line, string Text, Readings Readings);
}
