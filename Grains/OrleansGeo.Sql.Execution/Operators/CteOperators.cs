using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Gives its body the rows of a common table expression.</summary>
/// <param name="isInvariant">Whether the definition has the same rows in every run of this operator.</param>
internal sealed class WithOperator(WithNode node, Operator definition, Operator body, bool isInvariant) : Operator, IRunState
{
    // A row with effects must not be computed before a reader needs it.
    private readonly bool _isLazy = !node.Writes && node.Definition.HasEffects();
    private Spool? _shared;

    public void Reset() => _shared = null;

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        await using var own = isInvariant ? null : new Spool(definition, frame, _isLazy);
        var spool = own ?? (_shared ??= frame.Run.Keep(new Spool(definition, frame.Detach(), _isLazy)));
        await foreach (var batch in body.RunAsync(frame with { Tables = frame.Tables.SetItem(node.Id, spool) }, goal))
        {
            yield return batch;
        }

        if (node.Writes)
        {
            await spool.FinishAsync();
        }
    }
}

internal sealed class CteScanOperator(int id) : Operator
{
    public override IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal) => frame.Tables[id].ReadAsync(goal);
}

internal sealed class WorkTableOperator(int id) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var rows = frame.WorkTables[id];
        for (var next = 0; next < rows.Count;)
        {
            var batch = rows.Read(next);
            next += batch.Count;
            await frame.Run.SpendAsync(batch.Count * StatementRun.RowWorkBytes);
            yield return batch;
        }
    }
}

/// <summary>Runs a recursion. It returns the rows of each step before it begins the next.</summary>
/// <param name="distinct">The equality of rows, or null for UNION ALL.</param>
internal sealed class RecursiveUnionOperator(int id, Operator anchor, Operator step, KeyComparer? distinct) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = new OperatorMemory(frame);
        using var firsts = distinct is null ? null : new FirstRows([.. Enumerable.Range(0, distinct.Behaviors.Length)], distinct, memory);
        var (input, older) = (anchor.RunAsync(frame, AllRows), default(RowBuffer));
        while (true)
        {
            var newest = new RowBuffer(memory);
            await foreach (var batch in firsts is null ? input : RemoveRepeatedAsync(input, firsts))
            {
                newest.AddRange(batch);
                await frame.Run.SpendAsync(0);
                yield return batch;
            }

            if (newest.Count == 0)
            {
                yield break;
            }

            older?.Dispose();
            older = newest;
            await frame.Run.SpendAsync(8 * StatementRun.RowWorkBytes);
            input = step.RunAsync(frame with { WorkTables = frame.WorkTables.SetItem(id, newest) }, AllRows);
        }
    }

    private static async IAsyncEnumerable<Batch> RemoveRepeatedAsync(IAsyncEnumerable<Batch> input, FirstRows firsts)
    {
        await foreach (var batch in input)
        {
            if (batch.FindAll(firsts.Add) is [_, ..] added)
            {
                yield return added;
            }
        }

        await foreach (var batch in firsts.FlushAsync(isLast: false))
        {
            yield return batch;
        }
    }
}
