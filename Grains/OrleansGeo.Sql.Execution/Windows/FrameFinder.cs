using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

/// <summary>The rows of a partition from a start to below an end.</summary>
internal readonly record struct RowSpan(int Start, int End)
{
    public int Count => End - Start;

    /// <summary>Returns the rows that are also between two positions. An empty result is the default.</summary>
    public RowSpan Within(int start, int end) =>
        Math.Max(Start, start) < Math.Min(End, end) ? new(Math.Max(Start, start), Math.Min(End, end)) : default;
}

/// <summary>The rows of a frame. Without an exclusion they are all in the first part.</summary>
internal readonly record struct FrameRows(RowSpan Before, RowSpan Current = default, RowSpan After = default)
{
    public int Count => Before.Count + Current.Count + After.Count;

    /// <summary>Returns the position in the partition of a row of the frame, which counts from 0.</summary>
    public int this[int index] => index < Before.Count ? Before.Start + index
        : index < Before.Count + Current.Count ? Current.Start
        : After.Start + (index - Before.Count - Current.Count);
}

/// <summary>Finds the frames of the rows of one partition. The caller asks for the rows in their order.</summary>
internal sealed class FrameFinder(CompiledFrame compiled, SqlValue[] offsets, WindowPartition partition)
{
    private int _start;
    private int _end;

    /// <summary>Begins a partition.</summary>
    public void Reset() => (_start, _end) = (0, 0);

    /// <summary>Tells if later rows of the partition cannot be in the frame of a row. The frame must end at a counted distance.</summary>
    public bool IsKnown(int row, int group)
    {
        var ahead = compiled.Frame.End == FrameBound.Following ? Math.Min(offsets[1].AsInt64, int.MaxValue) : 0;
        return (compiled.Frame.Unit == FrameUnit.Rows ? row + ahead : partition.StartOf(group + ahead + 1)) < partition.Rows.Count;
    }

    public async ValueTask<FrameRows> FindAsync(int row, int group)
    {
        var (frame, count) = (compiled.Frame, partition.Rows.Count);
        _start = await FindEdgeAsync(frame.Start, row, group, isEnd: false);
        _end = await FindEdgeAsync(frame.End, row, group, isEnd: true);
        var all = new RowSpan(_start, _end).Within(0, count);
        var (before, after) = (all.Within(0, partition.StartOf(group)), all.Within(partition.StartOf(group + 1), count));
        return frame.Exclusion switch
        {
            FrameExclusion.NoOthers => new(all),
            FrameExclusion.CurrentRow => new(all.Within(0, row), default, all.Within(row + 1, count)),
            FrameExclusion.Group => new(before, default, after),
            _ => new(before, all.Within(row, row + 1), after),
        };
    }

    // Returns the first row of the frame, or the first row after it.
    private async ValueTask<int> FindEdgeAsync(FrameBound bound, int row, int group, bool isEnd)
    {
        var (rows, offset) = (partition.Rows, offsets[isEnd ? 1 : 0]);
        if (bound is FrameBound.UnboundedPreceding or FrameBound.UnboundedFollowing)
        {
            return bound == FrameBound.UnboundedPreceding ? 0 : rows.Count;
        }

        if (bound == FrameBound.CurrentRow || compiled.Key is not { } key)
        {
            var distance = bound == FrameBound.CurrentRow ? 0 : Math.Min(offset.AsInt64, rows.Count);
            var steps = (bound == FrameBound.Preceding ? -distance : distance) + (isEnd ? 1 : 0);
            return compiled.Frame.Unit == FrameUnit.Rows ? (int)Math.Clamp(row + steps, 0, rows.Count) : partition.StartOf(group + steps);
        }

        // An edge never moves back, so all rows together take one pass.
        var edge = isEnd ? _end : _start;
        while (edge < rows.Count
            && key.Compare(rows[edge], rows[row], offset, bound == FrameBound.Preceding, partition.Run.Context) < (isEnd ? 1 : 0))
        {
            edge++;
            await partition.Run.SpendAsync();
        }

        return edge;
    }
}
