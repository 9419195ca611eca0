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
    public AggregateState CreateState() => Function.CreateState(this);

    public bool Equals(AggregateCall? other) => Function == other?.Function && Arguments.SequenceEqual(other.Arguments);

    public override int GetHashCode() => Arguments.Aggregate(Function.GetHashCode(), HashCode.Combine);
}

/// <summary>The state of one aggregate for one group.</summary>
internal abstract class AggregateState
{
    /// <summary>An estimate of the memory that the state holds now. It is cheap to read.</summary>
    public virtual long Bytes => 48;

    /// <summary>Adds a row. The state itself skips nulls, if its aggregate does.</summary>
    public abstract void Add(ReadOnlySpan<SqlValue> arguments);

    /// <summary>Returns the result so far. More rows may follow, as in a window.</summary>
    public abstract SqlValue Result();
}
