using System.Globalization;
using System.Text;
using OrleansGeo.Files.Records;
using OrleansGeo.Files.Text;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>An option that says how to read a file.</summary>
/// <param name="Name">The name as a query parameter.</param>
/// <param name="Description">The meaning, for users.</param>
/// <param name="Words">The allowed values; empty if there is no fixed list.</param>
internal sealed record ImportOption(string Name, string Description, params ImmutableArray<string> Words)
{
    /// <summary>True if the option is only on or off.</summary>
    public bool IsSwitch => Words is ["false", "true"];
}

/// <summary>The options that say how to read a file. The REST interface and the command line have the same ones.</summary>
internal sealed class ImportOptions
{
    private readonly Func<string, string?> _given;
    private readonly Func<string, string, string> _spell;

    /// <summary>Reads the options. Throws <see cref="FileRefusedException"/> if one is wrong.</summary>
    /// <param name="given">Returns the value of an option by its name; null if it is not given.</param>
    /// <param name="spell">Returns an option with a value as the user writes it, for messages; by default <c>name=value</c>.</param>
    public ImportOptions(Func<string, string?> given, Func<string, string, string>? spell = null)
    {
        (_given, _spell) = (given, spell ?? (static (name, value) => $"{name}={value}"));
        if (All.FirstOrDefault(one => !one.Words.IsEmpty && given(one.Name) is { } word && !one.Words.Contains(word)) is { } wrong)
        {
            throw Wrong(wrong.Name, $"use one of {string.Join(", ", wrong.Words)}");
        }

        Format = given("format") is { } format ? Enum.Parse<FileFormat>(format, ignoreCase: true) : null;
        Encoding = given("encoding") is { } encoding
            ? TextFile.FindEncoding(encoding) ?? throw Wrong("encoding", "use a name such as utf-8, utf-16 or windows-1252")
            : null;
        Delimiter = ReadDelimiter() ?? (Format == FileFormat.Tsv ? '\t' : null);
        Header = ReadLine("header");
        LastLine = ReadLine("lastLine") ?? long.MaxValue;
        if (LastLine < Header)
        {
            throw Wrong("lastLine", "the line is above the header");
        }

        Escapes = given("escapes") is { } escapes ? Enum.Parse<Escapes>(escapes, ignoreCase: true) : null;
        TimeZone = ReadZone();
        ShortYears = ReadFirstYear() is { } from ? new(from, AreFirst: given("dateOrder") == "ymd") : null;
        Types = [.. List("types").Select(ReadType)];
    }

