namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses DO and its code: blocks, IF, PERFORM, NULL and statements of SQL. The rest of PL/pgSQL is refused with 0A000.</summary>
/// <param name="tokens">The tokens of the code.</param>
internal sealed class DoParser(TokenCursor tokens)
{
    /// <summary>Parses the statement after its first word.</summary>
    public static DoStatement Parse(TokenCursor outer)
    {
        var hasLanguage = AcceptLanguage(outer);
        var code = outer.Current.Kind == TokenKind.String ? outer.Take() : throw outer.Unexpected();
        _ = hasLanguage || AcceptLanguage(outer);
        try
        {
            return new DoParser(new(code.Text)).ParseCode();
        }
        catch (SqlException failure)
        {
            // The place is exact unless the code has escapes.
            var quoteLength = (code.End - code.Offset - code.Text.Length) / 2;
            throw new SqlException(failure.State, failure.Message, code.Offset + quoteLength + (failure.Offset ?? 0));
        }
    }

    private static bool AcceptLanguage(TokenCursor outer)
    {
        if (!outer.Accept("language"))
            return false;

        var name = outer.Take();
        return name.Text == "plpgsql" ? true : throw SqlException.Unsupported("DO with another language than plpgsql", name.Offset);
    }

    // As in PostgreSQL, a mistake of syntax counts at once. SQL that is not supported counts only when it is reached, so an idempotent
    // script passes the migrations that were applied in another way.
    private static SqlStatement? Check(string text, int offset)
    {
        try
        {
            return SqlParser.Parse(text).Single();
        }
        catch (SqlException failure) when (failure.State == SqlStates.FeatureNotSupported)
        {
            return null;
        }
        catch (SqlException failure)
        {
            throw new SqlException(failure.State, failure.Message, offset + (failure.Offset ?? 0));
        }
    }

    private DoStatement ParseCode()
    {
        var steps = ParseBlock();
        tokens.Accept(";");
        return tokens.Current.Kind != TokenKind.End ? throw tokens.Unexpected()
            : new(steps)
            {
                ReadsCurrentValues = tokens.HasCallFrom(0, "currval") || tokens.HasCallFrom(0, "lastval"),
                AdvisoryUse = tokens.AdvisoryUseFrom(0),
            };
    }

    private ImmutableArray<DoStep> ParseBlock()
    {
        tokens.Refuse("a label in DO", "<<");
        tokens.Refuse("DECLARE in DO", "declare");
        tokens.Expect("begin");
        var steps = ParseSteps();
        tokens.Refuse("EXCEPTION in DO", "exception");
        tokens.Expect("end");
        return steps;
    }

    private ImmutableArray<DoStep> ParseSteps()
    {
        var (steps, entered) = (ImmutableArray.CreateBuilder<DoStep>(), tokens.Nesting.Enter(tokens.Offset));
        while (tokens.Current.Word is not ("end" or "else" or "elsif" or "elseif" or "exception"))
        {
            steps.AddRange(ParseStep());
            tokens.Expect(";");
        }

        tokens.Nesting.Leave(entered);
        return steps.DrainToImmutable();
    }

    private ImmutableArray<DoStep> ParseStep() => tokens.Current.Word switch
    {
        _ when tokens.At("begin") || tokens.At("declare") || tokens.At("<<") => ParseBlock(),
        _ when tokens.Accept("null") => [],
        _ when tokens.Accept("if") => [ParseIf()],
        _ when tokens.Accept("perform") => [new DoStep.Execute(ParseQuery("SELECT ", ";", ""), DiscardsRows: true)],
        "assert" or "call" or "case" or "close" or "commit" or "continue" or "copy" or "do" or "execute" or "exit" or "fetch" or "for"
            or "foreach" or "get" or "loop" or "move" or "open" or "raise" or "return" or "rollback" or "while" =>
            throw Unsupported(tokens.Current),
        _ => [ParseSql()],
    };

    private static SqlException Unsupported(Token first) =>
        SqlException.Unsupported($"{first.Text.ToUpperInvariant()} in DO", first.Offset);

    private DoStep.Choose ParseIf()
    {
        var branches = ImmutableArray.CreateBuilder<DoBranch>();
        do
        {
            // A condition is the rest of a SELECT, so it can have FROM.
            var test = ParseQuery("SELECT 1 WHERE (SELECT ", "then", ")");
            tokens.Expect("then");
            branches.Add(new(test, ParseSteps()));
        }
        while (tokens.Accept("elsif") || tokens.Accept("elseif"));

        if (tokens.Accept("else"))
            branches.Add(new(Test: null, ParseSteps()));

        tokens.Expect("end", "if");
        return new(branches.DrainToImmutable());
    }

    private string ParseQuery(string before, string end, string after)
    {
        var start = tokens.Offset;
        var text = $"{before}{TakeUntil(end)}{after}";
        return Check(text, start - before.Length) is CreateTableAsStatement ? throw NoVariable(start) : text;
    }

    private DoStep.Execute ParseSql()
    {
        var first = tokens.Current;
        var text = TakeUntil(";");
        return Check(text, first.Offset) switch
        {
            SessionStatement or TransactionStatement => throw Unsupported(first),
            CreateTableAsStatement when !first.Is("create") => throw NoVariable(first.Offset),
            _ => new(text, DiscardsRows: false),
        };
    }

    // In PL/pgSQL, SELECT … INTO names a variable, and creates no table.
    private static SqlException NoVariable(int offset) => new(SqlStates.SyntaxError, "the target of INTO is not a known variable", offset);

    // Takes at least one token, up to one outside of parentheses.
    private string TakeUntil(string end)
    {
        var (start, depth, previous) = (tokens.Offset, 0, default(Token));

        // PostgreSQL looks for variables only in queries and writes, and takes no set operation for a condition.
        var (hasVariables, isCondition) = (!DefinitionParser.Begins(tokens.Current), end == "then");
        while (depth > 0 || !tokens.At(end) || tokens.Offset == start)
        {
            depth += tokens.At("(") ? 1 : tokens.At(")") ? -1 : 0;
            if (depth < 0 || tokens.At(";") || (isCondition && depth == 0 && tokens.Current.Word is "union" or "intersect" or "except"))
                throw tokens.Unexpected();

            if (hasVariables && tokens.Current is { Kind: TokenKind.Word or TokenKind.QuotedName, Text: "found" } && !previous.Is("."))
                throw SqlException.Unsupported("the variable FOUND, and so that name without its table,", tokens.Offset);

            previous = tokens.Take();
        }

        return $"{tokens.TextFrom(start)}";
    }
}
