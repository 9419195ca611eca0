using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Computes one window function for the rows of a partition. The caller asks for the rows in their order.</summary>
/// <param name="offsets">The offsets of the frame.</param>
internal sealed class WindowFunction(WindowSlots slots, WindowPartition partition, SqlValue[] offsets)
{
    private readonly FrameFinder _frames = new(slots.Frame, offsets, partition);
    private FrameAggregate? _aggregate = CreateAggregate(slots, partition);
    private (int FirstRow, long Count)? _buckets;

    private int RowCount => partition.Rows.Count;

    /// <summary>Begins the next partition.</summary>
    public void Reset()
    {
        (_aggregate, _buckets) = (CreateAggregate(slots, partition), null);
        _frames.Reset();
    }

    /// <summary>Tells if later rows cannot change the result for a row. The function must not need whole partitions.</summary>
    public bool IsKnown(int row, int group) => slots.Kind switch
    {
        WindowKind.Lag or WindowKind.Lead => !(TargetOf(row) >= RowCount),
        _ => slots.Kind.NumbersRows() || _frames.IsKnown(row, group),
    };

    public async ValueTask<SqlValue> ComputeAsync(int row, int group) => slots.Kind switch
    {
        WindowKind.Aggregate => await _aggregate!.ComputeAsync(await _frames.FindAsync(row, group)),
        WindowKind.RowNumber or WindowKind.Rank or WindowKind.DenseRank => SqlValue.Int64(partition.NumberOf(slots.Kind, row, group)),
        WindowKind.PercentRank => SqlValue.Double((double)partition.StartOf(group) / Math.Max(1, RowCount - 1)),
        WindowKind.CumeDist => SqlValue.Double((double)partition.StartOf(group + 1) / RowCount),
        WindowKind.Ntile => BucketOf(row),
        WindowKind.Lag or WindowKind.Lead => Shift(row),
        _ => Pick(await _frames.FindAsync(row, group), row),
    };

    private static FrameAggregate? CreateAggregate(WindowSlots slots, WindowPartition partition) =>
        slots.Aggregate is null ? null : new(slots.Aggregate, partition);

    private SqlValue Argument(int row, int index) => partition.Rows[row][slots.Arguments[index]];

    private long? TargetOf(int row) => (slots.Arguments.Length > 1 ? Argument(row, 1) : SqlValue.Int64(1)) is { IsNull: false } offset
        ? (slots.Kind == WindowKind.Lag ? row - offset.AsInt64 : row + offset.AsInt64)
        : null;

    private SqlValue Shift(int row) => TargetOf(row) is not { } target ? default
        : target >= 0 && target < RowCount ? Argument((int)target, 0)
        : slots.Arguments.Length > 2 ? Argument(row, 2) : default;

    private SqlValue Pick(FrameRows frame, int row)
    {
        long number = slots.Kind == WindowKind.FirstValue ? 1 : frame.Count;
        if (slots.Kind == WindowKind.NthValue)
        {
            if (Argument(row, 1) is { IsNull: false, AsInt64: <= 0 })
            {
                throw new SqlException(SqlStates.InvalidNthValue, "argument of nth_value must be greater than zero");
            }

            number = Argument(row, 1).AsInt64;
        }

        return number >= 1 && number <= frame.Count ? Argument(frame[(int)number - 1], 0) : default;
    }

    // The first argument that is not null holds for the rest of the partition. The first buckets take the remaining rows.
    private SqlValue BucketOf(int row)
    {
        if (_buckets is null && Argument(row, 0) is { IsNull: false, AsInt64: var given })
        {
            if (given <= 0)
            {
                throw new SqlException(SqlStates.InvalidNtile, "argument of ntile must be greater than zero");
            }

            _buckets = (row, given);
        }

        if (_buckets is not var (first, count))
        {
            return default;
        }

        var (position, (size, larger)) = (row - first, Math.DivRem(RowCount, count));
        return SqlValue.Int64(1 + (position < larger * (size + 1) ? position / (size + 1) : (position - larger) / size));
    }
}
