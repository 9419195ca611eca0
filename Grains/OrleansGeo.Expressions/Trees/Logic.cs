namespace OrleansGeo.Expressions;

/// <summary>AND or OR. It evaluates its operands from the left, until one decides.</summary>
internal abstract record Junction(ImmutableArray<Expression> Operands) : Expression(SqlType.Boolean)
{
    public override ImmutableArray<Expression> Children => Operands;

    public override Expression WithChildren(ImmutableArray<Expression> children) => this with { Operands = children };

    public virtual bool Equals(Junction? other) => EqualityContract == other?.EqualityContract && HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    protected Evaluator CreateEvaluator(ExpressionCompiler compiler, bool deciding)
    {
        var operands = compiler.Compile(Operands);
        return (row, context) =>
        {
            var result = SqlValue.Boolean(!deciding);
            foreach (var operand in operands)
            {
                var value = operand(row, context);
                if (value.IsNull)
                {
                    result = value;
                }
                else if (value.IsTrue == deciding)
                {
                    return value;
                }
            }

            return result;
        };
    }
}

internal sealed record And(ImmutableArray<Expression> Operands) : Junction(Operands)
{
    /// <summary>Returns the flat conjunction of booleans: true for none, and the operand itself for one.</summary>
    public static Expression Of(params IEnumerable<Expression> operands) =>
        operands.SelectMany(operand => operand is And and ? and.Operands : [operand]).ToImmutableArray() switch
        {
            [] => Constant.True,
            [var single] => single,
            var flat => new And(flat),
        };

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => CreateEvaluator(compiler, deciding: false);
}

internal sealed record Or(ImmutableArray<Expression> Operands) : Junction(Operands)
{
    /// <summary>Returns the flat disjunction of booleans: false for none, and the operand itself for one.</summary>
    public static Expression Of(params IEnumerable<Expression> operands) =>
        operands.SelectMany(operand => operand is Or or ? or.Operands : [operand]).ToImmutableArray() switch
        {
            [] => Constant.False,
            [var single] => single,
            var flat => new Or(flat),
        };

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => CreateEvaluator(compiler, deciding: true);
}

internal sealed record Not(Expression Operand) : Expression(SqlType.Boolean)
{
    public override ImmutableArray<Expression> Children => [Operand];

    public override Expression WithChildren(ImmutableArray<Expression> children) => new Not(children[0]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var operand = compiler.Compile(Operand);
        return (row, context) => operand(row, context) is { IsNull: false } value ? SqlValue.Boolean(!value.IsTrue) : default;
    }
}

/// <summary>IS NULL and IS UNKNOWN. IS NOT NULL is this under a <see cref="Not"/>.</summary>
internal sealed record IsNull(Expression Operand) : Expression(SqlType.Boolean)
{
    public override ImmutableArray<Expression> Children => [Operand];

    public override Expression WithChildren(ImmutableArray<Expression> children) => new IsNull(children[0]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var operand = compiler.Compile(Operand);
        return (row, context) => SqlValue.Boolean(operand(row, context).IsNull);
    }
}
