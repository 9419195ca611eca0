namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Identifies the statements that differ only in their literals, comments and lengths of blanks. Pure.</summary>
/// <param name="Id">A hash that every node computes alike. It also covers a part of the text that is too long to keep.</param>
/// <param name="Text">See <see cref="StatementText"/>.</param>
internal sealed record StatementFingerprint(long Id, string Text)
{
    public const int CharsMax = 4 << 10;

    private const int HashedCharsMax = 16 << 10;

    /// <summary>Returns the fingerprint of a statement that the parser has accepted.</summary>
    public static StatementFingerprint Of(string statement)
    {
        // FNV-1a.
        var (text, hash) = (StatementText.OfParsed(statement, HashedCharsMax), 14_695_981_039_346_656_037);
        foreach (var next in text)
        {
            hash = unchecked((hash ^ next) * 1_099_511_628_211);
        }

        return new(unchecked((long)hash), text.Length <= CharsMax ? text : StatementText.OfParsed(statement, CharsMax));
    }
}
