using System.Globalization;
using System.Text;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// Gives the text of statements as it may be stored and shown to others. As in pg_stat_statements, each literal becomes a parameter,
/// numbered after those that the text has. A comment or a run of blanks becomes one blank. Any text is accepted. Pure.
/// </summary>
internal static class StatementText
{
    /// <summary>The length of the longest result, unless the caller names another.</summary>
    public const int CharsMax = 1024;

    /// <summary>Ends a result that leaves out the rest of its text.</summary>
    public const string Ellipsis = "...";

    /// <summary>Returns a text without its literals, its comments and the semicolons at its end.</summary>
    public static string Of(string text, int charsMax = CharsMax)
    {
        var (tokens, hasMistake) = Lexer.SplitBeginning(text, charsMax + 1);
        var isCut = hasMistake || tokens.Count > charsMax;

        // A quote may be missing anywhere. Then words that follow the first string were meant to be inside it.
        var count = hasMistake && tokens.FindIndex(static token => token.Kind == TokenKind.String) is >= 0 and var first
            ? first + 1
            : tokens.FindLastIndex(static token => !token.Is(";")) + 1;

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
