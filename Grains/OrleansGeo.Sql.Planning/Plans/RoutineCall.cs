using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A routine with the types of one call. None of them is polymorphic.</summary>
/// <param name="Routine">The routine.</param>
/// <param name="ParameterTypes">The types of all its parameters.</param>
/// <param name="Result">The type of its value, or of each of its rows.</param>
internal sealed record BoundRoutine(SqlRoutine Routine, ImmutableArray<SqlType> ParameterTypes, SqlType Result)
{
    /// <summary>For each parameter, the position of its argument in the text of the call, or -1.</summary>
    public ImmutableArray<int> Positions { get; init; } = [];

    /// <summary>For the function of a trigger, the values of NEW, OLD and the other variables, by their names; else null.</summary>
    public IReadOnlyDictionary<string, Constant>? TriggerVariables { get; init; }

    /// <summary>Null unless it is the function of a trigger that has some.</summary>
    public ITransitionTables? Transitions { get; init; }

    /// <summary>For an aggregate, the type of its state; else null.</summary>
    public SqlType? State { get; init; }

    /// <summary>True if an aggregate calls it. That happens after the rows of the group were read, and not while they are.</summary>
    public bool IsOfAggregate { get; init; }

    /// <summary>True if a check, default or generated column calls it. A change of the function then changes that table too.</summary>
    public bool IsOfDefinition { get; init; }

    /// <summary>True if it may write, and sees what its calling statement has written.</summary>
    public bool IsVolatile => Routine.Syntax.Volatility == Volatility.Volatile && !IsOfAggregate;
}

/// <summary>Lets the host of a call give the changed rows of a statement to the code of a trigger.</summary>
internal interface ITransitionTables;

/// <summary>A call of a user's routine, with an argument for each input. The rows of a set are the elements of its value.</summary>
internal sealed record RoutineCall(BoundRoutine Target, ImmutableArray<Expression> Arguments, SqlType Type) : WaitingCall(Arguments, Type)
{
    /// <summary>
    /// True if it is stable, and all of a subquery. The planner takes the value of that for a key, and knows that it must wait for it.
    /// </summary>
    public bool IsSubquery { get; init; }

    /// <inheritdoc cref="FunctionCall.Defaults"/>
    public ImmutableArray<int> Defaults { get; init; } = [];

    public override bool HasEffects => Target.Routine.Syntax.Volatility == Volatility.Volatile;

    public override Volatility OwnVolatility => IsSubquery ? Volatility.Stable : Volatility.Volatile;

    public bool Equals(RoutineCall? other) => Target.Routine == other?.Target.Routine && HasSameChildren(other);

    public override int GetHashCode() => HashCode.Combine(Target.Routine.Id, HashOfChildren());

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) =>
        throw SqlException.Unsupported($"the function {Target.Routine.Syntax.Name} in this place");
}
