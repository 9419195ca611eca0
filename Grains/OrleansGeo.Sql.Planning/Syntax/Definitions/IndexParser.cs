namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses CREATE, ALTER and DROP INDEX, and CockroachDB's INDEX within CREATE TABLE.</summary>
internal static class IndexParser
{
    public static CreateIndexStatement ParseCreate(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var form = ParseForm(tokens);
        var isConcurrent = tokens.Accept("concurrently");
        var ifNotExists = tokens.Accept("if", "not", "exists");
        Identifier? name = ifNotExists || !tokens.At("on") ? tokens.TakeName() : null;
        tokens.Expect("on");
        var table = DefinitionParser.ParseTableName(tokens);
        if (tokens.Accept("using", "hash"))
            return new(table, ifNotExists, AsHash(ParseBody(tokens, name, form, offset))) { IsConcurrent = isConcurrent, IsHash = true };
        if (tokens.Accept("using") && tokens.TakeName() is { Text: not "btree" } method)
        {
            throw method.Text is "gin" or "gist" or "spgist" or "brin"
                ? Alternatives.Refusal($"the index method {method.Text}", method.Offset)
                : new SqlException(SqlStates.UndefinedObject, $"access method \"{method.Text}\" does not exist", method.Offset);
        }
        return new(table, ifNotExists, ParseBody(tokens, name, form, offset)) { IsConcurrent = isConcurrent };
    }

    public static RenameIndexStatement ParseAlter(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        var index = ParseIndexName(tokens);
        if (tokens.Current.Word is "set" or "reset" or "attach" or "alter" or "depends" or "no")
            throw SqlException.Unsupported($"ALTER INDEX … {tokens.Current.Text.ToUpperInvariant()}", tokens.Offset);
        tokens.Expect("rename", "to");
        return new(index, ifExists, tokens.TakeName());
    }

    public static DropIndexStatement ParseDrop(TokenCursor tokens)
    {
        var isConcurrent = tokens.Accept("concurrently");
        var ifExists = tokens.Accept("if", "exists");
        var indexes = tokens.TakeList(ParseIndexName);
        return new(indexes, ifExists, DefinitionParser.ParseCascade(tokens)) { IsConcurrent = isConcurrent };
    }

    /// <summary>Tells an index from a column with the name "index": the modifiers of its type would begin with a number.</summary>
    public static bool AtInlineIndex(TokenCursor tokens) => tokens.At("unique", "index") || tokens.At("index", "(")
        || (tokens.At("index") && tokens.Peek(2).Is("(") && tokens.Peek(3).Kind != TokenKind.Number);

    public static IndexSyntax ParseInline(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var form = ParseForm(tokens);
        return ParseBody(tokens, tokens.At("(") ? null : tokens.TakeName(), form, offset);
    }

    public static ImmutableArray<Identifier> ParseIncluded(TokenCursor tokens) =>
        tokens.Accept("include") || tokens.Accept("storing") ? DefinitionParser.ParseNames(tokens) : [];

    private static IndexSyntax AsHash(IndexSyntax index)
    {
        if (index is not { Form: IndexForm.Index, Columns: [{ IsDescending: false, HasNullsFirst: false }], Included.IsEmpty: true })
            throw SqlException.Unsupported("a hash index that is unique, or has an order or several columns,", index.Offset);
        return index;
    }

    private static IndexForm ParseForm(TokenCursor tokens)
    {
        var form = tokens.Accept("unique") ? IndexForm.UniqueIndex : IndexForm.Index;
        tokens.Expect("index");
        return form;
    }

    private static IndexName ParseIndexName(TokenCursor tokens)
    {
        var first = DefinitionParser.ParseName(tokens);
        return tokens.Accept("@") ? new(first.Schema, first.Name, tokens.TakeName()) : new(first.Schema, null, first.Name);
    }

    private static IndexSyntax ParseBody(TokenCursor tokens, Identifier? name, IndexForm form, int offset)
    {
        var index = new IndexSyntax(name, form, tokens.TakeListInParentheses(ParseColumn), offset) { Included = ParseIncluded(tokens) };
        index = index with { NullsNotDistinct = ConstraintParser.ParseNullsNotDistinct(tokens) };
        StorageParameterParser.SkipOfIndex(tokens);
        ConstraintParser.SkipTablespace(tokens);
        return tokens.Accept("where") ? index with { Predicate = ColumnParser.ParseWritten(tokens, ExpressionParser.Parse) } : index;
    }

    // An index has the order of "C", so an operator class for patterns changes nothing.
    private static IndexColumnSyntax ParseColumn(TokenCursor tokens)
    {
        var isExpression = tokens.At("(") || tokens.Peek(1).Is("(") || tokens.Peek(1).Is(".");
        var column = isExpression ? ParseExpression(tokens) : new(tokens.TakeName());
        column = column with { Collation = CollationParser.TryParseClause(tokens) };
        if (Keywords.IsName(tokens.Current) && !tokens.At("nulls")
            && tokens.TakeName() is { Text: not ("text_pattern_ops" or "varchar_pattern_ops" or "bpchar_pattern_ops") } other)
            column = column with { OperatorClass = other };
        if (column.OperatorClass is not null && (tokens.At("(") || tokens.At(".")))
            throw SqlException.Unsupported("an operator class with a schema or with options", tokens.Offset);
        var isDescending = !tokens.Accept("asc") && tokens.Accept("desc");
        var hasNullsFirst = tokens.Accept("nulls", "first") || (!tokens.Accept("nulls", "last") && isDescending);
        return column with { IsDescending = isDescending, HasNullsFirst = hasNullsFirst };
    }

    private static IndexColumnSyntax ParseExpression(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var written = ColumnParser.ParseWritten(tokens, ExpressionParser.ParseSigned);
        return written.Syntax is ColumnSyntax { Qualifier.IsEmpty: true } column ? new(column.Name)
            : new(new("", IsQuoted: true, offset)) { Expression = written };
    }
}
