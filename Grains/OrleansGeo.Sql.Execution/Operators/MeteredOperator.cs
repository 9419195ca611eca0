using OrleansGeo.Sql.Planning.Explaining;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Measures one step of a plan for EXPLAIN ANALYZE. Runs for many outer rows wait for one read together, so it counts only while at least
/// one is active, and not for each.
/// </summary>
internal sealed class StepMeter(StatementRun run)
{
    private WorkReading _work;
    private WorkReading _entered;
    private int _active;

    public long Rows { get; set; }

    public long Runs { get; set; }

    public long SpilledBytes { get; set; }

    /// <summary>Null if the step has not run.</summary>
    public MeasuredStep? Result => Runs == 0 ? null : new(Rows, Runs, _work, SpilledBytes);

    /// <summary>Adds the work of a call.</summary>
    public async ValueTask<T> MeasureAsync<T>(Func<ValueTask<T>> call)
    {
        _entered = _active++ == 0 ? run.ReadWork() : _entered;
        try
        {
            return await call();
        }
        finally
        {
            _work += --_active == 0 ? run.ReadWork() - _entered : default;
        }
    }
}

/// <summary>Measures an operator. A partial group counts as one row.</summary>
internal sealed class MeteredOperator(Operator input, StepMeter meter) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        meter.Runs++;
        var metered = frame with
        {
            MergeGroup = frame.MergeGroup + (_ => meter.Rows++),
            CountSpilled = frame.CountSpilled + (bytes => meter.SpilledBytes += bytes),
        };
        await using var batches = input.RunAsync(metered, goal).GetAsyncEnumerator();
        while (await meter.MeasureAsync(batches.MoveNextAsync))
        {
            meter.Rows += batches.Current.Count;
            yield return batches.Current;
        }
    }
}

/// <summary>Measures the reads of a look-up join, which has no operator for its table. Each span counts as a run.</summary>
internal sealed class MeteredSource(IRowSource source, StepMeter meter) : IRowSource
{
    public IRowCursor Open(TableRead read)
    {
        meter.Runs += read.Spans.Count;
        return new Cursor(source.Open(read), meter);
    }

    private sealed class Cursor(IRowCursor cursor, StepMeter meter) : IRowCursor
    {
        public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
        {
            var rows = await meter.MeasureAsync(cursor.NextAsync);
            meter.Rows += rows?.Count ?? 0;
            return rows;
        }

        public void Abandon(int span) => cursor.Abandon(span);

        public ValueTask DisposeAsync() => cursor.DisposeAsync();
    }
}
