using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

internal sealed class ValuesOperator(Calculation[] rows) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        foreach (var row in rows)
        {
            yield return [await row.EvaluateAsync(frame, [])];
        }
    }
}

internal sealed class ConstantRowsOperator(Batch rows) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        foreach (var batch in Split(rows))
        {
            await frame.Run.SpendAsync(batch.Count * StatementRun.RowWorkBytes);
            yield return batch;
        }
    }
}

/// <summary>Decodes the data of a COPY FROM.</summary>
internal sealed class CopyOperator(CopyLayout layout) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var (decoder, batch) = ((frame.Run.Context.CopyInput ?? new(default)).Open(layout, frame.Run.Context), new Batch());
        while (decoder.Next(frame.Run.Context) is { } row)
        {
            batch.Add(row);
            if (frame.Run.Spend(MemoryBudget.BytesOf(row)) || batch.Count == BatchRowsMax)
            {
                await frame.Run.SpendAsync(0);
                yield return batch;
                batch = [];
            }
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}

/// <summary>Computes the rows of a system table, only as far as they are needed.</summary>
/// <param name="key">Computes the value of the look-up; null if the scan has none.</param>
internal sealed class SystemScanOperator(SystemScanNode scan, Calculation? key) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var table = scan.Table;
        if (table.Live is { } live)
        {
            table = await frame.Run.LoadAsync(live);
        }

        foreach (var rows in table.Read(frame.Run.Context, scan.Positions, EvaluateKey(frame)).Chunk(BatchRowsMax))
        {
            await frame.Run.SpendAsync(rows.Sum(MemoryBudget.BytesOf) + (rows.Length * StatementRun.RowWorkBytes));
            yield return [.. rows];
        }
    }

    private SystemKeyValue? EvaluateKey(Frame frame)
    {
        try
        {
            return key is null ? null : new(scan.Lookup!.Position, key.Evaluate(frame, [])[0]);
        }
        catch (SqlException)
        {
            // The filter reports the error, if it reaches this condition.
            return null;
        }
    }
}

/// <summary>Runs table functions side by side, only as far as their rows are needed.</summary>
/// <param name="arguments">The arguments of each call.</param>
internal sealed class TableFunctionOperator(TableCall[] calls, Calculation[] arguments, bool hasOrdinality) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        // The functions are iterators over values in memory, and hold nothing to dispose.
        var running = new IEnumerator<SqlValue>?[calls.Length];
        using var memory = frame.Run.Memory.Reserve();
        for (var i = 0; i < calls.Length; i++)
        {
            var values = await arguments[i].EvaluateAsync(frame, []);
            memory.Add(values);
            running[i] = calls[i].Run(values, frame.Run.Context).GetEnumerator();
        }

        var batch = new Batch();
        for (var ordinal = 1L; Next(running, ordinal) is { } row; ordinal++)
        {
            batch.Add(row);
            if (frame.Run.Spend(MemoryBudget.BytesOf(row)) || batch.Count == BatchRowsMax || ordinal == goal)
            {
                await frame.Run.SpendAsync(0);
                yield return batch;
                batch = [];
            }
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    private SqlValue[]? Next(IEnumerator<SqlValue>?[] running, long ordinal)
    {
        var (row, hasValue) = (new SqlValue[calls.Length + (hasOrdinality ? 1 : 0)], false);
        for (var i = 0; i < running.Length; i++)
        {
            if (running[i] is { } function && function.MoveNext())
            {
                (row[i], hasValue) = (function.Current, true);
            }
            else
            {
                running[i] = null;
            }
        }

        if (hasOrdinality)
        {
            row[^1] = SqlValue.Int64(ordinal);
        }

        return hasValue ? row : null;
    }
}
