using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

/// <summary>
/// Binds the statements in all branches of a routine, without running any. A record gets the columns of the last query that fills it. A
/// statement that uses a variable whose type only a call could tell stays unbound.
/// </summary>
internal sealed class CodeBinding
{
    private readonly ISqlCatalog _catalog;
    private readonly EvaluationContext _context;
    private readonly Frame _frame;
    private readonly Dictionary<Variable, RecordShape?> _cursors = [];

    private CodeBinding(Frame frame, ISqlCatalog catalog, EvaluationContext context) =>
        (_frame, _catalog, _context) = (frame, catalog, context);

    /// <summary>The statements that were parsed.</summary>
    public List<SqlStatement> Statements { get; } = [];

    /// <summary>The routines that these call.</summary>
    public List<BoundRoutine> Calls { get; } = [];

    /// <summary>The errors that a call gets if it reaches their places.</summary>
    public List<SqlException> Errors { get; } = [];

    /// <summary>True if the code has EXECUTE, whose statements are known only in a call.</summary>
    public bool HasDynamicStatements { get; private set; }

    /// <summary>True if some statements stay unbound.</summary>
    public bool HasUnknownTypes { get; private set; }

    /// <summary>Binds the code of a call.</summary>
    public static CodeBinding Of(BoundRoutine call, ISqlCatalog catalog, EvaluationContext context)
    {
        var code = CodeParser.Parse(call.Routine.Syntax);
        using var frame = new Frame(code, new(context));
        foreach (var (variable, type) in code.Given.Zip(call.ParameterTypes))
        {
            frame.Define(variable, type);
        }

        frame.DefineImplicit(call);
        var binding = new CodeBinding(frame, catalog, context);
        var parameters = context.Parameters;
        binding.Bind(code.Body);
        context.Parameters = parameters;
        return binding;
    }

    private void Bind(IEnumerable<Step> steps)
    {
        foreach (var step in steps)
        {
            Bind(step);
        }
    }

    private void Bind(Step step)
    {
        switch (step)
        {
            case Step.Block block:
                BindBlock(block);
                break;
            case Step.Choose choice:
                BindChoice(choice);
                break;
            case Step.Loop loop:
                BindIteration(loop.Iteration);
                Bind(loop.Steps);
                break;
            case Step.Assign assign:
                Bind(assign.Subscript);
                Fill([assign.Target], Bind(assign.Value)?.Fields[0].Type.Shape);
                break;
            case Step.Run run:
                Fill(run.Into?.Targets ?? [], Bind(run.Command));
                break;
            case Step.ReturnQuery rows:
                Bind(rows.Query);
                break;
            case Step.Open open:
                BindCursor(open);
                break;
            case Step.Fetch fetch:
                Bind(fetch.Count);
                Fill(fetch.Targets, _cursors.GetValueOrDefault(fetch.Cursor));
                break;
            default:
                BindAll(step switch
                {
                    Step.Exit exit => [exit.Condition],
                    Step.Return end => [end.Value],
                    Step.ReturnNext next => [next.Value],
                    Step.ReturnRows rows => [rows.Query],
                    Step.Raise raise => [.. raise.Values, .. raise.Options.Select(static option => option.Value)],
                    Step.Assert assert => [assert.Condition, assert.Message],
                    _ => [],
                });
                break;
        }
    }

    private void BindBlock(Step.Block block)
    {
        Declare(block.Declarations);
        Bind(block.Steps);
        if (block.Exceptions is { } clause)
        {
            _frame.Define(clause.State, SqlType.Text);
            _frame.Define(clause.Message, SqlType.Text);
            Bind(clause.Handlers.SelectMany(static handler => handler.Steps));
        }
    }

    private void BindChoice(Step.Choose choice)
    {
        if (choice.Operand is var (variable, value))
        {
            _frame.Define(variable, Bind(value)?.Fields[0].Type ?? VariableNames.Unassigned);
        }

        foreach (var branch in choice.Branches)
        {
            Bind(branch.Condition);
            Bind(branch.Steps);
        }
    }

    private void BindIteration(Iteration iteration)
    {
        switch (iteration)
        {
            case Iteration.While loop:
                Bind(loop.Condition);
                break;
            case Iteration.Numbers numbers:
                BindAll([numbers.First, numbers.Last, numbers.By]);
                _frame.Define(numbers.Counter, SqlType.Integer);
                break;
            case Iteration.Rows rows:
                Fill(rows.Targets, BindCursor(rows.Open));
                break;
            case Iteration.Fetched fetched:
                _frame.Define(fetched.Record, BindCursor(fetched.Open)?.ToType() ?? SqlType.Record);
                break;
            case Iteration.Elements elements:
                Bind(elements.Array);
                break;
        }
    }

    private RecordShape? BindCursor(Step.Open open)
    {
        Declare(open.Parameters);
        return _cursors[open.Cursor] = Bind(open.Query);
    }

    private void Declare(ImmutableArray<Declaration> declarations)
    {
        foreach (var (variable, type, like, value) in declarations)
        {
            _frame.Define(variable, VariableNames.Unassigned);
            Try(() => _frame.Define(variable, like is null ? SqlSteps.TypeOfVariable(type, _catalog) : _frame.TypeOf(like)));
            Bind(value);
        }
    }

    // A variable that is declared as a record has no name of a table in its shape.
    private void Fill(ImmutableArray<Place> targets, RecordShape? shape)
    {
        if (targets is [{ Field: null, Variable: var only }]
            && _frame.TypeOf(only) is { Kind: TypeKind.Record, Shape: null or { Table: null } })
        {
            _frame.Define(only, shape is null ? SqlType.Record : new RecordShape(shape.Fields).ToType());
        }
    }

    private void BindAll(EmbeddedSql?[] expressions) => Array.ForEach(expressions, expression => Bind(expression));

    private RecordShape? Bind(Command command)
    {
        BindAll([.. command.Using]);
        HasDynamicStatements |= command.IsDynamic;
        return Bind(command.Sql) is { } shape && !command.IsDynamic ? shape : null;
    }

    // Returns the columns of the result; null if they are not known.
    private RecordShape? Bind(EmbeddedSql? sql)
    {
        RecordShape? shape = null;
        if (sql is not null)
        {
            Try(() => shape = BindStatement(sql));
        }

        return shape;
    }

    private RecordShape? BindStatement(EmbeddedSql sql)
    {
        Statements.Add(sql.Require()[0]);
        if ((sql.Parsed[0] as QueryStatement ?? (sql.Parsed[0] as CreateTableAsStatement)?.Query) is not { } query)
        {
            return null;
        }

        SqlType[] types = [.. sql.Uses.Select(use => _frame.Read(use).Type)];
        if (Array.Exists(types, static type => type.Kind >= TypeKind.Any || type is { Kind: TypeKind.Record, Shape: null }))
        {
            HasUnknownTypes = true;
            return null;
        }

        // The binder reads the value of a variable that names a sequence.
        _context.Parameters = new SqlValue[types.Length];
        var bound = Binder.Bind(query, _catalog, types, _context);
        Calls.AddRange(bound.Routines);
        return bound.Columns.IsEmpty ? null : new([.. bound.Columns.Select(static column => new RecordField(column.Name, column.Type))]);
    }

    private void Try(Action bind)
    {
        try
        {
            bind();
        }
        catch (SqlException failure)
        {
            Errors.Add(failure);
        }
    }
}
