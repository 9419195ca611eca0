namespace OrleansGeo.Expressions;

internal enum CopyFormat
{
    Text,
    Csv,
    Binary,
}

internal enum CopyHeader
{
    None,
    Present,

    /// <summary>The first line must have the names of the columns.</summary>
    Match,
}

/// <summary>The form of the data of a COPY. Its special characters are ASCII.</summary>
internal sealed record CopyOptions(CopyFormat Format)
{
    public char Delimiter { get; init; } = Format == CopyFormat.Csv ? ',' : '\t';

    /// <summary>The text that stands for null.</summary>
    public string Null { get; init; } = Format == CopyFormat.Csv ? "" : @"\N";

    public CopyHeader Header { get; init; }

    public char Quote { get; init; } = '"';

    public char Escape { get; init; } = '"';

    /// <summary>The usual name of the option ENCODING; null for the encoding of the client.</summary>
    public string? Encoding { get; init; }

    /// <summary>Returns the converter of the texts; null if they need none. As in PostgreSQL, binary data ignores the option.</summary>
    public Recoder? RecoderFor(EvaluationContext context, bool isInput) =>
        Encoding is null || Format == CopyFormat.Binary ? Recoder.Of(context, isInput) : Recoder.Of(Encoding, isInput);
}

/// <summary>A column of the data of a COPY.</summary>
internal sealed record CopyColumn(string Name, SqlType Type)
{
    /// <summary>FORCE_QUOTE: each value is written in quotes.</summary>
    public bool IsAlwaysQuoted { get; init; }

    /// <summary>FORCE_NOT_NULL: the text for null is a value, also without quotes.</summary>
    public bool IsNeverNull { get; init; }

    /// <summary>FORCE_NULL: the text for null is null, also in quotes.</summary>
    public bool IsNullInQuotes { get; init; }
}

/// <summary>The form and the columns of the data of a bound COPY.</summary>
internal sealed record CopyLayout(CopyOptions Options, ImmutableArray<CopyColumn> Columns)
{
    /// <summary>The bytes that begin binary data.</summary>
    public static ReadOnlySpan<byte> Signature => [0x50, 0x47, 0x43, 0x4F, 0x50, 0x59, 0x0A, 0xFF, 0x0D, 0x0A, 0x00];

    /// <summary>In binary data, this stands in the place of the count of fields after the last row.</summary>
    public static short Trailer => -1;

    public bool IsBinary => Options.Format == CopyFormat.Binary;
}
