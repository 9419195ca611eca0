namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Computes an aggregate for the frames of one partition. A frame that only grows continues the state of the frame before it. Any other
/// frame is combined from the states of aligned runs of rows, in logarithmic time. An aggregate whose states cannot be combined exactly,
/// such as a sum of floats, reads all rows of such a frame, as in PostgreSQL.
/// </summary>
internal sealed class FrameAggregate(AggregateSlots slots, WindowPartition partition)
{
    /// <summary>The rows of the shortest run. Each level has runs of twice the length.</summary>
    private const int RunRows = 8;

    /// <summary>
    /// The states of runs that are longer than this part of the partition are kept. The others are dropped when there are more than
    /// this: the edges of frames only move forward, and so need them for a short time.
    /// </summary>
    private const int KeptRuns = 4_096;

    private readonly Dictionary<RowSpan, AggregateState> _longRuns = [];
    private readonly Dictionary<RowSpan, AggregateState> _shortRuns = [];
    private AggregateState? _state;
    private bool _hasResult;
    private FrameRows _rows;
    private SqlValue _result;

    public async ValueTask<SqlValue> ComputeAsync(FrameRows rows)
    {
        if (_hasResult && rows == _rows)
        {
            return _result;
        }

        var grows = rows.Count == rows.Before.Count && _rows.Count == _rows.Before.Count
            && rows.Before.Start == _rows.Before.Start && rows.Before.End > _rows.Before.End;
        if (_state is not null && grows)
        {
            await AddRowsAsync(_state, new(_rows.Before.End, rows.Before.End));
        }
        else
        {
            partition.Memory.Add(-_state?.Bytes ?? 0);
            _state = CreateState();
            await AddAsync(_state, rows.Before);
            await AddAsync(_state, rows.Current);
            await AddAsync(_state, rows.After);
        }

        (_rows, _result, _hasResult) = (rows, _state.Result(), true);
        return _result;
    }

    private AggregateState CreateState()
    {
        var state = slots.Call.CreateState();
        partition.Memory.Add(state.Bytes);
        return state;
    }

    // The rows keep their order, because min and max of equal values depend on it.
    // The first frame needs no runs: it may be the only one.
    private async ValueTask AddAsync(AggregateState state, RowSpan rows)
    {
        var next = rows.Start;
        if (rows.Count > 4 * RunRows && _hasResult && (slots.Call.CanMerge || state.CanAbsorb))
        {
            next = (next + RunRows - 1) / RunRows * RunRows;
            await AddRowsAsync(state, rows with { End = next });
            while (next + RunRows <= rows.End)
            {
                var length = RunRows;
                while (next % (2 * length) == 0 && next + (2 * length) <= rows.End)
                {
                    length *= 2;
                }

                await AbsorbAsync(state, new(next, next + length));
                next += length;
            }
        }

        await AddRowsAsync(state, rows with { Start = next });
    }

    private async ValueTask AbsorbAsync(AggregateState state, RowSpan run)
    {
        var runs = IsLong(run) ? _longRuns : _shortRuns;
        if (!runs.TryGetValue(run, out var part))
        {
            partition.Memory.Add(KeyComparer.EntryBytes);
            part = CreateState();
            if (run.Count == RunRows)
            {
                await AddRowsAsync(part, run);
            }
            else
            {
                await AbsorbAsync(part, run with { End = run.Start + (run.Count / 2) });
                await AbsorbAsync(part, run with { Start = run.Start + (run.Count / 2) });
            }

            if (_shortRuns.Count >= Math.Max(KeptRuns, partition.Rows.Count / KeptRuns))
            {
                DropShortRuns(_shortRuns);

                // The partition may have grown since these were kept.
                DropShortRuns(_longRuns);
            }

            runs[run] = part;
        }

        var before = state.Bytes;
        state.Absorb(part);
        partition.Memory.Add(state.Bytes - before);
        await partition.Run.SpendAsync(StatementRun.RowWorkBytes + part.Bytes);
    }

    private bool IsLong(RowSpan run) => run.Count >= partition.Rows.Count / KeptRuns;

    private void DropShortRuns(Dictionary<RowSpan, AggregateState> runs)
    {
        foreach (var (run, state) in runs.Where(one => !IsLong(one.Key)))
        {
            partition.Memory.Add(-KeyComparer.EntryBytes - state.Bytes);
            runs.Remove(run);
        }
    }

    private async ValueTask AddRowsAsync(AggregateState state, RowSpan rows)
    {
        for (var i = rows.Start; i < rows.End; i++)
        {
            var row = partition.Rows[i];
            if (slots.Accepts(row))
            {
                partition.Memory.Add(slots.Add(state, row));
            }

            await partition.Run.SpendAsync(StatementRun.RowWorkBytes + (slots.Arguments is [var first, ..] ? row[first].WorkBytes : 0));
        }
    }
}
