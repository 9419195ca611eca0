using System.Buffers;
using System.Text;
using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Splits a text into tokens by the lexical rules of PostgreSQL 15.</summary>
internal sealed class Lexer
{
    private const string OperatorCharacters = "+-*/<>=~!@#%^&|`?";
    private const int OperatorLengthMax = 63;
    private static readonly SearchValues<char> s_unusualOperatorCharacters = SearchValues.Create("~!@#%^&|`?");

    private readonly string _text;
    private int _next;

    private Lexer(string text) => _text = text;

    /// <summary>Returns the tokens. The last one has the kind <see cref="TokenKind.End"/>.</summary>
    public static List<Token> Split(string text)
    {
        var lexer = new Lexer(text);
        var tokens = new List<Token>();
        lexer.AddTo(tokens, SyntaxLimits.TokensMax);
        if (lexer._next < text.Length)
            throw new SqlException(SqlStates.LimitExceeded, $"the text has more than {SyntaxLimits.TokensMax} tokens", lexer._next);
        tokens.Add(new(TokenKind.End, "", text.Length, text.Length));
        return tokens;
    }

    /// <summary>Returns the first tokens of any text, up to its first mistake. None has the kind <see cref="TokenKind.End"/>.</summary>
    public static (List<Token> Tokens, bool HasMistake) SplitBeginning(string text, int countMax)
    {
        var tokens = new List<Token>();
        try
        {
            new Lexer(text).AddTo(tokens, countMax);
            return (tokens, false);
        }
        catch (SqlException)
        {
            return (tokens, true);
        }
    }

    private void AddTo(List<Token> tokens, int countMax)
    {
        RequireUnicode(_text);
        while (SkipSpace() && tokens.Count < countMax)
        {
            if (tokens.Count % SyntaxLimits.TokensPerCheck == SyntaxLimits.TokensPerCheck - 1)
                Interrupts.Check(SyntaxLimits.TokensPerCheck);
            var start = _next;
            var (kind, value) = Read();
            var kept = kind is TokenKind.Word or TokenKind.QuotedName ? NameLength.Truncate(value) : value;
            tokens.Add(new(kind, kept, start, _next) { Untruncated = kept.Length < value.Length ? value : null });
        }
    }

