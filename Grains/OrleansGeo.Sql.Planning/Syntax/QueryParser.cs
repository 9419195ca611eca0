using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses what all kinds of query share: WITH, set operations, ORDER BY and limits.</summary>
internal static class QueryParser
{
    public static QuerySyntax Parse(TokenCursor tokens, bool allowsWrite = false)
    {
        var entered = tokens.Nesting.Enter(tokens.Offset);
        var with = tokens.At("with") ? ParseWith(tokens) : null;
        var query = (allowsWrite ? WriteParser.TryParse(tokens) : null) ?? ParseUnions(tokens);
        if (with is not null)
        {
            RefuseSecond("WITH", isPresent: query.With is not null, with.Offset);
            query = query with { With = with };
        }
        query = query is WriteSyntax ? query : ParseEnding(tokens, query);
        tokens.Nesting.Leave(entered);
        return query;
    }

    public static QuerySyntax ParseInParentheses(TokenCursor tokens)
    {
        tokens.Expect("(");
        var query = Parse(tokens);
        tokens.Expect(")");
        return query;
    }

    /// <summary>Parses ORDER BY, if it comes next.</summary>
    public static ImmutableArray<OrderSyntax> ParseOrderBy(TokenCursor tokens)
    {
        if (!tokens.Accept("order"))
            return [];
        tokens.Expect("by");
        return tokens.TakeList(ParseOrder);
    }

    private static void RefuseSecond(string clause, bool isPresent, int offset)
    {
        if (isPresent)
            throw new SqlException(SqlStates.SyntaxError, $"multiple {clause} clauses not allowed", offset);
    }

    private static WithSyntax ParseWith(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        var isRecursive = Keywords.IsName(tokens.Peek(1)) && tokens.Accept("recursive");
        return new(isRecursive, tokens.TakeList(ParseCommonTable), offset);
    }

    private static CommonTableSyntax ParseCommonTable(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        var columns = tokens.At("(") ? tokens.TakeListInParentheses(static t => t.TakeName()) : [];
        tokens.Expect("as");
        bool? isMaterialized = tokens.Accept("materialized") ? true : tokens.Accept("not", "materialized") ? false : null;
        tokens.Expect("(");
        var query = Parse(tokens, allowsWrite: true);
        tokens.Expect(")");
        return new(name, columns, isMaterialized, query) { Search = SearchSyntax.TryParse(tokens), Cycle = CycleSyntax.TryParse(tokens) };
    }

    private static QuerySyntax ParseUnions(TokenCursor tokens)
    {
        var left = ParseIntersections(tokens, isFirst: true);
        while (tokens.Current.Word is "union" or "except")
        {
            var keyword = tokens.Take();
            var isAll = ParseQuantifier(tokens);
            var isUnion = keyword.Is("union");
            tokens.Nesting.Wrap(keyword.Offset);
            var operands = new List<QuerySyntax> { left, ParseIntersections(tokens, isFirst: false) };
            while (isUnion && tokens.At("union") && tokens.Peek(1).Is("all") == isAll)
            {
                tokens.Take();
                ParseQuantifier(tokens);
                operands.Add(ParseIntersections(tokens, isFirst: false));
            }
            left = new SetOperationSyntax(isUnion ? SetForm.Union : SetForm.Except, isAll, [.. operands], keyword.Offset);
        }
        return left;
    }

    private static QuerySyntax ParseIntersections(TokenCursor tokens, bool isFirst)
    {
        int? entered = isFirst ? null : tokens.Nesting.Enter(tokens.Offset);
        var left = ParseOperand(tokens);
        while (tokens.At("intersect"))
        {
            var offset = tokens.Take().Offset;
            var isAll = ParseQuantifier(tokens);
            left = new SetOperationSyntax(SetForm.Intersect, isAll, [left, ParseOperand(tokens)], offset);
            tokens.Nesting.Wrap(offset);
        }
        if (entered is { } level)
            tokens.Nesting.Leave(level);
        return left;
    }

    private static bool ParseQuantifier(TokenCursor tokens) => !tokens.Accept("distinct") && tokens.Accept("all");

    private static QuerySyntax ParseOperand(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        if (tokens.At("("))
            return ParseInParentheses(tokens);
        if (tokens.Accept("values"))
            return new ValuesSyntax(tokens.TakeList(static t => t.TakeListInParentheses(ExpressionParser.Parse)), offset);
        if (tokens.Accept("table"))
            return new SelectSyntax([new(new StarSyntax([], offset), null)], offset) { From = FromParser.ParseTableName(tokens) };
        return SelectParser.Parse(tokens);
    }

