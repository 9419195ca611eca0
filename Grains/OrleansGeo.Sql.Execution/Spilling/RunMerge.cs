namespace OrleansGeo.Sql.Execution;

/// <summary>Merges sorted runs, and takes their rows as it does so. Of equal rows, that of the earlier run comes first.</summary>
internal sealed class RunMerge : IComparer<RunMerge.Head>
{
    private readonly List<RowBuffer> _runs;
    private readonly RowOrder _order;
    private readonly StatementRun _run;
    private readonly (Batch? Rows, int Next)[] _chunks;
    private readonly PriorityQueue<int, Head> _heads;

    public RunMerge(List<RowBuffer> runs, RowOrder order, StatementRun run)
    {
        (_runs, _order, _run, _chunks, _heads) = (runs, order, run, new (Batch?, int)[runs.Count], new(runs.Count, this));
        for (var i = 0; i < runs.Count; i++)
        {
            if (Advance(i) is { } head)
            {
                _heads.Enqueue(i, head);
            }
        }
    }

    /// <summary>Returns the next rows, or null at the end. The end of a slice of work also ends a batch, which bounds its bytes.</summary>
    public Batch? Next()
    {
        var batch = new Batch();
        while (_heads.TryPeek(out var index, out var first))
        {
            batch.Add(first.Row);
            _ = Advance(index) is { } head ? _heads.DequeueEnqueue(index, head) : _heads.Dequeue();
            if (_run.Spend(StatementRun.LightWorkBytes) || batch.Count == Operator.BatchRowsMax)
            {
                break;
            }
        }

        return batch.Count > 0 ? batch : null;
    }

    public int Compare(Head x, Head y) => x.Prefix != y.Prefix ? x.Prefix.CompareTo(y.Prefix)
        : _order.Compare(x.Row, y.Row, _run) is not 0 and var order ? order : x.Run - y.Run;

    private Head? Advance(int index)
    {
        ref var chunk = ref _chunks[index];
        if (chunk.Rows is null || chunk.Next == chunk.Rows.Count)
        {
            chunk = (_runs[index].Take(), 0);
        }

        return chunk.Rows?[chunk.Next++] is { } row ? new(_order.PrefixOf(row), row, index) : null;
    }

    /// <summary>The next row of a run.</summary>
    internal readonly record struct Head(ulong Prefix, SqlValue[] Row, int Run);
}
