using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// A statement with parameters instead of its literals, so that statements that differ only in those can share a plan. A literal is
/// replaced only where it is a value and nothing else: in a list of VALUES or IN, and where a column is compared with it or added to it.
/// So positions in ORDER BY, limits, lengths of types, patterns and arguments of functions stay.
/// </summary>
/// <param name="Text">The text with the parameters. It equals the original up to the first of them.</param>
/// <param name="Values">The value of each parameter, with the type of its literal.</param>
/// <param name="Length">The <see cref="SqlStatement.Length"/> of the original.</param>
internal readonly record struct LiteralTemplate(string Text, ImmutableArray<Constant> Values, int Length)
{
    private const int LiteralsMax = 256;

    // Longer numbers are much work to read.
    private const int NumberCharsMax = 40;

    /// <summary>Returns null unless the text is one query or write without parameters, and has such literals.</summary>
    /// <param name="text">The text.</param>
    /// <param name="kept">The values whose literals stay; null for none.</param>
    /// <exception cref="SqlException">The text cannot be split into tokens.</exception>
    public static LiteralTemplate? Of(string text, List<Constant>? kept = null)
    {
        var tokens = Lexer.Split(text);
        var end = tokens.FindIndex(static token => token.Kind is TokenKind.End or TokenKind.Parameter || token.Is(";"));
        if (tokens[0].Word is not ("select" or "insert" or "update" or "delete" or "upsert" or "merge")
            || end != tokens.Count - (tokens[end].Is(";") ? 2 : 1))
        {
            return null;
        }

        var (template, copied) = (new StringBuilder(text.Length), 0);
        var values = ImmutableArray.CreateBuilder<Constant>();
        var (lists, isInTarget) = (new ValueLists(), false);
        for (var i = 1; i < end && values.Count <= LiteralsMax; i++)
        {
            lists.Follow(tokens[i - 1], tokens[i]);

            // The target of ON CONFLICT names an index by its expressions and its predicate.
            isInTarget = isInTarget ? tokens[i].Word != "do" : tokens[i].Word == "conflict" && tokens[i - 1].Word == "on";
            if (isInTarget || !ExpectsValue(tokens, i, lists.IsInside) || ReadLiteral(tokens, i) is not var (value, last)
                || kept?.Contains(value) == true)
            {
                continue;
            }

            // The planner recognises equal expressions, as in a < 5 OR a = 5 AND b < 7. Rows of VALUES would only get more templates.
            var index = lists.IsInRow ? -1 : values.IndexOf(value);
            if (index < 0)
            {
                index = values.Count;
                values.Add(value);
            }

            template.Append(text, copied, tokens[i].Offset - copied).Append(CultureInfo.InvariantCulture, $" ${index + 1} ");
            (copied, i) = (tokens[last].End, last);
        }

        template.Append(text, copied, text.Length - copied);
        return values.Count is 0 or > LiteralsMax ? null
            : new(template.ToString(), values.DrainToImmutable(), tokens[end - 1].End - tokens[0].Offset);
    }

    /// <summary>Returns the values of some parameters.</summary>
    public ImmutableArray<Constant> ValuesAt(ImmutableArray<int> parameters) =>
        ImmutableArray.CreateRange(parameters, static (index, values) => values[index], Values);

    /// <summary>Returns a property of each value.</summary>
    public T[] ToArray<T>(Func<Constant, T> select) => ImmutableCollectionsMarshal.AsArray(ImmutableArray.CreateRange(Values, select))!;

    // A comparison of two literals, such as 1 = 0, decides whether a table is read at all. So it stays too.
    private static bool ExpectsValue(List<Token> tokens, int position, bool isInList) => tokens[position - 1] switch
    {
        { Kind: TokenKind.Punctuation, Text: "(" or "," } => isInList,
        { Kind: TokenKind.Operator, Text: "=" or "<>" or "<" or "<=" or ">" or ">=" or "+" or "-" } => IsOperand(tokens[position - 2]),
        { Word: "between" } => true,
        { Word: "and" } => tokens[Math.Max(0, position - 3)].Word == "between",
        _ => false,
    };

    // BY is no reserved word, and a number after it is a position.
    private static bool IsOperand(Token token) => token.Is(")") || (Keywords.IsName(token) && token.Word != "by");

    // Returns the value and the position of its last token. A cast or a subscript would bind more tightly than a sign.
    private static (Constant Value, int Last)? ReadLiteral(List<Token> tokens, int position)
    {
        var last = tokens[position].Is("-") ? position + 1 : position;
        if (tokens.ElementAtOrDefault(last + 1) is not ({ Kind: TokenKind.End or TokenKind.Word } or { Text: "," or ")" or ";" }))
        {
            return null;
        }

        return tokens[last] switch
        {
            { Kind: TokenKind.String, Text: var text } when last == position => (Constant.Unknown(text), last),
            { Kind: TokenKind.Number, Text: { Length: <= NumberCharsMax } digits } when !digits.AsSpan().ContainsAny('e', 'E') =>
                (Constant.Number(last == position ? digits : $"-{digits}"), last),
            _ => null,
        };
    }

    /// <summary>Tells whether a token is directly inside the parentheses of a row of VALUES, or of a list of IN.</summary>
    private struct ValueLists
    {
        private int _depth;
        private int _listDepth;
        private int _rowsDepth;

        public readonly bool IsInside => _depth > 0 && _depth == _listDepth;

        public readonly bool IsInRow => IsInside && _depth == _rowsDepth;

        public void Follow(Token previous, Token token)
        {
            if (token.Is("("))
            {
                _depth++;
                _rowsDepth = previous.Word == "values" ? _depth : _rowsDepth;
                _listDepth = _rowsDepth == _depth || previous.Word == "in" ? _depth : _listDepth;
            }
            else if (token.Is(")"))
            {
                _listDepth = _listDepth == _depth ? 0 : _listDepth;
                _depth--;
            }
            else
            {
                _rowsDepth = _depth < _rowsDepth && !token.Is(",") ? 0 : _rowsDepth;
                _listDepth = token.Word is "select" or "with" or "table" or "values" ? 0 : _listDepth;
            }
        }
    }
}
