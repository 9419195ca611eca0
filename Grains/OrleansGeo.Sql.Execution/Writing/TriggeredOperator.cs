using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Reports the beginning and the end of a write, for the triggers that fire once for each statement.</summary>
internal sealed class TriggeredOperator(Operator write, ImmutableArray<TriggeredWrite> triggered) : Operator
{
    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        foreach (var one in triggered)
        {
            await frame.Run.Triggers.BeginAsync(one, frame.Run.Changes);
        }

        await foreach (var batch in write.RunAsync(frame, goal))
        {
            yield return batch;
        }

        foreach (var one in triggered.Reverse())
        {
            await frame.Run.Triggers.EndAsync(one, frame.Run.Changes);
        }
    }
}
