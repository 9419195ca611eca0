namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The position of the parser in the tokens of a text. It only moves forward.</summary>
internal sealed class TokenCursor
{
    private const int QuotedLengthMax = 60;

    private readonly string _text;
    private readonly List<Token> _tokens;
    private readonly bool[] _opensQuery;
    private int _next;
    private int _checked;

    /// <summary>Begins at the first of the given tokens, which end with <see cref="TokenKind.End"/>, or else of the whole text.</summary>
    public TokenCursor(string text, List<Token>? tokens = null)
    {
        _text = text;
        _tokens = tokens ?? Lexer.Split(text);
        _opensQuery = FindQueries(_tokens);
    }

    public Nesting Nesting { get; } = new();

    /// <summary>The tables after INTO that no statement has taken yet, each with the offset of its SELECT.</summary>
    public List<(int Select, TableSyntax Table)> Targets { get; } = [];

    /// <summary>Collects the locking clauses, also those of subqueries; null if no statement needs them.</summary>
    public List<LockSyntax>? Locks { get; set; }

    /// <summary>The calls so far whose names are not built in.</summary>
    public List<CallSyntax> RoutineCalls { get; } = [];

    /// <summary>The calls so far of nextval, setval, currval and lastval.</summary>
    public List<CallSyntax> SequenceCalls { get; } = [];

    public Token Current => _tokens[_next];

    public int Offset => Current.Offset;

    /// <summary>The index after the last character of the token that was taken last.</summary>
    public int TakenEnd => _tokens[_next - 1].End;

    /// <summary>Tells whether the current token is a parenthesis around a query, and not around an expression or a join.</summary>
    public bool AtQueryInParentheses => _opensQuery[_next];

    public Token Peek(int ahead) => _tokens[Math.Min(_next + ahead, _tokens.Count - 1)];

    public Token Take()
    {
        if (_next - _checked >= SyntaxLimits.TokensPerCheck)
        {
            Interrupts.Check(_next - _checked);
            _checked = _next;
        }
        if (Current.Kind == TokenKind.End)
            throw Unexpected();
        return _tokens[_next++];
    }

    /// <summary>Takes a token of the kind, or fails with a syntax error.</summary>
    public Token Take(TokenKind kind)
    {
        if (Current.Kind != kind)
            throw Unexpected();
        return Take();
    }

    /// <summary>Takes one of the words and returns it, or fails with a syntax error.</summary>
    public string TakeOneOf(params ReadOnlySpan<string> words)
    {
        if (!words.Contains(Current.Word))
            throw Unexpected();
        return Take().Text;
    }

    /// <summary>Returns the text from the offset to the end of the token that was taken last.</summary>
    public ReadOnlyMemory<char> TextFrom(int offset) => _text.AsMemory(offset, TakenEnd - offset);

    /// <summary>Returns the tokens of a <see cref="DumpNote"/> right before the current token; null if there is none.</summary>
    public TokenCursor? FindNote()
    {
        var start = TakenEnd;
        return DumpNote.TryRead(_text.AsSpan(start..Offset)) is not { } note ? null
            : new(_text, Lexer.Split(note).ConvertAll(token => token with { Offset = start + token.Offset, End = start + token.End }));
    }

    /// <summary>Returns the names of the <see cref="RoutineCalls"/> from an offset on.</summary>
    public ImmutableArray<RoutineName> RoutineCallsFrom(int offset) =>
        [.. RoutineCalls.Skip(RoutineCalls.FindLastIndex(call => call.Offset < offset) + 1).Select(call => call.RoutineName).Distinct()];

    /// <summary>Does the same for the <see cref="SequenceCalls"/>.</summary>
    public ImmutableArray<string> SequenceCallsFrom(int offset) =>
        [.. SequenceCalls.Skip(SequenceCalls.FindLastIndex(call => call.Offset < offset) + 1).Select(call => call.Name).Distinct()];