    private static void RequireUnicode(string text)
    {
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsSurrogatePair(text, i))
                i++;
            else if (text[i] == '\0' || char.IsSurrogate(text[i]))
                throw new SqlException(SqlStates.InvalidCharacter, $"the character U+{(int)text[i]:X4} is not allowed in a statement", i);
        }
    }

    private static bool BeginsName(char c) => char.IsAsciiLetter(c) || c is '_' or > '\x7f';

    private static SqlException Mistake(string message, int offset) => new(SqlStates.SyntaxError, message, offset);

    private char Peek(int ahead = 0) => _next + ahead < _text.Length ? _text[_next + ahead] : '\0';

    private bool At(string text) => _text.AsSpan(_next).StartsWith(text, StringComparison.Ordinal);

    private bool SkipSpace()
    {
        for (SkipBlanksAndLineComments(); At("/*"); SkipBlanksAndLineComments())
            SkipBlockComment();
        return _next < _text.Length;
    }

    private void SkipBlanksAndLineComments()
    {
        for (var inComment = false; _next < _text.Length; _next++)
        {
            inComment = Peek() is not ('\n' or '\r') && (inComment || At("--"));
            if (!inComment && Peek() is not (' ' or '\t' or '\n' or '\r' or '\f'))
                return;
        }
    }

    private void SkipBlockComment()
    {
        var start = _next;
        var depth = 0;
        do
        {
            if (_next >= _text.Length)
                throw Mistake("unterminated /* comment", start);
            var change = At("/*") ? 1 : At("*/") ? -1 : 0;
            depth += change;
            _next += change == 0 ? 1 : 2;
        }
        while (depth > 0);
    }

    private (TokenKind Kind, string Value) Read() => Peek() switch
    {
        '\'' => (TokenKind.String, ReadString(_next, hasEscapes: false)),
        'e' or 'E' when Peek(1) == '\'' => (TokenKind.String, ReadString(_next++, hasEscapes: true)),
        'b' or 'B' or 'x' or 'X' when Peek(1) == '\'' => throw SqlException.Unsupported("a bit string", _next),
        'u' or 'U' when Peek(1) == '&' && Peek(2) is '\'' or '"' => ReadUnicodeQuote(),
        'n' or 'N' when Peek(1) == '\'' => Take(TokenKind.Word, "nchar", 1),
        '"' => (TokenKind.QuotedName, ReadQuotedName()),
        '$' when char.IsAsciiDigit(Peek(1)) => (TokenKind.Parameter, ReadParameter()),
        '$' => (TokenKind.String, ReadDollarString()),
        >= '0' and <= '9' => (TokenKind.Number, ReadNumber()),
        '.' when Peek(1) == '.' => Take(TokenKind.Punctuation, "..", 2),
        '.' when char.IsAsciiDigit(Peek(1)) => (TokenKind.Number, ReadNumber()),
        ':' when Peek(1) is ':' or '=' => Take(TokenKind.Punctuation, _text.Substring(_next, 2), 2),
        var c when BeginsName(c) => (TokenKind.Word, ReadWord()),
        var c when OperatorCharacters.Contains(c) => ReadOperator(),
        var c => Take(TokenKind.Punctuation, c.ToString(), 1),
    };

    private (TokenKind Kind, string Value) Take(TokenKind kind, string value, int length)
    {
        _next += length;
        return (kind, value);
    }

    private string ReadWord()
    {
        var start = _next;
        while (BeginsName(Peek()) || char.IsAsciiDigit(Peek()) || Peek() == '$')
            _next++;
        return string.Create(_next - start, _text.AsSpan(start), static (word, given) =>
        {
            for (var i = 0; i < word.Length; i++)
                word[i] = char.IsAsciiLetterUpper(given[i]) ? char.ToLowerInvariant(given[i]) : given[i];
        });
    }

    private (TokenKind Kind, string Value) ReadUnicodeQuote()
    {
        var start = _next;
        _next += "U&".Length;
        var (kind, value) = Read();
        try
        {
            return (kind, UnicodeEscapes.Decode(value, ReadEscapeCharacter(), isFunction: false));
        }
        catch (SqlException error)
        {
            throw error.At(start);
        }
    }

    private char ReadEscapeCharacter()
    {
        var end = _next;
        if (!SkipSpace() || !BeginsName(Peek()) || ReadWord() != "uescape")
        {
            _next = end;
            return '\\';
        }

        var text = SkipSpace() && (At("'") || At("E'") || At("e'")) ? Read().Value : "";
        if (text is not [> ' ' and <= '~' and not ('+' or '\'' or '"') and var escape] || char.IsAsciiHexDigit(escape))
            throw Mistake("invalid Unicode escape character", end);
        return escape;
    }

    private string ReadQuotedName()
    {
        var start = _next++;
        var name = new StringBuilder();
        while (Peek() != '"' || Peek(1) == '"')
        {
            if (_next >= _text.Length)
                throw Mistake("unterminated quoted identifier", start);
            name.Append(Peek());
            _next += Peek() == '"' ? 2 : 1;
        }
        _next++;
        if (name.Length == 0)
            throw Mistake("zero-length delimited identifier", start);
        return name.ToString();
    }

    private string ReadString(int start, bool hasEscapes)
    {
        var first = ++_next;
        var value = new StringValue(start);
        while (true)
        {
            if (_next >= _text.Length)
                throw Mistake("unterminated quoted string", start);
            if (Peek() != '\'' && !(hasEscapes && Peek() == '\\'))
            {
                _next++;
                continue;
            }
            value.Append(_text.AsSpan(first, _next - first));
            if (Peek() == '\\')
                _next = value.AppendEscape(_text, _next);
            else if (Peek(1) == '\'')
            {
                value.Append("'");
                _next += 2;
            }
            else if (!ContinuesOnNextLine())
                return value.Finish();
            first = _next;
        }
    }

    // The standard joins two strings that are separated by a line break.
    private bool ContinuesOnNextLine()
    {
        var end = ++_next;
        SkipBlanksAndLineComments();
        var continues = Peek() == '\'' && _text.AsSpan(end, _next - end).ContainsAny('\n', '\r');
        _next = continues ? _next + 1 : end;
        return continues;
    }

    private string ReadDollarString()
    {
        var start = _next++;
        while (BeginsName(Peek()) || char.IsAsciiDigit(Peek()))
            _next++;
        if (Peek() != '$')
            throw Mistake("syntax error at or near \"$\"", start);
        var tag = _text[start..++_next];

        // Compares only at dollar signs. A tag has none inside, so the search takes linear time.
        for (var end = _text.IndexOf('$', _next); end >= 0; end = _text.IndexOf('$', end + 1))
        {
            if (!_text.AsSpan(end).StartsWith(tag, StringComparison.Ordinal))
                continue;
            var value = _text[_next..end];
            _next = end + tag.Length;
            return value;
        }
        throw Mistake("unterminated dollar-quoted string", start);
    }

    private string ReadParameter()
    {
        var start = _next++;
        SkipDigits();
        if (BeginsName(Peek()))
            throw Mistake("trailing junk after parameter", start);
        return _text[(start + 1).._next];
    }

    private string ReadNumber()
    {
        var start = _next;
        SkipDigits();
        if (Peek() == '.' && Peek(1) != '.')
        {
            _next++;
            SkipDigits();
        }
        var exponent = Peek(1) is '+' or '-' ? 2 : 1;
        if (Peek() is 'e' or 'E' && char.IsAsciiDigit(Peek(exponent)))
        {
            _next += exponent;
            SkipDigits();
        }
        if (BeginsName(Peek()))
            throw Mistake("trailing junk after numeric literal", start);
        return _text[start.._next];
    }

    private void SkipDigits()
    {
        while (char.IsAsciiDigit(Peek()))
            _next++;
    }

    private (TokenKind Kind, string Value) ReadOperator()
    {
        var start = _next;
        while (OperatorCharacters.Contains(Peek()) && !At("--") && !At("/*"))
        {
            if (++_next - start > OperatorLengthMax)
                throw Mistake("operator too long", start);
        }

        // So that "a<-1" is a comparison with a negative number.
        if (!_text.AsSpan(start, _next - start).ContainsAny(s_unusualOperatorCharacters))
        {
            while (_next - start > 1 && _text[_next - 1] is '+' or '-')
                _next--;
        }
        return _text[start.._next] switch
        {
            "!=" => (TokenKind.Operator, "<>"),
            "=>" => (TokenKind.Punctuation, "=>"),
            var name => (TokenKind.Operator, name),
        };
    }
}
