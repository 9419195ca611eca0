namespace OrleansGeo.Sql.Execution;

/// <summary>A stable sort of any number of rows. Each spill writes a sorted run, and the runs are merged at the end.</summary>
internal sealed class RowSorter(RowOrder order, OperatorMemory memory) : Spillable(memory)
{
    private const int MergedRunsMax = 128;

    private Batch _rows = [];
    private List<RowBuffer>? _runs;

    /// <summary>The number of rows that are not in a run.</summary>
    public int RowsInMemory => _rows.Count;

    public void Add(SqlValue[] row)
    {
        _rows.Add(row);
        Grow(Measure(row) + RowOrder.RowBytes);
    }

    /// <summary>Keeps only the first of the rows in memory, and returns the last that it keeps.</summary>
    public async ValueTask<SqlValue[]> TrimAsync(int count)
    {
        IsPinned = true;
        _rows = (await order.SortAsync(_rows, Memory.Run))[..count];
        Grow(_rows.Sum(MemoryBudget.BytesOf) + (RowOrder.RowBytes * (long)count) - Bytes);
        IsPinned = false;
        return _rows[^1];
    }

    /// <summary>Returns all rows in order, and leaves it empty.</summary>
    public async IAsyncEnumerable<Batch> DrainAsync()
    {
        var last = await SortAsync(writes: _runs is not null);
        (var runs, _runs) = (_runs, null);
        runs?.Add(last);
        while (runs is not null && CountMerged(runs, 0) < runs.Count)
        {
            runs = await MergePassAsync(runs);
        }

        await foreach (var batch in runs is null ? last.DrainAsync() : MergeAsync(runs))
        {
            yield return batch;
        }

        Dispose();
    }

    public override async ValueTask SpillAsync()
    {
        var run = await SortAsync(writes: true);
        (_runs ??= []).Add(run);
    }

    public override void Dispose()
    {
        _runs?.ForEach(static run => run.Dispose());
        _runs = null;
        _rows.Clear();
        base.Dispose();
    }

    // The rows move into a buffer, so that they can still be spilled while the caller reads them.
    private async ValueTask<RowBuffer> SortAsync(bool writes)
    {
        IsPinned = true;
        var (sorted, run) = (await order.SortAsync(_rows, Memory.Run), new RowBuffer(Memory) { WritesAtOnce = writes });
        _rows = [];
        for (var i = 0; i < sorted.Count; i++)
        {
            var before = run.TotalBytes;
            run.Add(sorted[i]);
            sorted[i] = null!;
            Grow(before - run.TotalBytes);
            await Memory.Run.SpendAsync(StatementRun.LightWorkBytes);
        }

        run.EndChunk();
        Grow(-Bytes);
        IsPinned = false;
        return run;
    }

    // A merge holds one chunk of each run.
    private int CountMerged(List<RowBuffer> runs, int start)
    {
        var (count, bytes) = (0, 0L);
        while (start + count < runs.Count && count < MergedRunsMax
            && ((bytes += runs[start + count].LargestChunkBytes) <= Memory.Space.RunBytes || count < 2))
        {
            count++;
        }

        return count;
    }

    // Only neighbours are merged, which keeps the order of equal rows.
    private async ValueTask<List<RowBuffer>> MergePassAsync(List<RowBuffer> runs)
    {
        var merged = new List<RowBuffer>();
        for (int start = 0, count; start < runs.Count; start += count)
        {
            count = CountMerged(runs, start);
            merged.Add(count == 1 ? runs[start] : new(Memory) { WritesAtOnce = true });
            if (count > 1)
            {
                await foreach (var batch in MergeAsync(runs.GetRange(start, count)))
                {
                    merged[^1].AddRange(batch);
                }

                merged[^1].EndChunk();
            }
        }

        return merged;
    }

    private async IAsyncEnumerable<Batch> MergeAsync(List<RowBuffer> runs)
    {
        var (heldBytes, merge) = (runs.Sum(static run => run.LargestChunkBytes), new RunMerge(runs, order, Memory.Run));
        Memory.Add(heldBytes);
        while (merge.Next() is { } batch)
        {
            await Memory.Run.SpendAsync(0);
            yield return batch;
        }

        Memory.Add(-heldBytes);
        runs.ForEach(static run => run.Dispose());
    }
}
