namespace OrleansGeo.Sql.Execution;

/// <summary>A column of an enclosing query.</summary>
internal sealed record OuterValue(StatementRun Run, int Index, SqlType Type) : Expression(Type)
{
    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => (_, _) => Run.Outer[Index];
}

/// <summary>The value of a subquery or a waiting call. If it is unknown, this notes the request for <see cref="Calculation"/>.</summary>
internal sealed record SubqueryValue(StatementRun Run, IDeferredValues Runner, ImmutableArray<Expression> Arguments, int Slot, SqlType Type)
    : Expression(Type)
{
    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var arguments = compiler.Compile(Arguments);
        return (row, context) =>
        {
            var progress = Run.Progress!;
            if ((Runner.Shared ?? progress.Known[Slot]) is { } outcome)
            {
                return outcome.Get();
            }

            var values = new SqlValue[arguments.Length];
            Call.EvaluateAll(arguments, values, row, context);
            if (progress.Missing is null && Runner.Recall(values) is { } recalled)
            {
                return recalled.Get();
            }

            progress.Missing ??= new(Runner, values, progress, Slot);
            return default;
        };
    }
}

/// <summary>IN over the <see cref="ValueSet"/> of a subquery.</summary>
internal sealed record InValueSet(ImmutableArray<Expression> Fields, SubqueryValue Set) : Expression(SqlType.Boolean)
{
    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (fields, set) = (compiler.Compile(Fields), compiler.Compile(Set));
        return (row, context) =>
        {
            if (set(row, context).Reference is not ValueSet { IsEmpty: false } rows)
            {
                return SqlValue.False;
            }

            var values = new SqlValue[fields.Length];
            Call.EvaluateAll(fields, values, row, context);
            return rows.Contains(values);
        };
    }
}

/// <summary>A volatile call beside a subquery. It keeps its value when the expression is evaluated again for the same row.</summary>
internal sealed record RememberedValue(StatementRun Run, Expression Operand, int Slot) : Expression(Operand.Type)
{
    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var operand = compiler.Compile(Operand);
        return (row, context) =>
        {
            var progress = Run.Progress!;
            var value = progress.Known[Slot]?.Value ?? operand(row, context);
            if (progress.Missing is null)
            {
                progress.Known[Slot] = new(value);
            }

            return value;
        };
    }
}
