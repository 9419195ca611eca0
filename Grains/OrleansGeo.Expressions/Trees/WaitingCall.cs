namespace OrleansGeo.Expressions;

/// <summary>A volatile call that waits for its value. Like a subquery, it is answered outside of the evaluation.</summary>
internal abstract record WaitingCall(ImmutableArray<Expression> Arguments, SqlType Type) : Expression(Type)
{
    /// <summary>True if it must be made as often as in PostgreSQL, also where nothing reads its value.</summary>
    public abstract bool HasEffects { get; }

    public override ImmutableArray<Expression> Children => Arguments;

    public override Volatility OwnVolatility => Volatility.Volatile;

    public override Expression WithChildren(ImmutableArray<Expression> children) => this with { Arguments = children };
}

/// <summary>A call of a <see cref="GatewayFunction"/>.</summary>
internal sealed record GatewayCall(GatewayFunction Function, ImmutableArray<Expression> Arguments, SqlType Type)
    : WaitingCall(Arguments, Type)
{
    public override bool HasEffects => Function.HasEffects;

    public bool Equals(GatewayCall? other) => Function == other?.Function && HasSameChildren(other);

    public override int GetHashCode() => HashCode.Combine(Function.Name, HashOfChildren());

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) =>
        throw SqlException.Unsupported($"{Function.Name} in this place");
}
