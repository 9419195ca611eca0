using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Answers ANY for a subquery that is the same for all outer rows, if its least or its greatest value passes the test whenever some value
/// does. It keeps only these two. As PostgreSQL does, it reads only until a value passes, so later rows may fail or have no end.
/// </summary>
/// <param name="plan">The values.</param>
/// <param name="order">Their order.</param>
/// <param name="passes">Tests the result of comparing the operand with a value.</param>
internal sealed class ExtremesRunner(Operator plan, TypeBehavior order, Func<int, bool> passes) : IDeferredValues, IRunState
{
    private IAsyncEnumerator<Batch>? _batches;
    private SqlValue _least;
    private SqlValue _greatest;
    private bool _hasNull;
    private bool _hasEnded;
    private SqlException? _error;

    public Outcome? Shared => null;

    public void Reset() => (_batches, _least, _greatest, _hasNull, _hasEnded, _error) = (null, default, default, false, false, null);

    public Outcome? Recall(SqlValue[] arguments)
    {
        var operand = arguments[0];
        if (!operand.IsNull && !_least.IsNull && (passes(order.Compare(operand, _least)) || passes(order.Compare(operand, _greatest))))
        {
            return new(SqlValue.True);
        }

        var isUnknown = _hasNull || (operand.IsNull && !_least.IsNull);
        return _hasEnded ? new(isUnknown ? SqlValue.Null : SqlValue.False, _error) : null;
    }

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        _batches ??= frame.Run.Keep(plan.RunAsync(frame.Detach(), Operator.AllRows).GetAsyncEnumerator());
        foreach (var request in requests)
        {
            while ((request.Row.Known[request.Slot] = Recall(request.Arguments)) is null)
            {
                await ReadAsync(_batches, frame.Run);
            }
        }
    }

    private async ValueTask ReadAsync(IAsyncEnumerator<Batch> batches, StatementRun run)
    {
        PlanTraversal.CheckStack();
        try
        {
            _hasEnded = !await batches.MoveNextAsync();
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            (_hasEnded, _error) = (true, error);
        }

        foreach (var row in _hasEnded ? [] : batches.Current)
        {
            Add(row[0]);
            await run.SpendAsync(row[0].Bytes);
        }
    }

    private void Add(SqlValue value)
    {
        if (value.IsNull)
        {
            _hasNull = true;
            return;
        }

        _least = _least.IsNull || order.Compare(value, _least) < 0 ? value : _least;
        _greatest = _greatest.IsNull || order.Compare(value, _greatest) > 0 ? value : _greatest;
    }
}
