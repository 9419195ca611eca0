using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>An option of COPY as it was written. It has a value, columns, a star, or none of them.</summary>
internal sealed record CopyOption(string Name, int Offset)
{
    public string? Value { get; init; }

    public ImmutableArray<Identifier> Columns { get; init; } = [];

    public bool IsStar { get; init; }

    public bool IsBare => Value is null && Columns.IsEmpty && !IsStar;
}

/// <summary>Checks the options of a COPY, with the SQLSTATEs of PostgreSQL 15.</summary>
internal sealed class CopyOptionRules(List<CopyOption> given, bool isFrom)
{
    // In the text format, a backslash before one of these has a meaning of its own.
    private const string EscapedCharacters = @"\.abcdefghijklmnopqrstuvwxyz0123456789";

    private CopyFormat _format;

    public CopySyntax ToSyntax()
    {
        given.ForEach(CheckName);
        _format = Text("format") switch
        {
            null or "text" => CopyFormat.Text,
            "csv" => CopyFormat.Csv,
            "binary" => CopyFormat.Binary,
            var other =>
                throw Error(SqlStates.InvalidParameterValue, "format", $"COPY format \"{ValueLimits.Excerpt(other)}\" not recognized"),
        };
        _ = IsOn("freeze");
        given.ForEach(CheckUse);
        var (usual, quote) = (new CopyOptions(_format), Character("quote") ?? '"');
        var options = usual with
        {
            Delimiter = Character("delimiter") ?? usual.Delimiter,
            Null = Text("null") ?? usual.Null,
            Header = Header(),
            Encoding = Encoding(),
            Quote = quote,
            Escape = Character("escape") ?? quote,
        };
        CheckCharacters(options);
        var quotesAll = Find("force_quote") is { IsStar: true };
        return new(isFrom, options)
        {
            QuotesAll = quotesAll,
            ForceQuote = quotesAll ? [] : Columns("force_quote"),
            ForceNotNull = Columns("force_not_null"),
            ForceNull = Columns("force_null"),
        };
    }

    private CopyOption? Find(string name) => given.Find(option => option.Name == name);

    private SqlException Error(string state, string option, string message) => new(state, message, Find(option)?.Offset);

    private void CheckName(CopyOption option)
    {
        if (option.Name is "default" or "on_error" or "reject_limit" or "log_verbosity" or "oids")
            throw SqlException.Unsupported($"the option {option.Name.ToUpperInvariant()} of COPY", option.Offset);
        if (option.Name is not ("format" or "freeze" or "delimiter" or "null" or "header" or "quote" or "escape" or "encoding"
            or "force_quote" or "force_not_null" or "force_null"))
        {
            throw new SqlException(SqlStates.SyntaxError, $"option \"{option.Name}\" not recognized", option.Offset);
        }

        if (!ReferenceEquals(Find(option.Name), option))
            throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant options", option.Offset);
    }

    private void CheckUse(CopyOption option)
    {
        var (name, isForced) = (option.Name.ToUpperInvariant(), option.Name.StartsWith("force", StringComparison.Ordinal));
        if (_format == CopyFormat.Binary && option.Name is "delimiter" or "null")
            throw new SqlException(SqlStates.SyntaxError, $"cannot specify {name} in BINARY mode", option.Offset);
        if (_format != CopyFormat.Csv && (isForced || option.Name is "quote" or "escape"))
            throw new SqlException(SqlStates.FeatureNotSupported, $"COPY {name} is available only in CSV mode", option.Offset);
        if (isForced && isFrom == (option.Name == "force_quote"))
            throw new SqlException(SqlStates.FeatureNotSupported, $"COPY {(isFrom ? "FROM" : "TO")} cannot use {name}", option.Offset);
    }

    private void CheckCharacters(CopyOptions options)
    {
        var isCsv = _format == CopyFormat.Csv;
        if ($"{options.Delimiter}{options.Null}{options.Quote}{options.Escape}".AsSpan().ContainsAny('\r', '\n'))
            throw new SqlException(SqlStates.InvalidParameterValue, "an option of COPY cannot have a newline or a carriage return");
        if (isCsv ? options.Delimiter == options.Quote : EscapedCharacters.Contains(options.Delimiter))
            throw Error(SqlStates.InvalidParameterValue, "delimiter", $"COPY delimiter cannot be \"{options.Delimiter}\" in this format");
        if (options.Null.Contains(options.Delimiter) || (isCsv && options.Null.Contains(options.Quote)))
            throw Error(SqlStates.FeatureNotSupported, "null", "COPY delimiter and quote must not appear in the NULL specification");
    }

    private CopyHeader Header()
    {
        var header = "match".Equals(Find("header")?.Value, StringComparison.OrdinalIgnoreCase) ? CopyHeader.Match
            : IsOn("header") ? CopyHeader.Present : CopyHeader.None;
        if (header == CopyHeader.Match && !isFrom)
            throw Error(SqlStates.FeatureNotSupported, "header", "COPY TO cannot use HEADER MATCH");
        if (header != CopyHeader.None && _format == CopyFormat.Binary)
            throw Error(SqlStates.FeatureNotSupported, "header", "cannot specify HEADER in BINARY mode");
        return header;
    }

    private string? Encoding() => Text("encoding") is not { } name ? null : ClientEncoding.NameOf(name)
        ?? throw (ClientEncoding.IsUnsupported(name)
            ? SqlException.Unsupported($"the encoding {ValueLimits.Excerpt(name)}", Find("encoding")!.Offset)
            : Error(SqlStates.InvalidParameterValue, "encoding", "argument to option \"encoding\" must be a valid encoding name"));

    private bool IsOn(string name) => Find(name) is { } option && (option.IsBare || option.Value?.ToLowerInvariant() switch
    {
        "true" or "on" or "1" => true,
        "false" or "off" or "0" => false,
        _ => throw Error(SqlStates.SyntaxError, name, $"{name} requires a Boolean value"),
    });

    private string? Text(string name) =>
        Find(name) is not { } option ? null : option.Value ?? throw Error(SqlStates.SyntaxError, name, $"{name} requires a parameter");

    private char? Character(string name) => Text(name) switch
    {
        null => null,
        [var one] when char.IsAscii(one) => one,
        _ => throw Error(SqlStates.FeatureNotSupported, name, $"COPY {name} must be a single one-byte character"),
    };

    private ImmutableArray<Identifier> Columns(string name) => Find(name) switch
    {
        null => [],
        { Columns: { IsEmpty: false } columns } => columns,
        _ => throw Error(SqlStates.InvalidParameterValue, name, $"argument to option \"{name}\" must be a list of column names"),
    };
}
