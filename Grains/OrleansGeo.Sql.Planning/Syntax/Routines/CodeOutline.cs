using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The kinds of work that code may do.</summary>
[Flags]
internal enum CodeEffects : byte
{
    None = 0,
    ReadsRows = 1,

    /// <summary>It changes or locks rows, or changes sequences.</summary>
    Writes = 2,
    ChangesSchema = 4,
    CreatesTemporaryTables = 8,
    UsesAdvisoryLocks = 16,

    /// <summary>It calls currval or lastval.</summary>
    ReadsCurrentValues = 32,

    /// <summary>It calls setval, which no rollback undoes.</summary>
    SetsSequences = 64,

    /// <summary>It calls set_config.</summary>
    ChangesSettings = 128,
}

/// <summary>The name of a function or procedure.</summary>
/// <param name="Schema">Null for the search path.</param>
/// <param name="Name">The name in the schema.</param>
internal readonly record struct RoutineName(string? Schema, string Name)
{
    public override string ToString() => Schema is null ? Name : $"{Schema}.{Name}";
}

/// <summary>
/// The work that the words of some code suggest. It predicts where a call should run and what it needs, before any statement in it is
/// bound. It may name too much. If the code needs more from its session, the calling statement restarts with that.
/// </summary>
/// <param name="Effects">The work of the code itself, without that of its calls.</param>
/// <param name="Tables">The names that may be those of tables, the written ones first.</param>
/// <param name="Calls">The names that may be those of routines.</param>
internal sealed record CodeOutline(CodeEffects Effects, ImmutableArray<TableSyntax> Tables, ImmutableArray<RoutineName> Calls)
{
    private const CodeEffects Writing = CodeEffects.ReadsRows | CodeEffects.Writes;

    /// <summary>Reads any text, up to its first mistake.</summary>
    public static CodeOutline Of(string code)
    {
        var tokens = TokensOf(code);
        if (tokens.Exists(static token => token.Is("execute")))
            tokens.AddRange([.. tokens.Where(static one => one.Kind == TokenKind.String).SelectMany(static one => TokensOf(one.Text))]);

        var (effects, calls) = (CodeEffects.None, new List<RoutineName>());
        var (tables, lists) = (new List<(TableSyntax Name, bool IsWritten)>(), new Stack<bool>([false]));
        for (var i = 0; i < tokens.Count; i++)
        {
            var (token, before, next) = (tokens[i], tokens.ElementAtOrDefault(i - 1), tokens.ElementAtOrDefault(i + 1));
            effects |= EffectsOf(token, next);
            if (IsName(token) && next.Is("("))
                calls.Add(new(before.Is(".") && i > 1 ? tokens[i - 2].Text : null, token.Text));
            var isWritten = token.Is("update") || before.Word is "insert" or "merge" or "upsert" or "delete";
            var isListed = FollowLists(lists, token) && token.Is(",");
            if ((isWritten || isListed || token.Word is "from" or "join" or "using") && IsName(next))
                tables.Add((TableAt(tokens, i + 1), isWritten));
        }

        var names = tables.OrderByDescending(static one => one.IsWritten).Select(static one => one.Name);
        return new(effects, [.. names.Distinct()], [.. calls.Distinct()]);
    }

    // Leaves out each FROM that is a part of an expression.
    private static List<Token> TokensOf(string text)
    {
        var (tokens, callers, before) = (new List<Token>(), new Stack<string?>(), default(Token));
        foreach (var token in Lexer.SplitBeginning(text, SyntaxLimits.TokensMax).Tokens)
        {
            if (token.Is("("))
                callers.Push(before.Word);
            else if (token.Is(")"))
                callers.TryPop(out _);
            var isInCall = callers.TryPeek(out var caller) && caller is "extract" or "substring" or "trim" or "overlay";
            if (!token.Is("from") || !(isInCall || before.Is("distinct")))
                tokens.Add(token);
            before = token;
        }

        return tokens;
    }

    // The stack tells for each level of parentheses whether it is within a list of tables. Returns that for the innermost.
    private static bool FollowLists(Stack<bool> lists, Token token)
    {
        if (token.Is("("))
            lists.Push(false);
        else if (token.Is(")") && lists.Count > 1)
            lists.Pop();
        else if (token.Is(";") || token.Word is "from" or "select" or "where" or "by" or "returning" or "into" or "set" or "loop" or "then")
        {
            lists.Pop();
            lists.Push(token.Is("from"));
        }

        return lists.Peek();
    }

    private static bool IsName(Token token) => token.Kind is TokenKind.Word or TokenKind.QuotedName;

    private static TableSyntax TableAt(List<Token> tokens, int first)
    {
        Identifier NameAt(int position) => new(tokens[position].Text, IsQuoted: true, Offset: 0);
        var hasSchema = tokens.ElementAtOrDefault(first + 1).Is(".") && IsName(tokens.ElementAtOrDefault(first + 2));
        return hasSchema ? new(NameAt(first), NameAt(first + 2), 0) : new(Schema: null, NameAt(first), 0);
    }

    private static CodeEffects EffectsOf(Token token, Token next) => token.Word switch
    {
        "from" or "table" => CodeEffects.ReadsRows,
        "insert" or "update" or "delete" or "merge" or "upsert" or "share" or "constraints" or "nextval" => Writing,
        "setval" => Writing | CodeEffects.SetsSequences,
        "create" or "alter" or "drop" or "truncate" or "lock" or "execute" => Writing | CodeEffects.ChangesSchema,
        "comment" when next.Is("on") => Writing | CodeEffects.ChangesSchema,
        GatewayFunction.SetConfig => CodeEffects.ChangesSettings,
        "temp" or "temporary" or TemporaryNames.Alias => CodeEffects.CreatesTemporaryTables,
        "currval" or "lastval" => CodeEffects.ReadsRows | CodeEffects.ReadsCurrentValues,
        var word => AdvisoryFunction.UseOf(word) == AdvisoryUse.None ? CodeEffects.None : CodeEffects.UsesAdvisoryLocks,
    };
}
