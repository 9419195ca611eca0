using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Moving;

/// <summary>A keyword, name, string or sign of a statement.</summary>
/// <param name="Text">Its text, with its quotes.</param>
/// <param name="Start">Its offset.</param>
/// <param name="Depth">The number of parentheses and brackets around it. These themselves count as outside.</param>
internal readonly record struct SqlWord(string Text, int Start, int Depth)
{
    public int End => Start + Text.Length;

    /// <summary>The name for which it stands in a dump, whose names without quotes have no capital letters.</summary>
    public string Name => QuotedNames.Unquote(Text);

    /// <summary>Splits a statement.</summary>
    public static List<SqlWord> Split(string statement)
    {
        var (words, depth) = (new List<SqlWord>(), 0);
        for (var piece = SqlPiece.Read(statement, 0); piece.Kind != SqlPieceKind.End; piece = SqlPiece.Read(statement, piece.End))
        {
            var text = statement[piece.Start..piece.End];
            depth -= text is ")" or "]" ? 1 : 0;
            words.Add(new(text, piece.Start, depth));
            depth += text is "(" or "[" ? 1 : 0;
        }

        return words;
    }
}
