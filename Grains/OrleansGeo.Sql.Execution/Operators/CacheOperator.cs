namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Stores the rows of an input that is the same in every run, and returns those that may have the key of the outer values. If the input
/// fails, the operator stores nothing and runs it each time.
/// <para>
/// An input that does not fit into memory may have no end, while each run needs only its first rows. So the operator runs it each time
/// too. When these runs have read several times the rows of the last attempt, it tries again to store that many, now also on disk.
/// </para>
/// </summary>
internal sealed class CacheOperator(Operator input, KeyComparer comparer, KeyReader keys, KeyReader? probe) : Operator, IRunState
{
    private const int RetryFactor = 4;

    // A cache must leave most of the file to the operators that cannot do without it.
    private const long StoredBytesMax = 4L << 30;

    private KeyedRows? _stored;
    private long _rowsRun;
    private long _retryAt;

    public void Reset() => (_stored, _rowsRun, _retryAt) = (null, 0, 0);

    /// <summary>Returns the stored rows, or null if the input must run.</summary>
    public async ValueTask<KeyedRows?> LoadAsync(Frame frame)
    {
        if (_rowsRun >= _retryAt)
        {
            _retryAt = long.MaxValue;
            var memory = new OperatorMemory(frame);
            _stored = await StoreAsync(frame.Detach(), memory);
            if (_stored is null)
            {
                memory.Dispose();
            }
        }

        return _stored;
    }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        if (await LoadAsync(frame) is not { } stored)
        {
            await foreach (var batch in input.RunAsync(frame, goal))
            {
                _rowsRun += batch.Count;
                yield return batch;
            }

            yield break;
        }

        var (found, key, count) = (new BatchBuilder { CountsBytes = stored.IsSorted }, probe?.Read(frame, []), 0);
        for (var index = stored.First(key); index != KeyedRows.End; index = stored.Next(index, key))
        {
            if (found.Add(stored[index]) || ++count == goal)
            {
                var batch = found.Take();
                await frame.Run.SpendAsync(batch.Count * StatementRun.RowWorkBytes);
                yield return batch;
                count = 0;
            }
        }

        if (found.HasRows)
        {
            yield return found.Take();
        }
    }

    private async ValueTask<KeyedRows?> StoreAsync(Frame frame, OperatorMemory memory)
    {
        var (stored, rows, bytes) = (new KeyedRows(comparer, keys, memory), 0L, 0L);
        try
        {
            await foreach (var batch in input.RunAsync(frame, AllRows))
            {
                if (bytes > StoredBytesMax || (rows > _rowsRun && (stored.IsFull || stored.IsSorted)))
                {
                    _retryAt = bytes > StoredBytesMax ? long.MaxValue : RetryFactor * rows;
                    return null;
                }

                (rows, bytes) = (rows + batch.Count, bytes + batch.Sum(MemoryBudget.BytesOf));
                await stored.AddAsync(frame, batch);
            }

            await stored.FinishAsync();
            return stored;
        }
        catch (SqlException error) when (error.IsCausedByRow() || error.State is SqlStates.ConfiguredLimitExceeded or SqlStates.DiskFull)
        {
            return null;
        }
    }
}
