namespace OrleansGeo.Expressions;

/// <summary>
/// All functions, operators, aggregates and casts. An operator is a function whose name is its symbol; a prefix operator has one
/// parameter. Comparisons, casts to and from text, casts between arrays, and min and max need no entries: they follow from the behavior of
/// each type. The short forms of Add declare strict, immutable functions.
/// </summary>
internal sealed class FunctionCatalog
{
    private readonly Dictionary<string, List<Routine>> _routines = [];
    private readonly Dictionary<(TypeKind From, TypeKind To), (CastContext Context, Conversion? Convert)> _casts = [];

    private FunctionCatalog()
    {
        ScalarCasts.AddTo(this);
        ComparisonOverload.AddTo(this);
        IntegerFunctions.AddTo(this);
        FloatFunctions.AddTo(this);
        NumericFunctions.AddTo(this);
        MathFunctions.AddTo(this);
        DegreeFunctions.AddTo(this);
        TextFunctions.AddTo(this);
        TextHash.AddTo(this);
        PatternFunctions.AddTo(this);
        RegexSetFunctions.AddTo(this);
        RegexPositionFunctions.AddTo(this);
        SimilarPattern.AddTo(this);
        UnicodeEscapes.AddTo(this);
        NumberPattern.AddTo(this);
        ByteaFunctions.AddTo(this);
        SystemFunctions.AddTo(this);
        ScalarAggregates.AddTo(this);
        VarianceAggregates.AddTo(this);
        RegressionAggregates.AddTo(this);
        FormatFunction.AddTo(this);
        ByteFunctions.AddTo(this);
        DigestFunctions.AddTo(this);
        foreach (var type in ScalarTypes.All)
        {
            type.AddFunctions?.Invoke(this);
        }

        // Times, JSON and arrays.
        TimeOperators.AddTo(this);
        TimeFunctions.AddTo(this);
        MakeInterval.AddTo(this);
        Series.AddTo(this);
        Periods.AddTo(this);
        JsonFunctions.AddTo(this);
        JsonReshaping.AddTo(this);
        VerbatimJsonFunctions.AddTo(this);
        VerbatimJsonBuilding.AddTo(this);
        ArrayFunctions.AddTo(this);
        RecordFunctions.AddTo(this);
        EnumFunctions.AddTo(this);

        // The system tables.
        SystemCasts.AddTo(this);
        SessionFunctions.AddTo(this);
        StatisticsFunctions.AddTo(this);
        TenantFunctions.AddTo(this);
        CatalogFunctions.AddTo(this);
        GatewayFunction.AddTo(this);
        PostgresNames.AddMissingOverloads(this);
    }

    public static FunctionCatalog BuiltIn { get; } = new();

    public IEnumerable<Routine> All => _routines.OrderBy(pair => pair.Key, StringComparer.Ordinal).SelectMany(pair => pair.Value);

    public IReadOnlyList<Routine> Find(string name) => _routines.GetValueOrDefault(name) ?? [];

    public (CastContext Context, Conversion? Convert)? FindCast(TypeKind from, TypeKind to) =>
        _casts.TryGetValue((from, to), out var cast) ? cast : null;

    public void Add(Routine routine) => Add(routine.Name, routine);

    /// <summary>Declares a routine under a name that may differ from its own.</summary>
    public void Add(string name, Routine routine)
    {
        _routines.TryAdd(name, []);
        _routines[name].Add(routine);
    }

    /// <summary>Declares a function of an extension. Dumps of PostgreSQL name it with the schema public.</summary>
    public void AddOfExtension(
        string name, ImmutableArray<SqlType> parameters, SqlType result, FunctionBody body, FunctionTraits traits = FunctionTraits.None)
    {
        var function = new ScalarFunction(name, parameters, result, traits, _ => body);
        Add(function);
        Add($"public.{name}", function);
    }

    public void Add(string name, SqlType a, SqlType result, Func<SqlValue, SqlValue> body) => Add(name, [a], result, call => body(call[0]));

    public void Add(string name, SqlType a, SqlType b, SqlType result, Func<SqlValue, SqlValue, SqlValue> body) =>
        Add(new ScalarFunction(name, [a, b], result, FunctionTraits.None, _ => call => body(call[0], call[1])) { Binary = body });

    public void Add(string name, SqlType a, SqlType b, SqlType c, SqlType result, Func<SqlValue, SqlValue, SqlValue, SqlValue> body) =>
        Add(name, [a, b, c], result, call => body(call[0], call[1], call[2]));

    public void Add(
        string name, ImmutableArray<SqlType> parameters, SqlType result, FunctionBody body, FunctionTraits traits = FunctionTraits.None) =>
        Add(new ScalarFunction(name, parameters, result, traits, _ => body));

    public void AddAggregate(string name, ImmutableArray<SqlType> parameters, SqlType result, Func<AggregateCall, AggregateState> create) =>
        Add(new AggregateFunction(name, parameters, result, create));

    public void AddTable(
        string name, ImmutableArray<SqlType> parameters, SqlType result, Func<Invocation, IEnumerable<SqlValue>> body,
        string? columnName = null) =>
        Add(new TableFunction(name, parameters, result, FunctionTraits.None, body) { ColumnName = columnName });

    /// <summary>Declares an overload of PostgreSQL that fails with 0A000.</summary>
    public void AddUnsupported(string name, params ImmutableArray<SqlType> parameters) => Add(new UnsupportedRoutine(name, parameters));

    /// <summary>Declares a cast. It needs no conversion if both types have the same representation.</summary>
    public void AddCast(SqlType from, SqlType to, CastContext context, Conversion? convert) =>
        _casts.Add((from.Kind, to.Kind), (context, convert));
}
