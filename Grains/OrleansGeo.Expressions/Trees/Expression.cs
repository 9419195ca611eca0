namespace OrleansGeo.Expressions;

internal enum Volatility
{
    Immutable,

    /// <summary>The same arguments give the same result within one statement.</summary>
    Stable,
    Volatile,
}

/// <summary>An expression whose names and types are resolved. It is immutable and has structural equality.</summary>
internal abstract record Expression(SqlType Type)
{
    public virtual ImmutableArray<Expression> Children => [];

    /// <summary>The volatility of this node without its children.</summary>
    public virtual Volatility OwnVolatility => Volatility.Immutable;

    public bool IsVolatile => Contains(node => node.OwnVolatility == Volatility.Volatile);

    /// <summary>Returns this node with other children of the same types, in the order of <see cref="Children"/>.</summary>
    public virtual Expression WithChildren(ImmutableArray<Expression> children) => this;

    /// <summary>Only <see cref="ExpressionCompiler"/> calls this. A node passes its children to the compiler.</summary>
    public abstract Evaluator CreateEvaluator(ExpressionCompiler compiler);

    /// <summary>Tells if this node or one below it matches.</summary>
    public bool Contains(Func<Expression, bool> matches)
    {
        Interrupts.Check();
        if (matches(this))
        {
            return true;
        }

        foreach (var child in Children)
        {
            if (child.Contains(matches))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Replaces nodes from the root down. Where <paramref name="replace"/> returns null, it continues with the children.</summary>
    public Expression Rewrite(Func<Expression, Expression?> replace)
    {
        Interrupts.Check();
        return replace(this)
            ?? (Children is { IsEmpty: false } children ? WithChildren([.. children.Select(child => child.Rewrite(replace))]) : this);
    }

    public virtual bool Equals(Expression? other)
    {
        Interrupts.Check();
        return other is not null && EqualityContract == other.EqualityContract && Type == other.Type;
    }

    public override int GetHashCode()
    {
        Interrupts.Check();
        return HashCode.Combine(EqualityContract, Type);
    }

    protected bool HasSameChildren(Expression? other)
    {
        Interrupts.Check();
        return other is not null && Type == other.Type && Children.SequenceEqual(other.Children);
    }

    protected int HashOfChildren() => Children.Aggregate(Type.GetHashCode(), HashCode.Combine);
}

internal sealed record Constant(SqlValue Value, SqlType Type) : Expression(Type)
{
    public static readonly Constant True = new(SqlValue.True, SqlType.Boolean);
    public static readonly Constant False = new(SqlValue.False, SqlType.Boolean);

    /// <summary>The literal NULL, which has no type yet.</summary>
    public static readonly Constant Null = new(SqlValue.Null, SqlType.Unknown);

    /// <summary>The index of the parameter from which this text comes, if the caller has sent it as an array.</summary>
    public int? ArrayParameter { get; init; }

    /// <summary>Returns a quoted literal.</summary>
    public static Constant Unknown(string? text) => new(SqlValue.Text(text), SqlType.Unknown);

    /// <summary>Returns the text of a parameter without a declared type.</summary>
    public static Constant OfParameter(int index, EvaluationContext context) =>
        new(context.Parameters[index], SqlType.Unknown) { ArrayParameter = context.ArrayParameters.BinarySearch(index) < 0 ? null : index };

    /// <summary>Returns a literal number, with its sign, as the first of integer, bigint and numeric that holds it.</summary>
    public static Constant Number(string text) =>
        long.TryParse(text, System.Globalization.NumberStyles.AllowLeadingSign, provider: null, out var number)
            ? new(SqlValue.Int64(number), number == (int)number ? SqlType.Integer : SqlType.BigInt)
            : new(Numeric.Parse(text).ToValue(), SqlType.Numeric);

    /// <summary>Reads a text of the type unknown as a value of a type without modifiers.</summary>
    /// <exception cref="SqlException">It is no such value.</exception>
    public SqlValue ReadAs(SqlType type, EvaluationContext context)
    {
        // An array would be read as its text, so NOT IN ($1) would always hold.
        if (ArrayParameter + 1 is { } number && type.Kind != TypeKind.Array)
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch,
                $"parameter ${number} is an array, but is used as {type.Name}; for a list write = ANY(${number}) or <> ALL(${number}), "
                + "and send a document as JSON text");
        }

        return Value.IsNull ? Value : context.ParseBounded(type, Value.AsText);
    }

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var value = Value;
        return (_, _) => value;
    }
}

/// <summary>A column, by an id that is unique in the statement.</summary>
internal sealed record ColumnRef(int Column, SqlType Type) : Expression(Type)
{
    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (column, slot) = (Column, compiler.SlotOf(Column));
        if (slot < 0)
        {
            return (_, _) => throw new InvalidOperationException($"the column {column} is not in the row");
        }

        return (row, _) => row[slot];
    }
}

/// <summary>A parameter, by its index in <see cref="EvaluationContext.Parameters"/>: 0 for $1.</summary>
internal sealed record Parameter(int Index, SqlType Type) : Expression(Type)
{
    public override Volatility OwnVolatility => Volatility.Stable;

    /// <summary>True for a parameter, also under casts.</summary>
    public static bool Underlies(Expression value) => value is Parameter || (value is Cast cast && Underlies(cast.Operand));

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => (_, context) => context.Parameters[Index];
}
