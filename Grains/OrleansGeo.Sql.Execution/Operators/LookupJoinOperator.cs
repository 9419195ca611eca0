namespace OrleansGeo.Sql.Execution;

/// <summary>Joins a table by its key or an index, with one read for many left rows.</summary>
/// <param name="keepsOrder">
/// Whether the result must have the order of the left rows. The matches of a read are then held until it ends.
/// </param>
internal sealed class LookupJoinOperator(Operator left, ReadBuilder reads, JoinShape shape, bool keepsOrder) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var output = new BatchBuilder();
        await foreach (var rows in GatherAsync(left, frame, goal))
        {
            using var memory = frame.Run.Memory.Reserve();
            var (matched, held) = (new bool[rows.Count], new Batch?[rows.Count]);
            await foreach (var (index, right) in MatchAsync(frame, rows, matched))
            {
                if (keepsOrder)
                {
                    memory.Add(right);
                    (held[index] ??= []).Add(right);
                }
                else if (output.Add(shape.Combine(rows[index], right)))
                {
                    yield return output.Take();
                }
            }

            for (var index = 0; index < rows.Count; index++)
            {
                foreach (var right in held[index] ?? Enumerable.Empty<SqlValue[]>())
                {
                    if (output.Add(shape.Combine(rows[index], right)))
                    {
                        yield return output.Take();
                    }
                }

                if (output.Add(shape.FinishLeft(rows[index], matched[index])) || (index == rows.Count - 1 && output.HasRows))
                {
                    yield return output.Take();
                }
            }
        }
    }

    private async IAsyncEnumerable<(int Left, SqlValue[] Right)> MatchAsync(Frame frame, Batch rows, bool[] matched)
    {
        using var memory = frame.Run.Memory.Reserve();
        var requests = new List<TableRead?>();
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
                foreach (var index in read.FindRequests(right))
                {
                    if ((shape.ReturnsPairs || !matched[index]) && await shape.MatchesAsync(frame, rows[index], right))
                    {
                        matched[index] = true;
                        if (shape.ReturnsPairs)
                        {
                            yield return (index, right);
                        }
                        else
                        {
                            read.Finish(index);
                        }
                    }
                }
            }
        }
    }
}
