namespace OrleansGeo.Expressions;

/// <summary>A call of a function or an operator. The operator of LIKE is "~~", and its escape character is the backslash.</summary>
internal sealed record Call(ScalarFunction Function, ImmutableArray<Expression> Arguments, SqlType Type) : Expression(Type)
{
    public override ImmutableArray<Expression> Children => Arguments;

    public override Volatility OwnVolatility => Function.Volatility;

    /// <summary>Fills <paramref name="values"/>, and tells if one of them is null.</summary>
    public static bool EvaluateAll(Evaluator[] evaluators, SqlValue[] values, SqlValue[] row, EvaluationContext context)
    {
        var hasNull = false;
        for (var i = 0; i < evaluators.Length; i++)
        {
            values[i] = evaluators[i](row, context);
            hasNull |= values[i].IsNull;
            context.Spend(values[i].WorkBytes);
        }

        return hasNull;
    }

    public override Expression WithChildren(ImmutableArray<Expression> children) => this with { Arguments = children };

    public bool Equals(Call? other) => Function == other?.Function && HasSameChildren(other);

    public override int GetHashCode() => HashCode.Combine(Function.Name, HashOfChildren());

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var arguments = compiler.Compile(Arguments);
        var isSmall = Arguments.All(argument => argument.Type.IsInteger || argument.Type.IsFloat) && (Type.IsInteger || Type.IsFloat);
        if (isSmall && Function.Binary is { } binary)
        {
            var (left, right) = (arguments[0], arguments[1]);
            return (row, context) => (left(row, context), right(row, context)) is ({ IsNull: false } a, { IsNull: false } b)
                ? binary(a, b) : default;
        }

        var (body, values, isStrict) = (Function.CreateBody(this), new SqlValue[arguments.Length], Function.IsStrict);
        return (row, context) =>
        {
            var result = EvaluateAll(arguments, values, row, context) && isStrict ? default : body(new(values, Arguments, Type, context));
            context.Spend(result.WorkBytes);

            // Otherwise each call in a statement would keep its last arguments alive.
            values.AsSpan().Clear();
            return result;
        };
    }
}

/// <summary>A conversion to another type, to other modifiers, or to another collation.</summary>
/// <param name="Truncates">Text that is too long is cut off, as an explicit cast does.</param>
internal sealed record Cast(Expression Operand, SqlType Type, bool Truncates = false) : Expression(Type)
{
    public override ImmutableArray<Expression> Children => [Operand];

    /// <summary>True if it turns local times into instants in a zone whose offset changes. Two of them may then become one.</summary>
    public bool ShiftsUnevenly { get; init; }

    /// <summary>True if it changes only the collation, which a COLLATE in it has chosen.</summary>
    public bool IsCollate { get; init; }

    /// <summary>True for a COLLATE, and for a change that the collation of another operand has caused.</summary>
    public bool ChangesCollation =>
        IsCollate || (Type.Domain is null && Type.Kind == Operand.Type.Kind && Type.Collation != Operand.Type.Collation);

    /// <summary>The text of a time can be "now", and a regclass has the present name of its relation.</summary>
    public override Volatility OwnVolatility => (Type.Element ?? Type).Kind is var kind
        && (kind is TypeKind.RegClass or TypeKind.RegNamespace or TypeKind.RegProc or TypeKind.RegProcedure
        || ((Operand.Type.Element ?? Operand.Type).IsString && kind is >= TypeKind.Date and <= TypeKind.TimestampTz))
            ? Volatility.Stable : Volatility.Immutable;

    public override Expression WithChildren(ImmutableArray<Expression> children) => this with { Operand = children[0] };

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        if (Type.Domain is { } domain && !domain.Equals(Operand.Type.Domain))
        {
            return domain.Checking((this with { Type = Type.WithoutDomain }).CreateEvaluator(compiler));
        }

        var operand = compiler.Compile(Operand);
        return Conversions.Create(Operand.Type, Type, Truncates) is not { } convert ? operand : (row, context) =>
        {
            var value = operand(row, context);
            var result = value.IsNull ? value : convert(value, context);
            context.Spend(value.WorkBytes + result.WorkBytes);
            return result;
        };
    }
}
