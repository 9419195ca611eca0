using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Stores the rows of a common table expression as its readers ask for them. So a recursion without an end can have a LIMIT.
/// </summary>
internal sealed class Spool(Operator definition, Frame frame) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<Batch> _input = definition.RunAsync(frame, Operator.AllRows).GetAsyncEnumerator();
    private readonly MemoryBudget.Reservation _memory = frame.Run.Memory.Reserve();
    private readonly List<Batch> _batches = [];
    private SqlException? _error;

    public async IAsyncEnumerable<Batch> ReadAsync()
    {
        for (var next = 0; next < _batches.Count || await ExtendAsync(); next++)
        {
            await frame.Run.SpendAsync(_batches[next].Count * StatementRun.RowWorkBytes);
            yield return _batches[next];
        }
    }

    /// <summary>Runs the rest of the definition after its last reader, without storing the rows.</summary>
    public async ValueTask FinishAsync()
    {
        while (_error is null ? await _input.MoveNextAsync() : throw _error)
        {
            await frame.Run.SpendAsync();
        }
    }

    public ValueTask DisposeAsync()
    {
        _memory.Dispose();
        return _input.DisposeAsync();
    }

    private async ValueTask<bool> ExtendAsync()
    {
        PlanTraversal.CheckStack();
        try
        {
            if (_error is not null || !await _input.MoveNextAsync())
            {
                return _error is null ? false : throw _error;
            }
        }
        catch (SqlException error)
        {
            // A second reader must not take the failure for the end of the rows.
            _error = error;
            throw;
        }

        _memory.Add(KeyComparer.EntryBytes + _input.Current.Sum(MemoryBudget.BytesOf));
        _batches.Add(_input.Current);
        return true;
    }
}