    /// <summary>All options.</summary>
    public static ImmutableArray<ImportOption> All { get; } =
    [
        new(
            "mode",
            "upsert: add new rows, and in existing ones set only the columns of the file; put: add new rows, and replace existing ones "
                + "with all their columns; insert: only new rows; merge: only existing rows, as a JSON merge patch; increment: add a "
                + "number to one column. The default is upsert, or insert together with create",
            "upsert", "put", "insert", "merge", "increment"),
        new("create", "create the table from the columns of the file, unless it exists", "false", "true"),
        new("dryRun", "write no rows, but show how the file is understood", "false", "true"),
        new(
            "primaryKey",
            "the key columns of a new table, separated by commas; by default the column id, or else the first column. If that repeats in "
                + "the file, further columns are added, or the key is generated"),
        new("types", "the types of columns of a new table, such as zip:string,price:decimal; by default found from the values"),
        new("format", "the format of the file; by default found from its content", "csv", "tsv", "ndjson", "json", "xlsx"),
        new("sheet", "the name of the sheet of a workbook"),
        new("rows", "the member of a JSON object that has the rows, such as results or data.items; * for a row from each member"),
        new("encoding", "the encoding of a file without a byte order mark, such as windows-1250"),
        new("delimiter", "the character between values, or one of comma, semicolon, tab, pipe and space"),
        new("header", "the number of the line with the column names; the lines above it are left out"),
        new("lastLine", "the number of the last line with a row; the lines below it are left out"),
        new("names", "the column names, separated by commas, for a file without a header or instead of it; - leaves a column out"),
        new("ignoreUnknown", "leave out the columns of the file that the table does not have", "false", "true"),
        new("decimal", "the decimal mark of numbers", "point", "comma"),
        new("dateOrder", "the order of day and month in dates such as 01/02/2024; ymd is for dates such as 24/01/31", "dmy", "mdy", "ymd"),
        new("yearsFrom", "the first of the hundred years that two digits stand for: with 1970, 69 is 2069 and 70 is 1970"),
        new("bytes", "how the values of bytes columns are written", "base64", "hex"),
        new(
            "timeZone",
            "the time zone of timestamps that have none, and of columns that keep none: UTC, an offset such as +01:00, or a name such as "
                + "Europe/Berlin"),
        new("null", "the words that stand for null when they have no quotes, separated by commas, such as NA,NULL"),
        new("comment", "the text that begins lines which are left out, such as #"),
        new("totals", "whether rows with a word such as Total and the sums of other rows are rows of the table", "skip", "keep"),
        new("trim", "remove spaces around texts that have no quotes", "false", "true"),
        new("shortRows", "accept lines with too few values; the missing values are empty", "false", "true"),
        new("quote", "the quotes around values", "double", "single"),
        new(
            "escapes",
            @"backslash: \N is null, and \n, \t and \\ are characters, as in dumps of databases; apostrophe: ' before = + - or @ is "
                + "removed, as by default in files with a byte order mark; none: texts are taken as they are",
            "none", "backslash", "apostrophe"),
        new("noQuotes", "read quotes as ordinary characters", "false", "true"),
    ];

    /// <summary>The kind of the writes: upsert, put, insert, merge or increment.</summary>
    /// <remarks>Inserts generate missing keys, and report rows with the same key, where upserts would change them.</remarks>
    public string Mode => _given("mode") ?? (Creates ? "insert" : "upsert");

    /// <summary>True if a missing table is created.</summary>
    public bool Creates => IsOn("create");

    /// <summary>True if no rows are written.</summary>
    public bool IsDryRun => IsOn("dryRun");

