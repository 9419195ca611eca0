namespace OrleansGeo.Sql.Execution;

/// <summary>Joins a table by its key or an index, with one read for many left rows.</summary>
/// <param name="keepsOrder">
/// Whether the result must have the order of the left rows. The matches of a read are then held until it ends.
/// </param>
internal sealed class LookupJoinOperator(Operator left, ReadBuilder reads, JoinShape shape, bool keepsOrder) : Operator
{
    /// <summary>The number of left rows after which the others go into a hash join, and the function that creates it; or null.</summary>
    public (long AfterRows, Func<Operator, Operator> Create)? Fallback { get; init; }

    /// <summary>Measures the reads of the table, or null.</summary>
    public StepMeter? Meter { get; init; }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var lookups = Meter is null ? frame : frame with { Source = new MeteredSource(frame.Source, Meter) };
        await using var gathered = GatherAsync(left, frame, goal).GetAsyncEnumerator();
        for (var count = 0L; await gathered.MoveNextAsync(); count += gathered.Current.Count)
        {
            var rest = count >= Fallback?.AfterRows ? Fallback.Value.Create(new RemainingRows(gathered)) : null;
            await foreach (var batch in rest?.RunAsync(frame, goal) ?? JoinAsync(lookups, gathered.Current))
            {
                yield return batch;
            }

            if (rest is not null)
            {
                yield break;
            }
        }
    }

    private async IAsyncEnumerable<Batch> JoinAsync(Frame frame, Batch rows)
    {
        var (output, matched, finished) = (new BatchBuilder { CountsBytes = keepsOrder }, new bool[rows.Count], 0);
        using var memory = keepsOrder ? new OperatorMemory(frame) : null;
        using var sorter = memory is null ? null : new RowSorter(RowOrder.ByNumber, memory);
        await foreach (var batch in MatchAsync(frame, rows, matched, output, sorter))
        {
            yield return batch;
        }

        await foreach (var batch in sorter?.DrainAsync() ?? AsyncEnumerable.Empty<Batch>())
        {
            foreach (var match in batch)
            {
                var index = (int)match[0].AsInt64;
                for (; finished < index; finished++)
                {
                    output.Add(shape.FinishLeft(rows[finished], matched[finished]));
                }

                if (output.Add(shape.Combine(rows[index], match[1..])))
                {
                    yield return output.Take();
                }
            }
        }

        for (; finished < rows.Count; finished++)
        {
            if (output.Add(shape.FinishLeft(rows[finished], matched[finished])) || (finished == rows.Count - 1 && output.HasRows))
            {
                yield return output.Take();
            }
        }
    }

    // Adds the pairs to the output, and returns its full batches. A sorter gets the right rows instead, after the numbers of the left ones.
    private async IAsyncEnumerable<Batch> MatchAsync(Frame frame, Batch rows, bool[] matched, BatchBuilder output, RowSorter? sorter)
    {
        using var memory = frame.Run.Memory.Reserve();
        var requests = new List<TableRead?>(rows.Count);
        foreach (var row in rows)
        {
            requests.Add(await reads.BuildAsync(frame, row, shape.ReturnsPairs ? AllRows : 1, memory));
        }

        if (requests.TrueForAll(request => request is null))
        {
            yield break;
        }

        await using var read = new MergedRead(frame, requests);
        while (read.IsNeeded && await read.NextAsync() is { } batch)
        {
            foreach (var right in batch)
            {
                var found = read.FindRequests(right);
                for (var i = 0; i < found.Count; i++)
                {
                    var index = found[i];
                    if ((!shape.ReturnsPairs && matched[index]) || !await shape.MatchesAsync(frame, rows[index], right))
                    {
                        continue;
                    }

                    matched[index] = true;
                    if (!shape.ReturnsPairs)
                    {
                        read.Finish(index);
                    }
                    else if (sorter is not null)
                    {
                        sorter.Add([SqlValue.Int64(index), .. right]);
                    }
                    else if (output.Add(shape.Combine(rows[index], right)))
                    {
                        yield return output.Take();
                    }
                }
            }
        }
    }

    /// <summary>The current batch of an input, and all that follow.</summary>
    private sealed class RemainingRows(IAsyncEnumerator<Batch> batches) : Operator
    {
        public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
        {
            do
            {
                yield return batches.Current;
            }
            while (await batches.MoveNextAsync());
        }
    }
}
