using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>Runs work that evaluates trees with <see cref="ExpressionTree.NeedsSql"/>, in a transaction. SQL implements it.</summary>
internal interface ITreeRunner
{
    /// <summary>Runs the work beside the gateway's thread. Returns null, or the error with which it has failed.</summary>
    /// <param name="rows">The number of its rows. A sequence hands out so many values at once.</param>
    /// <param name="work">The work.</param>
    Task<GeoError?> EvaluateAsync(int rows, Func<TreeEvaluation, ValueTask> work);
}

/// <summary>
/// Evaluates trees whose calls must wait for their answers. An evaluation cannot wait, so it notes the first call that has no answer yet.
/// It runs again when that answer is there. So only the calls that the result needs are made, in their order.
/// </summary>
/// <param name="context">The context of the statement or request.</param>
/// <param name="answer">Makes a call with the values of its arguments.</param>
internal sealed class TreeEvaluation(EvaluationContext context, Func<LinkedCall, SqlValue[], ValueTask<SqlValue>> answer)
{
    private readonly Dictionary<Expression, (Evaluator Evaluate, int[] Inputs)> _compiled = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<int, SqlValue> _answers = [];
    private (int Number, LinkedCall Call, SqlValue[] Arguments)? _open;
    private int _calls;

    /// <summary>Returns the value of a tree for a row of a table, which is given by position. A default needs no row.</summary>
    /// <exception cref="SqlException">It fails.</exception>
    public ValueTask<SqlValue> EvaluateAsync(Expression tree, RowLayout layout, Datum[] row)
    {
        var values = new SqlValue[row.Length];
        foreach (var position in Compile(tree).Inputs)
        {
            values[position] = layout.Types[position].ToSql(row[position], context);
        }

        return EvaluateAsync(tree, values);
    }

    /// <summary>Does the same for a row with the values of SQL.</summary>
    /// <exception cref="SqlException">It fails.</exception>
    public async ValueTask<SqlValue> EvaluateAsync(Expression tree, SqlValue[] values)
    {
        _answers.Clear();
        while (true)
        {
            var result = Try(Compile(tree).Evaluate, values);
            if (_open is not var (number, call, arguments))
            {
                return result;
            }

            _answers[number] = await answer(call, arguments);
        }
    }

    private (Evaluator Evaluate, int[] Inputs) Compile(Expression tree)
    {
        if (!_compiled.TryGetValue(tree, out var compiled))
        {
            var noting = tree.RewriteUp(node => node is LinkedCall call ? Noting(call) : node);
            _compiled[tree] = compiled = (ExpressionCompiler.Compile(noting, static position => position), tree.ColumnIds());
        }

        return compiled;
    }

    private SqlValue Try(Evaluator evaluate, SqlValue[] row)
    {
        _open = null;
        try
        {
            return evaluate(row, context);
        }
        catch (SqlException) when (_open is not null)
        {
            // The null in place of the answer may have caused it.
            return SqlValue.Null;
        }
    }

    private InputValue Noting(LinkedCall call)
    {
        var (number, arguments) = (_calls++, call.Arguments.Select(one => ExpressionCompiler.Compile(one, static at => at)).ToArray());
        return new(Read, call.Type);

        SqlValue Read(SqlValue[] row, EvaluationContext current)
        {
            if (!_answers.TryGetValue(number, out var known) && _open is null)
            {
                // A call among the arguments comes first.
                var values = Array.ConvertAll(arguments, argument => argument(row, current));
                _open ??= (number, call, values);
            }

            return known;
        }
    }
}
