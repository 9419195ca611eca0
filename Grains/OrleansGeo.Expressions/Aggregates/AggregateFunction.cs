namespace OrleansGeo.Expressions;

internal sealed class AggregateFunction(
    string name, ImmutableArray<SqlType> parameters, SqlType result, Func<AggregateCall, AggregateState> createState)
    : Routine(name, parameters, result, FunctionTraits.AcceptsNulls)
{
    public AggregateState CreateState(AggregateCall call) => createState(call);
}

/// <summary>An aggregate with its arguments, which have their casts, and the type of its result. count(*) has no arguments.</summary>
internal sealed record AggregateCall(AggregateFunction Function, ImmutableArray<Expression> Arguments, SqlType Type)
{
    /// <summary>The settings of its plan, for an aggregate that prints its arguments.</summary>
    public TimeSettings Times { get; init; } = TimeSettings.Default;

    /// <summary>Whether states of parts of the rows give the exact result. A sum of floats depends on the order of its terms.</summary>
    public bool CanMerge => Function.Name is "count" or "min" or "max" or "bool_and" or "bool_or" or "every"
        || (Function.Name is "sum" or "avg" && Function.Parameters[0] is { IsInteger: true } or { Kind: TypeKind.Numeric });

    public AggregateState CreateState() => Function.CreateState(this);

    public bool Equals(AggregateCall? other) => Function == other?.Function && Arguments.SequenceEqual(other.Arguments);

    public override int GetHashCode() => Arguments.Aggregate(Function.GetHashCode(), HashCode.Combine);
}

/// <summary>The state of an aggregate for a part of its rows.</summary>
/// <param name="Value">A value of the type of the result, or null.</param>
/// <param name="Count">The number of rows, if the aggregate needs it.</param>
internal readonly record struct PartialState(SqlValue Value, long Count);

/// <summary>The state of one aggregate for one group.</summary>
internal abstract class AggregateState
{
    /// <summary>An estimate of the memory that the state holds now. It is cheap to read.</summary>
    public virtual long Bytes => 48;

    /// <summary>Whether <see cref="Absorb"/> gives the exact result even without <see cref="AggregateCall.CanMerge"/>.</summary>
    public virtual bool CanAbsorb => false;

    /// <summary>Adds a row. The state itself skips nulls, if its aggregate does.</summary>
    public abstract void Add(ReadOnlySpan<SqlValue> arguments);

    /// <summary>Returns the result so far. More rows may follow, as in a window.</summary>
    public abstract SqlValue Result();

    /// <summary>Returns the state, if <see cref="AggregateCall.CanMerge"/>.</summary>
    public virtual PartialState Save() => new(Result(), 0);

    /// <summary>Adds the rows of a result of <see cref="Save"/>.</summary>
    public virtual void Merge(PartialState other) => Add([other.Value]);

    /// <summary>Adds the rows of another state of the same call, which stays as it is.</summary>
    public virtual void Absorb(AggregateState later) => Merge(later.Save());
}