    private static QuerySyntax ParseEnding(TokenCursor tokens, QuerySyntax query)
    {
        if (ParseOrderBy(tokens) is [var first, ..] orderBy)
        {
            RefuseSecond("ORDER BY", isPresent: !query.OrderBy.IsEmpty, first.Expression.Offset);
            query = query with { OrderBy = orderBy };
        }
        var locks = ParseLocks(tokens);
        ExpressionSyntax? limit = null, skip = null;
        while (true)
        {
            if (limit is null && tokens.At("limit"))
                limit = ParseLimit(tokens);
            else if (limit is null && tokens.At("fetch"))
                limit = ParseFetch(tokens);
            else if (skip is null && tokens.Accept("offset"))
            {
                skip = ExpressionParser.Parse(tokens);
                _ = tokens.Accept("rows") || tokens.Accept("row");
            }
            else
                break;
        }
        query = query with { Locks = query.Locks.AddRange(locks.IsEmpty ? ParseLocks(tokens) : locks) };
        if (skip is not null)
        {
            RefuseSecond("OFFSET", isPresent: query.Skip is not null, skip.Offset);
            query = query with { Skip = skip };
        }
        if (limit is not null)
        {
            RefuseSecond("LIMIT", isPresent: query.Limit is not null, limit.Offset);
            query = query with { Limit = limit };
        }
        if (query.Limit is WithTiesSyntax ties && query.Locks.Any(static one => one.Locking == RowLocking.SkipLocked))
            throw new SqlException(SqlStates.SyntaxError, "SKIP LOCKED and WITH TIES options cannot be used together", ties.Offset);
        return query;
    }

    private static OrderSyntax ParseOrder(TokenCursor tokens)
    {
        var expression = ExpressionParser.Parse(tokens);
        var isDescending = tokens.Accept("desc") || tokens.Accept("using", ">");
        if (!isDescending && !tokens.Accept("asc") && !tokens.Accept("using", "<"))
            tokens.Refuse("ORDER BY with USING", "using");
        var nullsFirst = tokens.Accept("nulls", "first") || (!tokens.Accept("nulls", "last") && isDescending);
        return new(expression, isDescending, nullsFirst);
    }

    private static ExpressionSyntax ParseLimit(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        var limit = tokens.At("all") ? new LiteralSyntax(LiteralKind.Null, "", tokens.Take().Offset) : ExpressionParser.Parse(tokens);
        if (tokens.At(","))
            throw new SqlException(SqlStates.SyntaxError, "LIMIT #,# is not allowed; use OFFSET", offset);
        return limit;
    }

    private static ExpressionSyntax ParseFetch(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        if (!tokens.Accept("first"))
            tokens.Expect("next");
        var count = tokens.Current.Word is "row" or "rows"
            ? new LiteralSyntax(LiteralKind.Number, "1", offset)
            : ExpressionParser.ParseSigned(tokens);
        if (!tokens.Accept("row"))
            tokens.Expect("rows");
        if (tokens.Accept("with", "ties"))
            return new WithTiesSyntax(count, offset);
        tokens.Expect("only");
        return count;
    }

    private static ImmutableArray<LockSyntax> ParseLocks(TokenCursor tokens)
    {
        if (!tokens.At("for") || tokens.Accept("for", "read", "only"))
            return [];
        var locks = ImmutableArray.CreateBuilder<LockSyntax>();
        while (tokens.At("for"))
        {
            var offset = tokens.Take().Offset;
            var strength = ParseStrength(tokens);
            var tables = tokens.Accept("of") ? tokens.TakeList(static t => t.TakeName()) : [];
            var locking = tokens.Accept("nowait") ? RowLocking.NoWait
                : tokens.Accept("skip", "locked") ? RowLocking.SkipLocked : RowLocking.Wait;
            locks.Add(new(strength, tables, locking, offset));
            tokens.Locks?.Add(locks[^1]);
        }

        return locks.DrainToImmutable();
    }

    private static LockStrength ParseStrength(TokenCursor tokens)
    {
        if (tokens.Accept("update"))
            return LockStrength.Update;
        if (tokens.Accept("no", "key", "update"))
            return LockStrength.NoKeyUpdate;
        if (tokens.Accept("share"))
            return LockStrength.Share;
        if (tokens.Accept("key", "share"))
            return LockStrength.KeyShare;
        throw tokens.Unexpected();
    }
}
