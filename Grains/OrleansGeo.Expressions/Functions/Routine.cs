namespace OrleansGeo.Expressions;

[Flags]
internal enum FunctionTraits
{
    /// <summary>The function is immutable, and a null argument gives null, or no rows, without a call.</summary>
    None = 0,
    Stable = 1,
    Volatile = 2,
    AcceptsNulls = 4,

    /// <summary>The last parameter takes one argument or more.</summary>
    Variadic = 8,

    /// <summary>The function is stable, and needs the database, the user or the settings of a statement.</summary>
    ReadsSession = 16,

    /// <summary>The function is stable, and its result changes with the definitions of tables or databases.</summary>
    ReadsDefinitions = 32,

    /// <summary>The result depends on the time zone of the session; see <see cref="TimeUses"/>.</summary>
    ReadsZone = 256,
}

/// <summary>The arguments of one call. The caller reuses the array, so a body must not keep it.</summary>
internal readonly struct Invocation(SqlValue[] values, ImmutableArray<Expression> arguments, SqlType resultType, EvaluationContext context)
{
    public int Count => values.Length;

    /// <summary>The type of the result. It is never polymorphic.</summary>
    public SqlType ResultType => resultType;

    public EvaluationContext Context => context;

    public SqlValue this[int index] => values[index];

    /// <summary>Returns a copy of the arguments.</summary>
    public SqlValue[] ToArray() => [.. values];

    /// <summary>Returns the type of an argument after its implicit cast. It is never polymorphic.</summary>
    public SqlType TypeOf(int index) => arguments[index].Type;

    /// <summary>Returns the first subscript of an array or vector.</summary>
    public int LowerBoundOf(int index) => Math.Min(TypeOf(index).LowerBound, values[index].LowerBound);
}

internal delegate SqlValue FunctionBody(Invocation call);

/// <summary>One overload of a function, operator, aggregate or table function.</summary>
internal abstract class Routine(string name, ImmutableArray<SqlType> parameters, SqlType result, FunctionTraits traits)
{
    public string Name => name;

    public ImmutableArray<SqlType> Parameters => parameters;

    public SqlType Result => result;

    public FunctionTraits Traits => traits;

    public bool IsOperator => !char.IsAsciiLetter(name[0]);

    public bool IsStrict => (traits & FunctionTraits.AcceptsNulls) == FunctionTraits.None;

    public bool IsVariadic => (traits & FunctionTraits.Variadic) != FunctionTraits.None;

    public Volatility Volatility => traits.HasFlag(FunctionTraits.Volatile) ? Volatility.Volatile
        : (traits & (FunctionTraits.Stable | FunctionTraits.ReadsSession | FunctionTraits.ReadsDefinitions)) != FunctionTraits.None
            ? Volatility.Stable : Volatility.Immutable;

    public SqlType ParameterAt(int index) => parameters[Math.Min(index, parameters.Length - 1)];

    public override string ToString() => $"{name}({string.Join(", ", parameters)})";
}

/// <summary>A function or operator with one result.</summary>
/// <param name="createBody">Runs once for each compiled call, so a body can keep state, such as a compiled pattern.</param>
internal sealed class ScalarFunction(
    string name, ImmutableArray<SqlType> parameters, SqlType result, FunctionTraits traits, Func<Call, FunctionBody> createBody)
    : Routine(name, parameters, result, traits)
{
    /// <summary>The same body in a form that is faster to call, if the function is strict and has two parameters.</summary>
    public Func<SqlValue, SqlValue, SqlValue>? Binary { get; init; }

    public FunctionBody CreateBody(Call call) => createBody(call);
}

/// <summary>An overload that PostgreSQL has and OrleansGeo lacks. Without it, another could be chosen wrongly.</summary>
internal sealed class UnsupportedRoutine(string name, ImmutableArray<SqlType> parameters)
    : Routine(name, parameters, SqlType.Text, FunctionTraits.None);

/// <summary>A function that returns rows of one column.</summary>
internal sealed class TableFunction(
    string name, ImmutableArray<SqlType> parameters, SqlType result, FunctionTraits traits, Func<Invocation, IEnumerable<SqlValue>> body)
    : Routine(name, parameters, result, traits)
{
    /// <summary>The column's own name, such as "value". Without one, the column has the name of the alias or of the function.</summary>
    public string? ColumnName { get; init; }

    /// <summary>Whether its only row is its only argument.</summary>
    public bool IsIdentity { get; init; }

    public IEnumerable<SqlValue> Run(Invocation call) => body(call);
}

/// <summary>A table function with its arguments, which have their casts, and the type of its column.</summary>
internal sealed record TableCall(TableFunction Function, ImmutableArray<Expression> Arguments, SqlType Type)
{
    private static readonly TableFunction s_identity =
        new("value", [SqlType.AnyElement], SqlType.AnyElement, FunctionTraits.AcceptsNulls, static call => [call[0]]) { IsIdentity = true };

    /// <summary>Returns a call that has one row with a value.</summary>
    public static TableCall OfValue(Expression value) => new(s_identity, [value], value.Type);

    /// <summary>Returns the rows lazily. The values of the arguments must not change until they are read.</summary>
    public IEnumerable<SqlValue> Run(SqlValue[] arguments, EvaluationContext context) =>
        Function.IsStrict && Array.Exists(arguments, value => value.IsNull) ? [] : Function.Run(new(arguments, Arguments, Type, context));
}