    /// <summary>Creates a file that is removed when it is closed. The keys of a large file are sorted in it.</summary>
    public Func<Stream> CreateScratchFile { get; init; } = static () =>
        new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 0, FileOptions.DeleteOnClose);

    /// <summary>Returns whether the scratch file may grow by a number of bytes.</summary>
    public Func<long, bool> HasScratchRoom { get; init; } = static _ => true;

    /// <summary>True if a mode is given in which a line may change the row of an earlier line.</summary>
    internal bool MayRepeatKey => _given("mode") is not (null or "insert");

    internal FileFormat? Format { get; }

    internal Encoding? Encoding { get; }

    internal char? Delimiter { get; }

    internal long? Header { get; }

    internal long LastLine { get; }

    internal Escapes? Escapes { get; }

    internal string? Sheet => _given("sheet");

    internal string? Rows => _given("rows") is { Length: > 0 } rows ? rows : null;

    internal char? Quote => _given("quote") switch { "double" => '"', "single" => '\'', _ => null };

    internal FileZone? TimeZone { get; }

    internal ShortYears? ShortYears { get; }

    internal ImmutableArray<(string Name, DatumType Type)> Types { get; }

    internal ImmutableArray<string> PrimaryKey => [.. List("primaryKey").Select(QuotedNames.Unquote)];

    internal ImmutableArray<string> Names => field.IsDefault ? field = [.. List("names").Select(QuotedNames.Unquote)] : field;

    internal ImmutableArray<string> Nulls => _given("null") is { } text ? [.. text.Split(',', StringSplitOptions.TrimEntries)] : [];

    internal string? Comment => _given("comment") is { Length: > 0 } comment ? comment : null;

    internal string? Totals => _given("totals");

    internal Reading Decimal => _given("decimal") switch { "point" => Reading.First, "comma" => Reading.Second, _ => Reading.None };

    internal Reading DateOrder => _given("dateOrder") switch { "dmy" => Reading.First, "mdy" => Reading.Second, _ => Reading.None };

    internal Reading Bytes => _given("bytes") switch { "base64" => Reading.First, "hex" => Reading.Second, _ => Reading.None };

    internal bool IgnoresUnknown => IsOn("ignoreUnknown");

    internal bool Trims => IsOn("trim");

    internal bool AllowsShortRows => IsOn("shortRows");

    internal bool HasQuotes => !IsOn("noQuotes");

    /// <summary>Returns the word for a delimiter, or the character itself if it has none.</summary>
    public static string WordOf(char delimiter) =>
        delimiter switch { ',' => "comma", ';' => "semicolon", '\t' => "tab", '|' => "pipe", ' ' => "space", _ => $"{delimiter}" };

    internal string Spell(string name, string value = "true") => _spell(name, value);

    internal FileRefusedException Wrong(string name, string advice) =>
        FileRefusedException.WrongOption(name, $"{Spell(name, DatumText.Quote(_given(name)))} is not possible: {advice}");

    /// <summary>Throws if the options ask for another key or other types than an existing table has: they could not take effect.</summary>
    internal void CheckFit(FileTable table)
    {
        var names = new ColumnNames(table);
        if (!PrimaryKey.IsEmpty && !PrimaryKey.Select(names.Find).Distinct().SequenceEqual(table.Key))
        {
            throw Wrong("primaryKey", $"{table.Name} exists with the key ({table.DescribeKey()}); drop it first, or use another table");
        }

        foreach (var (name, type) in Types)
        {
            if (names.Find(name) is >= 0 and var at && table.Columns[at].Type is var has && has != type && !DatumWidening.Widens(type, has))
            {
                throw Wrong(
                    "types",
                    $"{table.Name} exists, and the type of {name} is {ColumnType.NameOf(has)}; drop it first, or use another table");
            }
        }
    }

    private bool IsOn(string name) => _given(name) == "true";

    private ImmutableArray<string> List(string name) =>
        _given(name) is { } text ? [.. QuotedNames.Split(text, ',').Select(static one => one.Trim())] : [];

    private long? ReadLine(string name) => _given(name) switch
    {
        null => null,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var line) && line > 0 => line,
        _ => throw Wrong(name, "use the number of a line; the first line is 1"),
    };

    private FileZone? ReadZone()
    {
        if (_given("timeZone") is not { } name)
        {
            return null;
        }

        return FileZone.Find(name) ?? throw Wrong("timeZone", TimeZoneFiles.OfSystem.IsEmpty
            ? "this system has no tz database (the package tzdata); use UTC or an offset such as +01:00"
            : "use UTC, an offset such as +01:00, or a name such as Europe/Berlin");
    }

    private int? ReadFirstYear() => _given("yearsFrom") switch
    {
        null => null,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var year)
            && year is >= 1000 and <= 9900 => year,
        _ => throw Wrong("yearsFrom", "use a year with four digits, such as 1970"),
    };

    private char? ReadDelimiter() => _given("delimiter") switch
    {
        null => null,
        "comma" => ',',
        "semicolon" => ';',
        "tab" or "\\t" => '\t',
        "pipe" => '|',
        "space" => ' ',
        [var one] when one is not ('"' or '\r' or '\n' or ' ' or '\0') => one,
        _ => throw Wrong("delimiter", "use one character other than a quote or a space, or comma, semicolon, tab, pipe or space"),
    };

    private (string, DatumType) ReadType(string text) => QuotedNames.Split(text, ':') switch
    {
        [var name, var word] when ColumnType.Find(word) is { } found => (QuotedNames.Unquote(name), found.Type),
        _ => throw Wrong("types", $"use NAME:TYPE with the types {string.Join(", ", ColumnType.All.Select(static type => type.Name))}"),
    };
}
