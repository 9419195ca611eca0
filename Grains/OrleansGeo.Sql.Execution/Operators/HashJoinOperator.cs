using System.Collections;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

internal sealed record JoinInput(Operator Rows, KeyReader Keys);

/// <summary>
/// A hash join; without keys it is a nested loop. It builds its table from the right input, unless the left one turns out to be much
/// smaller, or to be the only one that fits into memory. If neither fits, it sorts both by their keys, which no skew can defeat.
/// </summary>
/// <param name="isRightKeyed">Whether the right input is a cache with the keys of this join. Its table then serves all runs.</param>
internal sealed class HashJoinOperator(JoinInput left, JoinInput right, KeyComparer comparer, JoinShape shape, bool isRightKeyed) : Operator
{
    /// <summary>The right rows that it reads for each left row, until one input ends.</summary>
    private const int RightLead = 4;

    /// <summary>Whether the result must have the order of the left rows. The table then has the right ones, whatever their size.</summary>
    public bool KeepsOrder { get; init; }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = new OperatorMemory(frame);
        await using var leftSide = new Side(left, frame, memory, KeepsOrder ? goal : AllRows, isLeft: true);
        if (isRightKeyed && right.Rows is CacheOperator cache && await cache.LoadAsync(frame) is { } stored)
        {
            await foreach (var batch in ProbeAsync(frame, leftSide, leftSide.ReadAllAsync(), stored, matched: null))
            {
                yield return batch;
            }

            yield break;
        }

        await using var rightSide = new Side(right, frame, memory, AllRows, isLeft: false);
        var isLimited = goal <= BatchRowsMax;
        Side build;
        if (KeepsOrder)
        {
            build = await ChooseBuildInOrderAsync(leftSide, rightSide);
        }
        else
        {
            build = await ChooseBuildAsync(leftSide, rightSide, memory.Space.BytesMax, isLimited);
        }

        var probe = build.IsLeft ? rightSide : leftSide;
        if (build.Buffered.Count == 0 && !ReturnsUnmatched(probe))
        {
            yield break;
        }

        var table = new KeyedRows(comparer, build.Keys, memory);
        await foreach (var batch in build.ReadAllAsync())
        {
            await table.AddAsync(frame, batch);
        }

        await table.FinishAsync();
        var matched = ReturnsUnmatched(build) || (build.IsLeft && !shape.ReturnsPairs) ? new BitArray(table.Count) : null;
        memory.Add(matched is null ? 0 : table.Count / 8);

        // A small limit ends the join before a sort of the other side would pay, and that side may be endless.
        var sorts = table.IsSorted && probe.Keys.Length > 0 && !isLimited && !KeepsOrder;
        var rows = sorts ? SortAsync(frame, probe, memory) : probe.ReadAllAsync();
        await foreach (var batch in ProbeAsync(frame, probe, rows, table, matched))
        {
            yield return batch;
        }

