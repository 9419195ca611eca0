namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Groups an input that is sorted by some of the keys. It cuts the rows into pieces that share no group, and aggregates one piece after the
/// other. So the first groups leave before the input has ended.
/// </summary>
/// <param name="order">The order of the input.</param>
/// <param name="aggregate">Returns the aggregate over some rows.</param>
internal sealed class StreamingAggregateOperator(Operator input, RowOrder order, Func<Operator, Operator> aggregate) : Operator
{
    /// <summary>The guess at the rows of a group.</summary>
    private const long RowsPerGroup = 4;

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        await using var batches = input.RunAsync(frame, (int)Math.Min((goal * RowsPerGroup) + 1, AllRows)).GetAsyncEnumerator();
        var pieces = new Pieces(batches, order);
        var groups = aggregate(pieces);
        while (!pieces.HasEnded)
        {
            await foreach (var batch in groups.RunAsync(frame, goal))
            {
                yield return batch;
            }
        }
    }

    /// <summary>Each run returns the next piece. It ends within the first batch in which the keys change.</summary>
    private sealed class Pieces(IAsyncEnumerator<Batch> batches, RowOrder order) : Operator
    {
        private Batch? _begun;

        public bool HasEnded { get; private set; }

        public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
        {
            var previous = _begun?[^1];
            if (_begun is not null)
            {
                yield return _begun;
            }

            while (await batches.MoveNextAsync())
            {
                var batch = batches.Current;
                var complete = batch.FindLastIndex(row => order.Compare(row, batch[^1]) != 0) + 1;
                if (complete == 0 && (previous is null || order.Compare(previous, batch[^1]) == 0))
                {
                    previous = batch[^1];
                    yield return batch;
                    continue;
                }

                _begun = batch[complete..];
                if (complete > 0)
                {
                    yield return batch[..complete];
                }

                yield break;
            }

            HasEnded = true;
        }
    }
}
