namespace OrleansGeo.Sql;

/// <summary>The kinds of <see cref="SqlPiece"/>.</summary>
internal enum SqlPieceKind
{
    /// <summary>The text has only spaces and comments left.</summary>
    End,

    /// <summary>A keyword, or a name without quotes.</summary>
    Word,

    /// <summary><c>$1</c>, <c>$2</c> and so on.</summary>
    Parameter,

    /// <summary>A string, or a name in quotes.</summary>
    Quoted,

    /// <summary>Any other character.</summary>
    Symbol,

    /// <summary>Quotes or a comment that the text does not close.</summary>
    Unclosed,
}

/// <summary>
/// A piece of a text of SQL. Clients have no parser, but must know which characters are inside quotes or comments. The rules are those of
/// PostgreSQL.
/// </summary>
internal readonly record struct SqlPiece(SqlPieceKind Kind, int Start, int End)
{
    /// <summary>Returns the first piece at or after an offset that is outside quotes and comments.</summary>
    public static SqlPiece Read(ReadOnlySpan<char> text, int offset)
    {
        while (offset < text.Length)
        {
            var rest = text[offset..];
            (SqlPieceKind? kind, int? length) = rest switch
            {
                [' ' or '\t' or '\n' or '\r' or '\f', ..] => (default(SqlPieceKind?), (int?)1),
                ['-', '-', ..] => (null, rest.IndexOfAny('\n', '\r') is >= 0 and var end ? end : rest.Length),
                ['/', '*', ..] => (null, CommentLength(rest)),
                ['\'' or '"', ..] => (SqlPieceKind.Quoted, QuotedLength(rest, 0, hasEscapes: false)),
                ['e' or 'E', '\'', ..] => (SqlPieceKind.Quoted, QuotedLength(rest, 1, hasEscapes: true)),
                ['$', >= '0' and <= '9', ..] => (SqlPieceKind.Parameter, LengthWhile(rest, char.IsAsciiDigit)),
                ['$', ..] when TagOf(rest) is [_, ..] tag => (SqlPieceKind.Quoted, DollarQuotedLength(rest, tag)),
                [var first, ..] when BeginsName(first) => (SqlPieceKind.Word, LengthWhile(rest, static c => IsOfTag(c) || c == '$')),
                _ => (SqlPieceKind.Symbol, 1),
            };
            if (length is null)
            {
                return new(SqlPieceKind.Unclosed, offset, text.Length);
            }

            if (kind is not null)
            {
                return new(kind.Value, offset, offset + length.Value);
            }

            offset += length.Value;
        }

        return new(SqlPieceKind.End, text.Length, text.Length);
    }

    private static bool BeginsName(char c) => char.IsAsciiLetter(c) || c is '_' or > '\x7f';

    private static bool IsOfTag(char c) => BeginsName(c) || char.IsAsciiDigit(c);

    // The first character is not tested.
    private static int LengthWhile(ReadOnlySpan<char> text, Func<char, bool> belongs)
    {
        var length = 1;
        while (length < text.Length && belongs(text[length]))
        {
            length++;
        }

        return length;
    }

    private static ReadOnlySpan<char> TagOf(ReadOnlySpan<char> text) =>
        LengthWhile(text, IsOfTag) is var end && text[end..].StartsWith('$') ? text[..(end + 1)] : [];

    private static int? DollarQuotedLength(ReadOnlySpan<char> text, ReadOnlySpan<char> tag) =>
        text[tag.Length..].IndexOf(tag) is >= 0 and var inside ? inside + (2 * tag.Length) : null;

    private static int? QuotedLength(ReadOnlySpan<char> text, int opening, bool hasEscapes)
    {
        var quote = text[opening];
        for (var i = opening + 1; i < text.Length; i++)
        {
            if ((hasEscapes && text[i] == '\\') || (text[i] == quote && text[(i + 1)..].StartsWith(quote)))
            {
                i++;
            }
            else if (text[i] == quote)
            {
                return i + 1;
            }
        }

        return null;
    }

    private static int? CommentLength(ReadOnlySpan<char> text)
    {
        for (var (i, depth) = (2, 1); i < text.Length;)
        {
            var change = text[i..] switch { ['/', '*', ..] => 1, ['*', '/', ..] => -1, _ => 0 };
            (i, depth) = (i + (change == 0 ? 1 : 2), depth + change);
            if (depth == 0)
            {
                return i;
            }
        }

        return null;
    }
}