        var output = new BatchBuilder { CountsBytes = table.IsSorted };
        for (var index = 0; index < matched?.Length; index++)
        {
            await frame.Run.SpendAsync();
            var isReturned = matched[index] == (shape.Kind == JoinKind.Semi);
            if (output.Add(isReturned ? Finish(build, table[index], matched[index]) : null) || (index == table.Count - 1 && output.HasRows))
            {
                yield return output.Take();
            }
        }
    }

    // Without left rows, the rest of the right side is needless.
    private static async ValueTask<Side> ChooseBuildInOrderAsync(Side left, Side right)
    {
        var buildsRight = !await right.BufferAsync() || await left.BufferAsync();
        return buildsRight ? right : left;
    }

    // The right side has a head start, so that a small join returns its rows in the order of the left side. A limited join
    // reads on if neither side fits, because it needs only the side that ends first.
    private static async ValueTask<Side> ChooseBuildAsync(Side left, Side right, long bytesMax, bool isLimited)
    {
        while (true)
        {
            var (leftFits, rightFits) = (left.Buffered.TotalBytes <= bytesMax, right.Buffered.TotalBytes <= bytesMax);
            if (!(leftFits || rightFits || isLimited))
            {
                return right;
            }

            var isRightBehind = right.Buffered.Count <= (RightLead * (long)left.Buffered.Count) + BatchRowsMax;
            var next = (leftFits == rightFits ? isRightBehind : rightFits) ? right : left;
            if (!await next.BufferAsync())
            {
                return next;
            }
        }
    }

    private bool ReturnsUnmatched(Side side) =>
        shape.Kind == JoinKind.Full || (side.IsLeft ? shape.Kind is JoinKind.Left or JoinKind.Anti : shape.Kind == JoinKind.Right);

    // The place of a row with an unknown key does not matter.
    private async IAsyncEnumerable<Batch> SortAsync(Frame frame, Side side, OperatorMemory memory)
    {
        using var sorter = new RowSorter(RowOrder.Of(comparer), memory);
        var key = new SqlValue[side.Keys.Length];
        await foreach (var batch in side.ReadAllAsync())
        {
            foreach (var row in batch)
            {
                sorter.Add([.. side.Keys.Read(frame, row, key) ?? new SqlValue[key.Length], .. row]);
                await frame.Run.SpendAsync();
            }
        }

        await foreach (var batch in sorter.DrainAsync())
        {
            yield return batch.ConvertAll(row => row[key.Length..]);
        }
    }

    private async IAsyncEnumerable<Batch> ProbeAsync(
        Frame frame, Side probe, IAsyncEnumerable<Batch> rows, KeyedRows table, BitArray? matched)
    {
        var output = new BatchBuilder { CountsBytes = table.IsSorted, RowsMax = shape.IsStepwise ? 1 : BatchRowsMax };
        var buffer = new SqlValue[probe.Keys.Length];
        await foreach (var batch in rows)
        {
            foreach (var row in batch)
            {
                var (key, isMatched) = (probe.Keys.Read(frame, row, buffer), false);
                for (var index = table.First(key); index != KeyedRows.End; index = table.Next(index, key))
                {
                    if (!shape.ReturnsPairs && !probe.IsLeft && matched![index])
                    {
                        await frame.Run.SpendAsync(StatementRun.LightWorkBytes);
                        continue;
                    }

                    var (leftRow, rightRow) = probe.IsLeft ? (row, table[index]) : (table[index], row);
                    if (!await shape.MatchesAsync(frame, leftRow, rightRow))
                    {
                        continue;
                    }

                    isMatched = true;
                    matched?[index] = true;
                    if (!shape.ReturnsPairs && probe.IsLeft)
                    {
                        break;
                    }

                    if (shape.ReturnsPairs && output.Add(shape.Combine(leftRow, rightRow)))
                    {
                        yield return output.Take();
                    }
                }

                await frame.Run.SpendAsync();
                if (output.Add(Finish(probe, row, isMatched)))
                {
                    yield return output.Take();
                }
            }

            if (output.HasRows)
            {
                yield return output.Take();
            }
        }
    }

    private SqlValue[]? Finish(Side side, SqlValue[] row, bool isMatched) =>
        side.IsLeft ? shape.FinishLeft(row, isMatched) : shape.FinishRight(row, isMatched);

    private sealed class Side(JoinInput input, Frame frame, OperatorMemory memory, int goal, bool isLeft) : IAsyncDisposable
    {
        private readonly IAsyncEnumerator<Batch> _batches = input.Rows.RunAsync(frame, goal).GetAsyncEnumerator();

        public bool IsLeft => isLeft;

        public KeyReader Keys => input.Keys;

        public RowBuffer Buffered { get; } = new(memory);

        public async ValueTask<bool> BufferAsync()
        {
            if (!await _batches.MoveNextAsync())
            {
                return false;
            }

            Buffered.AddRange(_batches.Current);
            await frame.Run.SpendAsync(0);
            return true;
        }

        public async IAsyncEnumerable<Batch> ReadAllAsync()
        {
            while (Buffered.Take() is { } batch)
            {
                yield return batch;
            }

            while (await _batches.MoveNextAsync())
            {
                yield return _batches.Current;
            }
        }

        public ValueTask DisposeAsync()
        {
            Buffered.Dispose();
            return _batches.DisposeAsync();
        }
    }
}
