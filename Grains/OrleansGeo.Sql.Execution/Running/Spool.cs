using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Stores the rows of a common table expression as its readers ask for them. So a recursion without an end can have a LIMIT.
/// </summary>
/// <param name="isLazy">Whether the definition gets the goal of the first reader, and so computes no rows ahead.</param>
internal sealed class Spool(Operator definition, Frame frame, bool isLazy) : IAsyncDisposable
{
    private readonly OperatorMemory _memory = new(frame);
    private RowBuffer? _rows;
    private IAsyncEnumerator<Batch>? _input;
    private SqlException? _error;

    public async IAsyncEnumerable<Batch> ReadAsync(int goal)
    {
        var input = Open(isLazy ? goal : Operator.AllRows);
        _rows ??= new(_memory);
        for (var next = 0; next < _rows.Count || await ExtendAsync(input);)
        {
            var batch = _rows.Read(next);
            next += batch.Count;
            await frame.Run.SpendAsync(batch.Count * StatementRun.RowWorkBytes);
            yield return batch;
        }
    }

    /// <summary>Runs the rest of the definition after its last reader, without storing the rows.</summary>
    public async ValueTask FinishAsync()
    {
        if (_error is not null)
        {
            throw _error;
        }

        while (await Open(Operator.AllRows).MoveNextAsync())
        {
            await frame.Run.SpendAsync();
        }
    }

    public ValueTask DisposeAsync()
    {
        _rows?.Dispose();
        _memory.Dispose();
        return _input?.DisposeAsync() ?? default;
    }

    private IAsyncEnumerator<Batch> Open(int goal) => _input ??= definition.RunAsync(frame, goal).GetAsyncEnumerator();

    private async ValueTask<bool> ExtendAsync(IAsyncEnumerator<Batch> input)
    {
        PlanTraversal.CheckStack();
        try
        {
            if (_error is not null)
            {
                throw _error;
            }

            if (!await input.MoveNextAsync())
            {
                return false;
            }
        }
        catch (SqlException error)
        {
            // A second reader must not take the failure for the end of the rows.
            _error = error;
            throw;
        }

        _rows!.AddRange(input.Current);
        return true;
    }
}
