namespace OrleansGeo.Sql.Planning.Syntax;

internal enum TokenKind
{
    End,

    /// <summary>A keyword or a name without quotes, in lower case.</summary>
    Word,
    QuotedName,
    String,
    Number,
    Parameter,
    Operator,
    Punctuation,
}

/// <summary>A token. Its text is its value: without quotes, and with escapes replaced.</summary>
internal readonly record struct Token(TokenKind Kind, string Text, int Offset, int End)
{
    /// <summary>The whole name if it was too long; otherwise null.</summary>
    public string? Untruncated { get; init; }

    /// <summary>The index after the opening quote of a string without escapes.</summary>
    public int ContentOffset => Offset + ((End - Offset - Text.Length) / 2);

    /// <summary>Tells whether this is the given keyword, operator or punctuation. Quoted text never is.</summary>
    public bool Is(string text) => Kind is TokenKind.Word or TokenKind.Operator or TokenKind.Punctuation && Text == text;

    /// <summary>The text if the token is a word, else the empty string.</summary>
    public string Word => Kind == TokenKind.Word ? Text : "";
}
