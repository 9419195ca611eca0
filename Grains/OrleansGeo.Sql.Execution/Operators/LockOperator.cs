using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Runs a <see cref="LockNode"/>. It locks no more rows at once than its caller probably needs.</summary>
internal sealed class LockOperator(Operator input, LockNode node, Calculation handles) : Operator
{
    private const int StepRows = 128;

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        var wanted = goal;
        await foreach (var batch in input.RunAsync(frame, goal))
        {
            for (var next = 0; next < batch.Count;)
            {
                var rows = batch.GetRange(next, Math.Clamp(Math.Min(wanted, batch.Count - next), 1, StepRows));
                var stored = rows.ConvertAll(row => handles.Evaluate(frame, row)[0]);
                var isLocked = await frame.Run.Sink.LockAsync(node.Table, stored, node.Locking, node.Strength);
                Batch locked = [.. rows.Where((_, i) => isLocked[i])];
                next += rows.Count;
                wanted = wanted > locked.Count ? wanted - locked.Count : node.IsBelowTies ? 1 : goal;
                await frame.Run.SpendAsync(rows.Count * StatementRun.RowWorkBytes);
                if (locked.Count > 0)
                {
                    yield return locked;
                }
            }
        }
    }
}
