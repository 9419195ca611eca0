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
        foreach (var batch in Split(frame.WorkTables[id]))
        {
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
        using var memory = frame.Run.Memory.Reserve();
        var seen = distinct is null ? null : new HashSet<SqlValue[]>(distinct);
        var (input, olderBytes) = (anchor.RunAsync(frame, AllRows), 0L);
        while (true)
        {
            var newest = new Batch();
            await foreach (var batch in input)
            {
                var added = seen is null ? batch : batch.FindAll(seen.Add);
                if (added.Count > 0)
                {
                    memory.Add(added.Sum(MemoryBudget.BytesOf) + (seen is null ? 0 : added.Count * KeyComparer.EntryBytes));
                    newest.AddRange(added);
                    yield return added;
                }
            }

            if (newest.Count == 0)
            {
                yield break;
            }

            memory.Add(seen is null ? -olderBytes : 0);
            olderBytes = memory.Bytes;
            await frame.Run.SpendAsync(8 * StatementRun.RowWorkBytes);
            input = step.RunAsync(frame with { WorkTables = frame.WorkTables.SetItem(id, newest) }, AllRows);
        }
    }
}
