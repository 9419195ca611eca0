namespace OrleansGeo.Sql.Procedures;

/// <summary>Parses the statements of PL/pgSQL that contain others: blocks, conditions and loops.</summary>
internal sealed class BlockParser(SqlReader reader, StepParser simple)
{
    private const string OperandName = "operand of CASE";

    private readonly TokenCursor _tokens = reader.Tokens;
    private readonly VariableScopes _names = reader.Names;
    private readonly CursorStepParser _cursors = new(reader);

    public Step.Block ParseOutermost() => ParseBlock(ParseLabel());

    private string? ParseLabel()
    {
        if (!_tokens.Accept("<<"))
            return null;
        var label = _tokens.TakeLabel().Text;
        _tokens.Expect(">>");
        return label;
    }

    private void Leave(string? label)
    {
        _names.Leave();
        if (_tokens.Current.Kind is TokenKind.Word or TokenKind.QuotedName && _tokens.TakeLabel() is var end && end.Text != label)
            throw SqlReader.Mistake($"the end label \"{end.Text}\" is not the label of its block", end.Offset);
    }

    private Step.Block ParseBlock(string? label)
    {
        _names.Enter(label);
        var declarations = ImmutableArray.CreateBuilder<Declaration>();
        for (var declares = _tokens.At("declare"); declares && !_tokens.At("begin");)
        {
            if (!_tokens.Accept("declare") && ParseDeclaration() is { } declaration)
                declarations.Add(declaration);
        }

        _tokens.Expect("begin");
        var block = new Step.Block(label, declarations.DrainToImmutable(), ParseSteps())
        {
            Exceptions = _tokens.Accept("exception") ? ParseExceptions() : null,
        };
        _tokens.Expect("end");
        Leave(label);
        return block;
    }

    // Returns null for an alias.
    private Declaration? ParseDeclaration()
    {
        var name = _tokens.TakeLabel();
        var declaration = _tokens.Accept("alias", "for") ? null : _cursors.TryParseDeclaration(name) ?? ParseVariable(name);
        var place = declaration is null ? reader.TakePlace() : new(declaration.Variable);
        if (place.Field is not null || !_names.TryAdd(name.Text, place.Variable))
            throw SqlReader.Mistake($"the declaration of \"{name.Text}\" is a duplicate, or an alias of a field", name.Offset);
        _tokens.Expect(";");
        return declaration;
    }

    private Declaration ParseVariable(Identifier name)
    {
        var (isConstant, type) = (_tokens.Accept("constant"), DeclaredTypeParser.Parse(_tokens));
        _tokens.Refuse("COLLATE for a variable", "collate");
        var variable = _names.Create(name.Text) with { IsConstant = isConstant, IsNotNull = _tokens.Accept("not", "null") };
        var value = _tokens.Accept(":=") || _tokens.Accept("=") || _tokens.Accept("default") ? reader.TakeExpression() : null;
        var like = type.IsOfColumn && _names.Find([.. type.Name.Select(static part => part.Text)]) is (var other, null) ? other : null;
        if (value is null && variable.IsNotNull)
            throw new SqlException(SqlStates.NullNotAllowed, $"variable \"{name.Text}\" is NOT NULL, and needs a default", name.Offset);

        return new(variable, type, like, value);
    }

    private ExceptionClause ParseExceptions()
    {
        _names.Enter(label: null);
        var (state, message) = (_names.Declare("sqlstate", isConstant: true), _names.Declare("sqlerrm", isConstant: true));
        var handlers = ImmutableArray.CreateBuilder<Handler>();
        _tokens.Expect("when");
        do
        {
            var states = ImmutableArray.CreateBuilder<string?>();
            do
                states.AddRange(_tokens.Accept("others") ? [null] : (IEnumerable<string?>)ConditionNames.Parse(_tokens).States);
            while (_tokens.Accept("or"));
            _tokens.Expect("then");
            handlers.Add(new(states.DrainToImmutable(), ParseSteps()));
        }
        while (_tokens.Accept("when"));
        _names.Leave();
        return new(handlers.DrainToImmutable(), state, message);
    }

    private ImmutableArray<Step> ParseSteps()
    {
        var (steps, entered) = (ImmutableArray.CreateBuilder<Step>(), _tokens.Nesting.Enter(_tokens.Offset));
        while (_tokens.Current.Word is not ("end" or "else" or "elsif" or "elseif" or "exception" or "when"))
        {
            if (!_tokens.Accept("null"))
                steps.Add(ParseStep());
            _tokens.Expect(";");
        }

        _tokens.Nesting.Leave(entered);
        return steps.DrainToImmutable();
    }

