namespace OrleansGeo.Sql.Execution;

/// <summary>An aggregate whose arguments, filter and sort keys are slots of the input row.</summary>
/// <param name="Filter">The slot of the filter, or -1.</param>
/// <param name="Distinct">The equality of the arguments, or null without DISTINCT.</param>
/// <param name="Order">The order in which the aggregate takes the rows, or null.</param>
internal sealed record AggregateSlots(AggregateCall Call, int[] Arguments, int Filter, KeyComparer? Distinct, RowOrder? Order)
{
    private readonly SqlValue[] _arguments = new SqlValue[Arguments.Length];

    public bool Accepts(SqlValue[] row) => Filter < 0 || row[Filter].IsTrue;

    /// <summary>Adds a row to a state, and returns the bytes by which the state has grown.</summary>
    public long Add(AggregateState state, SqlValue[] row)
    {
        var before = state.Bytes;
        state.Add(KeyComparer.Pick(row, Arguments, _arguments));
        return state.Bytes - before;
    }
}

/// <summary>Groups rows. Unless it spills, it returns the groups in the order of their first rows.</summary>
/// <param name="inputOrder">The order of the input, by some of the keys or by none. The groups always keep it.</param>
internal sealed class AggregateOperator(
    Operator input, int[] keys, KeyComparer comparer, AggregateSlots[] aggregates, RowOrder inputOrder) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = new OperatorMemory(frame);
        using var groups = new GroupTable(keys, comparer, aggregates, inputOrder, memory);
        await foreach (var batch in input.RunAsync(frame with { MergeGroup = groups.Merge }, AllRows))
        {
            foreach (var row in batch)
            {
                groups.Add(row);
                await frame.Run.SpendAsync(MemoryBudget.BytesOf(row) + (16 * aggregates.Length));
            }
        }

        var output = new Batch();
        await foreach (var group in groups.DrainAsync())
        {
            var row = await group.FinishAsync(aggregates, memory);
            output.Add(row);
            if (frame.Run.Spend(MemoryBudget.BytesOf(row)) || output.Count == BatchRowsMax)
            {
                await frame.Run.SpendAsync(0);
                yield return output;
                output = [];
            }
        }

        if (output.Count > 0)
        {
            yield return output;
        }
    }
}