    /// <summary>Returns a notice for each truncated name from the offset to the token that was taken last.</summary>
    public ImmutableArray<string> TruncationsFrom(int offset)
    {
        var notices = default(List<string>);
        for (var i = _next - 1; i >= 0 && _tokens[i].Offset >= offset; i--)
        {
            if (_tokens[i].Untruncated is { } name)
                (notices ??= []).Add($"identifier \"{name}\" will be truncated to \"{_tokens[i].Text}\"");
        }
        notices?.Reverse();
        return notices is null ? [] : [.. notices];
    }

    public bool At(params ReadOnlySpan<string> sequence)
    {
        for (var i = 0; i < sequence.Length; i++)
        {
            if (!Peek(i).Is(sequence[i]))
                return false;
        }
        return true;
    }

    /// <summary>Takes all tokens of the sequence, or none.</summary>
    public bool Accept(params ReadOnlySpan<string> sequence)
    {
        if (!At(sequence))
            return false;
        _next += sequence.Length;
        return true;
    }

    public void Expect(params ReadOnlySpan<string> sequence)
    {
        foreach (var text in sequence)
        {
            if (!Accept(text))
                throw Unexpected();
        }
    }

    public void ExpectEnd()
    {
        if (Current.Kind != TokenKind.End)
            throw Unexpected();
    }

    /// <summary>Fails with 0A000 if the sequence comes next.</summary>
    public void Refuse(string feature, params ReadOnlySpan<string> sequence)
    {
        if (At(sequence))
            throw SqlException.Unsupported(feature, Offset);
    }

    /// <summary>Does the same for a feature that has one of the <see cref="Alternatives"/>.</summary>
    public void RefuseWithAlternative(string feature, params ReadOnlySpan<string> sequence)
    {
        if (At(sequence))
            throw Alternatives.Refusal(feature, Offset);
    }

    public Identifier TakeName()
    {
        if (!Keywords.IsName(Current))
            throw Unexpected();
        return TakeLabel();
    }

    /// <summary>Takes a name at a place where reserved words are names too: after AS in a select list, or after a dot.</summary>
    public Identifier TakeLabel()
    {
        if (Current.Kind is not (TokenKind.Word or TokenKind.QuotedName))
            throw Unexpected();
        var token = Take();
        return new(token.Text, token.Kind == TokenKind.QuotedName, token.Offset);
    }

    /// <summary>Takes one or more items that are separated by commas.</summary>
    public ImmutableArray<T> TakeList<T>(Func<TokenCursor, T> takeItem)
    {
        var items = ImmutableArray.CreateBuilder<T>();
        do
            items.Add(takeItem(this));
        while (Accept(","));
        return items.DrainToImmutable();
    }

    public ImmutableArray<T> TakeListInParentheses<T>(Func<TokenCursor, T> takeItem)
    {
        Expect("(");
        var items = TakeList(takeItem);
        Expect(")");
        return items;
    }

    public SqlException Unexpected()
    {
        if (Current.Kind == TokenKind.End)
            return new(SqlStates.SyntaxError, "syntax error at end of input", Offset);
        var length = Math.Min(Current.End - Offset, QuotedLengthMax);
        if (char.IsHighSurrogate(_text[Offset + length - 1]))
            length++;
        return new(SqlStates.SyntaxError, $"syntax error at or near \"{_text.AsSpan(Offset, length)}\"", Offset);
    }

    // "((SELECT 1) + 1)" and "((SELECT 1) UNION SELECT 2)" differ only after the inner parenthesis. One pass decides this for all
    // parentheses, because backtracking would take exponential time.
    private static bool[] FindQueries(List<Token> tokens)
    {
        var opensQuery = new bool[tokens.Count];
        var open = new Stack<int>();
        for (var i = 0; i < tokens.Count - 1; i++)
        {
            var next = tokens[i + 1];
            if (tokens[i].Is("("))
            {
                open.Push(i);
                opensQuery[i] = next.Word is "select" or "with" or "table" || (next.Is("values") && tokens[i + 2].Is("("));
            }
            else if (tokens[i].Is(")") && open.TryPop(out var start) && opensQuery[start] && start > 0 && tokens[start - 1].Is("("))
            {
                opensQuery[start - 1] = next.Is(")")
                    || next.Word is "union" or "intersect" or "except" or "order" or "limit" or "offset" or "fetch" or "for";
            }
        }
        return opensQuery;
    }
}
