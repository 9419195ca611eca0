using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

internal sealed record JoinInput(Operator Rows, KeyReader Keys);

/// <summary>
/// A hash join; without keys it is a nested loop. There are no statistics, so it reads both inputs in turn, and builds its table from the
/// one that ends first.
/// </summary>
/// <param name="isRightKeyed">Whether the right input is a cache with the keys of this join. Its table then serves all runs.</param>
internal sealed class HashJoinOperator(JoinInput left, JoinInput right, KeyComparer comparer, JoinShape shape, bool isRightKeyed) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        await using var leftSide = new Side(left, frame, isLeft: true);
        if (isRightKeyed && right.Rows is CacheOperator cache && await cache.LoadAsync(frame) is { } stored)
        {
            await foreach (var batch in ProbeAsync(frame, leftSide, stored, matched: null))
            {
                yield return batch;
            }

            yield break;
        }

        await using var rightSide = new Side(right, frame, isLeft: false);

        // The right side has a head start, so that a small join returns its rows in the order of the left side.
        Side build;
        do
        {
            build = rightSide.Buffered.Count <= leftSide.Buffered.Count + BatchRowsMax ? rightSide : leftSide;
        }
        while (await build.BufferAsync());

        var probe = build.IsLeft ? rightSide : leftSide;
        var needsProbe = shape.Kind == JoinKind.Full
            || (probe.IsLeft ? shape.Kind is JoinKind.Left or JoinKind.Anti : shape.Kind == JoinKind.Right);
        if (build.Buffered.Count == 0 && !needsProbe)
        {
            yield break;
        }

        var table = new KeyedRows(comparer, build.Memory);
        foreach (var row in build.Buffered)
        {
            table.Add(row, build.Keys.Read(frame, row));
            await frame.Run.SpendAsync();
        }

        var matched = new bool[table.Rows.Count];
        await foreach (var batch in ProbeAsync(frame, probe, table, matched))
        {
            yield return batch;
        }

        var output = new BatchBuilder();
        for (var index = 0; index < matched.Length; index++)
        {
            if (output.Add(Finish(build, table.Rows[index], matched[index])) || (index == matched.Length - 1 && output.HasRows))
            {
                await frame.Run.SpendAsync(BatchRowsMax * StatementRun.RowWorkBytes);
                yield return output.Take();
            }
        }
    }

    private async IAsyncEnumerable<Batch> ProbeAsync(Frame frame, Side probe, KeyedRows table, bool[]? matched)
    {
        var output = new BatchBuilder();
        await foreach (var batch in probe.ReadAllAsync())
        {
            foreach (var row in batch)
            {
                var isMatched = false;
                foreach (var index in table.Find(probe.Keys.Read(frame, row)))
                {
                    var (leftRow, rightRow) = probe.IsLeft ? (row, table.Rows[index]) : (table.Rows[index], row);
                    frame.Run.Spend(8);
                    if ((!shape.ReturnsPairs && !probe.IsLeft && matched![index]) || !await shape.MatchesAsync(frame, leftRow, rightRow))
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

    private sealed class Side(JoinInput input, Frame frame, bool isLeft) : IAsyncDisposable
    {
        private readonly IAsyncEnumerator<Batch> _batches = input.Rows.RunAsync(frame, AllRows).GetAsyncEnumerator();

        public bool IsLeft => isLeft;

        public KeyReader Keys => input.Keys;

        public Batch Buffered { get; private set; } = [];

        public MemoryBudget.Reservation Memory { get; } = frame.Run.Memory.Reserve();

        public async ValueTask<bool> BufferAsync()
        {
            if (!await _batches.MoveNextAsync())
            {
                return false;
            }

            Memory.Add(_batches.Current.Sum(MemoryBudget.BytesOf));
            Buffered.AddRange(_batches.Current);
            return true;
        }

        public async IAsyncEnumerable<Batch> ReadAllAsync()
        {
            foreach (var batch in Split(Buffered))
            {
                yield return batch;
            }

            Buffered = [];
            Memory.Clear();
            while (await _batches.MoveNextAsync())
            {
                yield return _batches.Current;
            }
        }

        public ValueTask DisposeAsync()
        {
            Memory.Dispose();
            return _batches.DisposeAsync();
        }
    }
}
