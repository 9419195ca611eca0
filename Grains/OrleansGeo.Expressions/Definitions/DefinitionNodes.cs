namespace OrleansGeo.Expressions;

/// <summary>The kinds of objects that a stored expression can use. The numbers are stored.</summary>
internal enum LinkKind : byte
{
    Function = 1,
    Sequence = 2,
    Type = 3,
    Column = 4,

    /// <summary>It has no record. The name of the link is its whole <see cref="Expressions.Collation.Declaration"/>.</summary>
    Collation = 5,
}

/// <summary>An object of the database that a stored expression uses.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Record">The id of its record. Only this and <paramref name="Part"/> decide which object is meant.</param>
/// <param name="Part">For a function, its number among those with its name. For a column or serial, the column's id. Else zero.</param>
/// <param name="Name">Its stored name, for texts and messages.</param>
internal sealed record ObjectLink(LinkKind Kind, long Record, int Part, string Name)
{
    /// <summary>Null unless the object is a type.</summary>
    public DefinedType? Type { get; init; }
}

/// <summary>A call in a stored expression that only the runner of SQL can answer.</summary>
internal abstract record LinkedCall(ObjectLink Link, ImmutableArray<Expression> Arguments, SqlType Type) : WaitingCall(Arguments, Type)
{
    public override bool HasEffects => true;

    public virtual bool Equals(LinkedCall? other) => Link == other?.Link && HasSameChildren(other);

    public override int GetHashCode() => HashCode.Combine(Link.Record, HashOfChildren());

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported($"{Link.Name} in this place");
}

/// <summary>A call of a user's function, with an argument for each input.</summary>
/// <param name="ParameterTypes">The types of all its parameters in this call.</param>
/// <param name="IsVariadic">True if the last argument is the array for a VARIADIC parameter.</param>
internal sealed record FunctionCall(
    ObjectLink Link, ImmutableArray<SqlType> ParameterTypes, bool IsVariadic, ImmutableArray<Expression> Arguments, SqlType Type)
    : LinkedCall(Link, Arguments, Type)
{
    /// <summary>The positions of the arguments that are copies of the defaults of their parameters.</summary>
    public ImmutableArray<int> Defaults { get; init; } = [];

    public bool Equals(FunctionCall? other) => base.Equals(other);

    public override int GetHashCode() => base.GetHashCode();
}

/// <summary>A call of nextval.</summary>
internal sealed record NextValue(ObjectLink Link) : LinkedCall(Link, [], SqlType.BigInt);

/// <summary>A call of currval, lastval or setval. Only setval has arguments: the value, and whether it counts as taken.</summary>
internal sealed record SequenceValue(ObjectLink Link, ImmutableArray<Expression> Arguments) : LinkedCall(Link, Arguments, SqlType.BigInt)
{
    public static SequenceValue Last { get; } = new(new(LinkKind.Sequence, Record: 0, Part: 0, "lastval"), []);

    public bool IsLast => Link == Last.Link;

    public bool Equals(SequenceValue? other) => base.Equals(other);

    public override int GetHashCode() => base.GetHashCode();
}

/// <summary>A field of a value with the row type of a table. Only the catalog has its position, which a dropped column changes.</summary>
internal sealed record RowField(ObjectLink Link, ImmutableArray<Expression> Arguments, SqlType Type) : LinkedCall(Link, Arguments, Type)
{
    public bool Equals(RowField? other) => base.Equals(other);

    public override int GetHashCode() => base.GetHashCode();
}

/// <summary>A value that was written as a keyword, such as CURRENT_DATE. Tools that read a schema expect that keyword again.</summary>
internal sealed record KeywordValue(string Keyword, Expression Value) : Expression(Value.Type)
{
    public override ImmutableArray<Expression> Children => [Value];

    public override Expression WithChildren(ImmutableArray<Expression> children) => new KeywordValue(Keyword, children[0]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => compiler.Compile(Value);
}
