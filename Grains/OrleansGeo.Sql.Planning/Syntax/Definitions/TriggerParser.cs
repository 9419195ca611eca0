using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the statements about triggers.</summary>
internal static class TriggerParser
{
    /// <summary>Parses a statement after its first word. Returns null, and takes nothing, if it is about another object.</summary>
    public static TriggerStatement? TryParse(TokenCursor tokens, Token verb) => verb.Text switch
    {
        "create" when tokens.Accept("trigger") => ParseCreate(tokens, replaces: false),
        "create" when tokens.Accept("or", "replace", "trigger") => ParseCreate(tokens, replaces: true),
        "alter" when tokens.Accept("trigger") => ParseRename(tokens),
        "drop" when tokens.Accept("trigger") => ParseDrop(tokens),
        _ => null,
    };

    private static CreateTriggerStatement ParseCreate(TokenCursor tokens, bool replaces)
    {
        var name = tokens.TakeName();
        var isInstead = tokens.Accept("instead", "of");
        var isBefore = isInstead || tokens.Accept("before");
        if (!isBefore)
            tokens.Expect("after");
        var (events, columns) = ParseEvents(tokens);
        var table = ParseTable(tokens);
        var transitions = tokens.Accept("referencing") ? ParseTransitions(tokens) : [];
        var isForRows = ParseIsForRows(tokens);
        var condition = tokens.Accept("when", "(") ? ParseCondition(tokens) : null;
        tokens.Expect("execute");
        tokens.Expect(tokens.At("procedure") ? "procedure" : "function");
        var function = DefinitionParser.ParseName(tokens);
        if (function.Name.Text is "suppress_redundant_updates_trigger" or "tsvector_update_trigger" or "tsvector_update_trigger_column")
            throw SqlException.Unsupported($"the function {function.Name.Text}", function.Offset);
        var arguments = tokens.Accept("(", ")") ? [] : tokens.TakeListInParentheses(ParseArgument);
        return new(name, table, replaces, isBefore, events, columns, isForRows, condition, function, arguments)
        {
            IsInstead = isInstead,
            Transitions = transitions,
        };
    }

    private static ImmutableArray<(bool IsNew, Identifier Name)> ParseTransitions(TokenCursor tokens)
    {
        var transitions = ImmutableArray.CreateBuilder<(bool, Identifier)>();
        do
        {
            var isNew = tokens.At("new");
            tokens.Expect(isNew ? "new" : "old");
            tokens.Refuse("another name for the row OLD or NEW", "row");
            tokens.Expect("table");
            tokens.Accept("as");
            transitions.Add((isNew, tokens.TakeName()));
        }
        while (tokens.Current.Word is "old" or "new");
        return transitions.DrainToImmutable();
    }

    private static (ImmutableArray<TriggerEvent> Events, ImmutableArray<Identifier> Columns) ParseEvents(TokenCursor tokens)
    {
        var (events, columns) = (new SortedSet<TriggerEvent>(), ImmutableArray<Identifier>.Empty);
        do
        {
            var kind = tokens.Current.Word switch
            {
                "insert" => TriggerEvent.Insert,
                "update" => TriggerEvent.Update,
                "delete" => TriggerEvent.Delete,
                "truncate" => TriggerEvent.Truncate,
                _ => throw tokens.Unexpected(),
            };
            if (!events.Add(kind))
                throw new SqlException(SqlStates.SyntaxError, "the trigger names an event twice", tokens.Offset);
            if (tokens.Take().Is("update") && tokens.Accept("of"))
                columns = tokens.TakeList(static t => t.TakeName());
        }
        while (tokens.Accept("or"));
        return ([.. events], columns);
    }

    private static bool ParseIsForRows(TokenCursor tokens)
    {
        if (!tokens.Accept("for"))
            return false;
        tokens.Accept("each");
        var isForRows = tokens.At("row");
        tokens.Expect(isForRows ? "row" : "statement");
        return isForRows;
    }

    private static WrittenExpression ParseCondition(TokenCursor tokens)
    {
        var condition = ColumnParser.ParseWritten(tokens, ExpressionParser.Parse);
        tokens.Expect(")");
        return condition;
    }

    private static string ParseArgument(TokenCursor tokens)
    {
        if (tokens.Current.Kind != TokenKind.Number)
            return tokens.Current.Kind == TokenKind.String ? tokens.Take().Text : tokens.TakeLabel().Text;
        var text = tokens.Take().Text;
        return int.TryParse(text, provider: null, out var number) ? $"{number}" : text;
    }

    private static TableSyntax ParseTable(TokenCursor tokens)
    {
        tokens.Expect("on");
        return DefinitionParser.ParseName(tokens);
    }

    private static RenameTriggerStatement ParseRename(TokenCursor tokens)
    {
        var (name, table) = (tokens.TakeName(), ParseTable(tokens));
        if (tokens.Current.Word is "no" or "depends")
            throw SqlException.Unsupported("a trigger that depends on an extension", tokens.Offset);
        tokens.Expect("rename", "to");
        return new(name, table, tokens.TakeName());
    }

    private static DropTriggerStatement ParseDrop(TokenCursor tokens)
    {
        var (ifExists, name, table) = (tokens.Accept("if", "exists"), tokens.TakeName(), ParseTable(tokens));
        DefinitionParser.ParseCascade(tokens);
        return new(name, table, ifExists);
    }
}
