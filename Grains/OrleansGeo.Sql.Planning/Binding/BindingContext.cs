using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The state that all parts of one statement share while it is bound.</summary>
/// <param name="catalog">Null for an expression that can name no table.</param>
internal sealed class BindingContext(ISqlCatalog? catalog, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context)
{
    private int _commonTables;

    public ISqlCatalog? Catalog => catalog;

    public Resolver Resolver { get; } = new(context) { HasAsciiCase = catalog is { HasAsciiCase: true } };

    public BindingBudget Budget { get; } = new();

    public ColumnRegistry Columns { get; } = new();

    /// <summary>True if the result becomes a part of the definition of a table, and not of a plan.</summary>
    public bool IsForDefinition { get; init; }

    /// <summary>True if the calls of the statement can need a gateway.</summary>
    public bool IsForPlan => catalog is not null && !IsForDefinition;

    public ExpressionSyntax? AsOfSystemTime { get; init; }

    /// <summary>The names of columns and scalar subqueries, by their offset. The text alone does not always tell them.</summary>
    public Dictionary<int, string> ResolvedNames { get; set; } = [];

    /// <summary>Null unless the text that is being bound is the query of a new view.</summary>
    public ViewRecorder? NewView { get; set; }

    /// <summary>Null unless that text is the query of an existing view.</summary>
    public SqlView? View { get; set; }

    /// <summary>Null unless the caller wants the types of the literals in the text that is being bound.</summary>
    public LiteralTypes? Literals { get; set; } = context.Literals;

    /// <summary>The parts of the statement that may write.</summary>
    public ImmutableArray<WriteSyntax> Writes { get; init; } = [];

    /// <summary>The tables whose sequences the statement uses, by name.</summary>
    public OrderedDictionary<string, SqlTable> SequenceTables { get; } = [];

    public bool ChangesSequences { get; set; }

    public bool SetsSequences { get; set; }

    /// <summary>The calls of nextval, setval, currval and lastval; null for none.</summary>
    public HashSet<SequenceCall>? SequenceCalls { get; set; }

    public bool LocksRows { get; set; }

    /// <summary>The routines that the statement calls.</summary>
    public List<BoundRoutine> Routines => field ??= [];

    /// <inheritdoc cref="BoundQuery.ViewWrites"/>
    public ImmutableArray<TriggeredWrite> ViewWrites { get; set; } = [];

    /// <inheritdoc cref="QueryStatement.Variables"/>
    public VariableNames? Variables { get; set; }

    /// <summary>Whether the plan is discarded, because the caller needs only the types of the parameters.</summary>
    public bool DeducesTypes => context.Deduction is not null;

    /// <summary>The offsets of the items of FROM that get a further column which is never null; null for none.</summary>
    public IReadOnlySet<int>? MarkedItems { get; init; }

    /// <summary>The offsets of the items that lacked such a column, or null. If there are some, the plan must be bound again.</summary>
    public HashSet<int>? MissingMarkers { get; private set; }

    public void RequireMarker(int itemOffset) => (MissingMarkers ??= []).Add(itemOffset);

    public int NextCommonTableId() => _commonTables++;

    /// <summary>Fails if the statement reads the past.</summary>
    public void RequirePresent(string action, int? offset)
    {
        if (AsOfSystemTime is not null)
            throw new SqlException(SqlStates.ReadOnlyTransaction, $"a statement that {action} cannot have AS OF SYSTEM TIME", offset);
    }

    /// <summary>Lets a plan for all values be used only for those that a cast of a parameter accepts.</summary>
    public void CheckBeforeRun(Cast ofParameter) => context.ParameterCasts?.AddCheck(ofParameter);

    /// <summary>Computes an expression that reads no row, and pays for the work.</summary>
    public SqlValue Evaluate(Expression expression, int offset)
    {
        if (context.ParameterCasts is not null && expression.Contains(node => node is Parameter))
            throw SqlException.Unsupported("a plan for all values of this parameter", offset);
        var before = context.WorkBytes;
        var value = ExpressionCompiler.Evaluate(expression, context);
        Budget.SpendOnWork(context.WorkBytes - before, offset);
        return value;
    }

    /// <summary>True if a routine exists that a stored expression cannot call, because nodes bind it without a catalog.</summary>
    public bool LacksRoutine(RoutineName name) => context.HasRoutine?.Invoke(name.Schema, name.Name) == true;

    public Parameter ParameterAt(int index) => new(index, parameterTypes[index]);

    public Expression BindParameter(ParameterSyntax parameter)
    {
        var index = Variables?.IndexOf($"${parameter.Number}") ?? parameter.Number - 1;
        if (index < 0 || index >= parameterTypes.Count)
            throw new SqlException(SqlStates.UndefinedParameter, $"there is no parameter ${parameter.Number}", parameter.Offset);
        if (parameterTypes[index].Kind != TypeKind.Unknown)
            return new Parameter(index, parameterTypes[index]);

        var text = context.ParameterCasts is null ? BindText(parameter) : (Expression)new Parameter(index, SqlType.Unknown);
        var deduced = (context.Deduction?.Types ?? context.DeducedTypes).ElementAtOrDefault(index);
        return deduced is null ? text : Resolver.Cast(text, deduced, CastContext.Implicit);
    }

    private Constant BindText(ParameterSyntax parameter)
    {
        var literal = Constant.OfParameter(parameter.Number - 1, context);
        Budget.Measure(literal, parameter.Offset);
        return literal;
    }
}
