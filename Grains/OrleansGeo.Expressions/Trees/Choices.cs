namespace OrleansGeo.Expressions;

internal readonly record struct CaseBranch(Expression When, Expression Then);

/// <summary>
/// CASE. Without an operand, each When is a condition. With one, the operand is evaluated once, converted to the type of each When, and
/// compared with it.
/// </summary>
internal sealed record Case(Expression? Operand, ImmutableArray<CaseBranch> Branches, Expression Else, SqlType Type) : Expression(Type)
{
    public override ImmutableArray<Expression> Children =>
        [.. Operand is null ? [] : new[] { Operand }, .. Branches.SelectMany(branch => new[] { branch.When, branch.Then }), Else];

    public override Expression WithChildren(ImmutableArray<Expression> children)
    {
        var first = Operand is null ? 0 : 1;
        var branches = Branches.Select((_, i) => new CaseBranch(children[first + (2 * i)], children[first + (2 * i) + 1]));
        return new Case(Operand is null ? null : children[0], [.. branches], children[^1], Type);
    }

    public bool Equals(Case? other) => HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (operand, otherwise) = (Operand is null ? null : compiler.Compile(Operand), compiler.Compile(Else));
        var branches = Branches.Select(branch =>
            (When: compiler.Compile(branch.When), Then: compiler.Compile(branch.Then), branch.When.Type.Behavior,
                Convert: Operand is null || Operand.Type.SharesBehaviorWith(branch.When.Type) ? null
                    : Conversions.Create(Operand.Type, branch.When.Type.WithoutModifiers, truncates: false))).ToArray();
        return (row, context) =>
        {
            var value = operand is null ? SqlValue.True : operand(row, context);
            foreach (var branch in branches)
            {
                var when = branch.When(row, context);
                if (!when.IsNull && !value.IsNull && branch.Behavior.Compare(branch.Convert?.Invoke(value, context) ?? value, when) == 0)
                {
                    return branch.Then(row, context);
                }
            }

            return otherwise(row, context);
        };
    }
}

internal sealed record Coalesce(ImmutableArray<Expression> Operands, SqlType Type) : Expression(Type)
{
    public override ImmutableArray<Expression> Children => Operands;

    public override Expression WithChildren(ImmutableArray<Expression> children) => new Coalesce(children, Type);

    public bool Equals(Coalesce? other) => HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var operands = compiler.Compile(Operands);
        return (row, context) =>
        {
            foreach (var operand in operands)
            {
                if (operand(row, context) is { IsNull: false } value)
                {
                    return value;
                }
            }

            return default;
        };
    }
}

/// <summary>ARRAY[…]. <see cref="Expression.Type"/> is the type of the array.</summary>
internal sealed record ArrayConstructor(ImmutableArray<Expression> Elements, SqlType Type) : Expression(Type)
{
    public override ImmutableArray<Expression> Children => Elements;

    /// <summary>Returns the array of the elements, as a constant if they all are.</summary>
    public static Expression Of(ImmutableArray<Expression> elements, SqlType elementType) => elements.All(element => element is Constant)
        ? new Constant(SqlValue.Array([.. elements.Select(element => ((Constant)element).Value)]), elementType.ToArray())
        : new ArrayConstructor(elements, elementType.ToArray());

    public override Expression WithChildren(ImmutableArray<Expression> children) => new ArrayConstructor(children, Type);

    public bool Equals(ArrayConstructor? other) => HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var elements = compiler.Compile(Elements);
        if (!Elements.Any(Parameter.Underlies) || !Elements.All(static element => element is Constant || Parameter.Underlies(element)))
        {
            return Build;
        }

        // Drivers send IN with thousands of parameters. The rows of one execution share their array, which Quantified then sorts.
        var (array, builtFor) = (SqlValue.Null, default(IReadOnlyList<SqlValue>));
        return (row, context) =>
        {
            if (!ReferenceEquals(builtFor, context.Parameters))
            {
                (array, builtFor) = (Build(row, context), context.Parameters);
            }

            return array;
        };

        SqlValue Build(SqlValue[] row, EvaluationContext context)
        {
            var values = new SqlValue[elements.Length];
            Call.EvaluateAll(elements, values, row, context);
            return SqlValue.Array(values);
        }
    }
}
