using System.Globalization;
using System.Text;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// Gives the text of statements as it may be stored and shown to others. As in pg_stat_statements, each literal becomes a parameter,
/// numbered after those that the text has. A comment or a run of blanks becomes one blank. Any text is accepted. Pure.
/// </summary>
internal static class StatementText
{
    /// <summary>The length of the longest result of <see cref="Of"/>.</summary>
    public const int CharsMax = 1024;

    /// <summary>Ends a result that leaves out the rest of its text.</summary>
    public const string Ellipsis = "...";

    /// <summary>Returns a text without its literals, its comments and the semicolons at its end.</summary>
    public static string Of(string text)
    {
        var (tokens, hasMistake) = Lexer.SplitBeginning(text, CharsMax + 1);
        var (count, firstString) = (CountOf(tokens), tokens.FindIndex(static token => token.Kind == TokenKind.String));

        // A quote may be missing or not escaped anywhere. Then the tokens after the first string may be the contents of strings.
        return firstString >= 0 && firstString + 1 < count && (hasMistake || !Parses(text, tokens))
            ? Print(text, tokens, firstString + 1, CharsMax, isCut: true)
            : Print(text, tokens, count, CharsMax, isCut: hasMistake || tokens.Count > CharsMax);
    }

    /// <summary>Does the same for a text that the parser has accepted.</summary>
    public static string OfParsed(string text, int charsMax)
    {
        var (tokens, _) = Lexer.SplitBeginning(text, charsMax + 1);
        return Print(text, tokens, CountOf(tokens), charsMax, isCut: tokens.Count > charsMax);
    }

    private static int CountOf(List<Token> tokens) => tokens.FindLastIndex(static token => !token.Is(";")) + 1;

    // The beginning of a long text has a mistake at its end. The last tokens are never printed, because each takes at least a character.
    private static bool Parses(string text, List<Token> tokens)
    {
        try
        {
            SqlParser.Parse(new TokenCursor(text, [.. tokens, new(TokenKind.End, "", tokens[^1].End, tokens[^1].End)]));
            return true;
        }
        catch (SqlException mistake)
        {
            return tokens.Count > CharsMax && mistake.Offset >= tokens[CharsMax - Ellipsis.Length].Offset;
        }
    }

    private static string Print(string text, List<Token> tokens, int count, int charsMax, bool isCut)
    {
        var (result, parameter, settings) = (new StringBuilder(), LastParameterOf(tokens), default(SettingValues));
        var end = 0;
        for (var i = 0; i < count; i++)
        {
            var (start, isValue) = (tokens[i].Offset, settings.Follow(tokens[i]));
            var isSigned = IsSign(tokens, i);
            var isLiteral = isSigned || isValue || IsLiteral(tokens, i);
            i += isSigned ? 1 : 0;
            var shown = isLiteral ? string.Create(CultureInfo.InvariantCulture, $"${++parameter}") : text[start..tokens[i].End];
            var gap = result.Length > 0 && (start > end || (IsPartOfName(result[^1]) && IsPartOfName(shown[0]))) ? " " : "";
            if (result.Length + gap.Length + shown.Length > charsMax - Ellipsis.Length)
            {
                return result.Append(Ellipsis).ToString();
            }

            result.Append(gap).Append(shown);
            end = tokens[i].End;
        }

        return result.Append(isCut ? Ellipsis : "").ToString();
    }

    private static bool IsPartOfName(char c) => char.IsLetterOrDigit(c) || c is '_' or '$';

    private static long LastParameterOf(List<Token> tokens) => tokens.Where(static token => token.Kind == TokenKind.Parameter)
        .Select(static token => int.TryParse(token.Text, CultureInfo.InvariantCulture, out var number) ? number : 0).DefaultIfEmpty().Max();

    private static bool IsLiteral(List<Token> tokens, int position) => tokens[position] switch
    {
        { Kind: TokenKind.String or TokenKind.Number } => true,
        { Word: "true" or "false" } => !IsAfterIs(tokens, position),
        _ => false,
    };

    private static bool IsAfterIs(List<Token> tokens, int position) =>
        position > 1 && tokens[position - (tokens[position - 1].Is("not") ? 2 : 1)].Is("is");

    // So a statement has one text for positive and negative values.
    private static bool IsSign(List<Token> tokens, int position) =>
        position > 0 && tokens[position].Is("-") && tokens.ElementAtOrDefault(position + 1).Kind == TokenKind.Number
        && tokens[position - 1] is { Kind: TokenKind.Operator } or { Kind: TokenKind.Punctuation, Text: "(" or "[" or "," }
            or { Word: "select" or "between" or "and" or "or" or "when" or "then" or "else" or "to" or "default" };

    /// <summary>Finds the values of settings, which are literals also if they are written as names: SET app.tenant = acme.</summary>
    private struct SettingValues
    {
        private int _position;
        private bool _isAlter;
        private bool _mayHaveSet;
        private bool _isInSet;
        private bool _isInValue;

        /// <summary>Takes the next token, and tells whether it is such a name.</summary>
        public bool Follow(Token token)
        {
            if (token.Is(";"))
            {
                this = default;
                return false;
            }

            var isValue = _isInValue && token.Kind is TokenKind.Word or TokenKind.QuotedName && !token.Is("default");
            _isInValue |= _isInSet && (token.Is("=") || token.Is("to"));
            _isInSet |= token.Is("set") && (_position == 0 || _mayHaveSet);
            _mayHaveSet |= _isAlter && _position == 1 && token.Word is "database" or "role" or "user" or "system";
            _isAlter |= _position++ == 0 && token.Is("alter");
            return isValue;
        }
    }
}