    private Step ParseStep()
    {
        var label = ParseLabel();
        return _tokens.Current.Word switch
        {
            "declare" or "begin" => ParseBlock(label),
            "loop" or "while" or "for" or "foreach" => ParseLoop(label),
            _ when label is not null => throw _tokens.Unexpected(),
            "if" => ParseIf(),
            "case" => ParseCase(),
            _ => simple.Parse(),
        };
    }

    private Step.Choose ParseIf()
    {
        var branches = new List<Branch>();
        _tokens.Take();
        do
            branches.Add(ParseBranch(reader.TakeExpression("then")));
        while (_tokens.Accept("elsif") || _tokens.Accept("elseif"));
        return new(ParseElse(branches, "if"), NeedsBranch: false);
    }

    private Step.Choose ParseCase()
    {
        _tokens.Take();
        var (value, branches) = (_tokens.At("when") ? null : reader.TakeExpression("when"), new List<Branch>());
        _names.Enter(label: null);
        var operand = _names.Declare(OperandName);
        _tokens.Expect("when");
        do
        {
            var (start, text) = (_tokens.Offset, reader.TakeText("then"));
            var (before, after) = value is null ? ("", "") : ($"\"{OperandName}\" IN (", ")");
            branches.Add(ParseBranch(reader.ExpressionOf(before + text + after, start - before.Length)));
        }
        while (_tokens.Accept("when"));
        _names.Leave();
        return new(ParseElse(branches, "case"), NeedsBranch: true) { Operand = value is null ? null : (operand, value) };
    }

    private Branch ParseBranch(EmbeddedSql condition)
    {
        _tokens.Expect("then");
        return new(condition, ParseSteps());
    }

    private ImmutableArray<Branch> ParseElse(List<Branch> branches, string keyword)
    {
        if (_tokens.Accept("else"))
            branches.Add(new(Condition: null, ParseSteps()));
        _tokens.Expect("end", keyword);
        return [.. branches];
    }

    private Step.Loop ParseLoop(string? label)
    {
        _names.Enter(label, isLoop: true);
        var iteration = (_tokens.At("loop") ? "" : _tokens.Take().Text) switch
        {
            "while" => new Iteration.While(reader.TakeExpression("loop")),
            "for" when HasRange() => ParseNumbers(),
            "for" => (Iteration?)TryParseFetched() ?? ParseRows(),
            "foreach" => ParseElements(),
            _ => (Iteration)new Iteration.While(Condition: null),
        };
        _tokens.Expect("loop");
        var steps = ParseSteps();
        _tokens.Expect("end", "loop");
        Leave(label);
        return new(label, iteration, steps);
    }

    private bool HasRange() => Enumerable.Range(0, int.MaxValue).Select(_tokens.Peek)
        .First(static token => token.Is("..") || token.Is("loop") || token.Kind == TokenKind.End).Is("..");

    private Iteration.Numbers ParseNumbers()
    {
        var name = _tokens.TakeLabel();
        _tokens.Expect("in");
        var (isReverse, first) = (_tokens.Accept("reverse"), reader.TakeExpression(".."));
        _tokens.Expect("..");
        var (last, by) = (reader.TakeExpression("by", "loop"), _tokens.Accept("by") ? reader.TakeExpression("loop") : null);
        return new(_names.Declare(name.Text), first, last, by, isReverse);
    }

    private Iteration.Fetched? TryParseFetched()
    {
        if (!_tokens.Peek(1).Is("in") || _tokens.Peek(2) is not { Kind: TokenKind.Word or TokenKind.QuotedName } cursor
            || _names.Find([cursor.Text]) is not { Variable.Cursor.Query: not null })
            return null;
        var name = _tokens.TakeLabel();
        _tokens.Expect("in");
        var open = _cursors.ParseOpen();
        return new(_names.Declare(name.Text), open);
    }

    private Iteration.Rows ParseRows()
    {
        var targets = reader.TakeTargets();
        _tokens.Expect("in");
        return new(targets, new(_names.Create("for"), [], reader.TakeQuery("loop"), Scrolls: null));
    }

    private Iteration.Elements ParseElements()
    {
        var targets = reader.TakeTargets();
        _tokens.Refuse("FOREACH with SLICE", "slice");
        _tokens.Expect("in", "array");
        return new(targets, reader.TakeExpression("loop"));
    }
}
