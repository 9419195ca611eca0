namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Stores the rows of an input that is the same in every run, and returns those that may have the key of the outer values. If the input is
/// too large or fails, the operator stores nothing and runs it each time.
/// </summary>
internal sealed class CacheOperator(Operator input, KeyComparer comparer, KeyReader keys, KeyReader? probe) : Operator, IRunState
{
    private KeyedRows? _stored;
    private bool _hasTried;

    public void Reset() => (_stored, _hasTried) = (null, false);

    /// <summary>Returns the stored rows, or null if the input must run each time.</summary>
    public async ValueTask<KeyedRows?> LoadAsync(Frame frame)
    {
        if (!_hasTried)
        {
            _hasTried = true;
            _stored = await StoreAsync(frame.Detach());
        }

        return _stored;
    }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        if (await LoadAsync(frame) is not { } stored)
        {
            await foreach (var batch in input.RunAsync(frame, goal))
            {
                yield return batch;
            }

            yield break;
        }

        var found = new Batch();
        foreach (var index in stored.Find(probe?.Read(frame, [])))
        {
            found.Add(stored.Rows[index]);
            if (found.Count == BatchRowsMax || found.Count == goal)
            {
                await frame.Run.SpendAsync(found.Count * StatementRun.RowWorkBytes);
                yield return found;
                found = [];
            }
        }

        if (found.Count > 0)
        {
            yield return found;
        }
    }

    private async ValueTask<KeyedRows?> StoreAsync(Frame frame)
    {
        var memory = frame.Run.Memory.Reserve();
        var stored = new KeyedRows(comparer, memory);
        try
        {
            await foreach (var batch in input.RunAsync(frame, AllRows))
            {
                foreach (var row in batch)
                {
                    if (frame.Run.Memory.IsHalfUsed)
                    {
                        memory.Dispose();
                        return null;
                    }

                    memory.Add(row);
                    stored.Add(row, keys.Read(frame, row));
                    await frame.Run.SpendAsync();
                }
            }

            return stored;
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            memory.Dispose();
            return null;
        }
    }
}
