namespace OrleansGeo.Sql.Execution;

/// <summary>Answers one call of pg_sleep for the rows that need it, one after the other.</summary>
internal sealed class SleepRunner : IDeferredValues
{
    // No request lasts so long.
    private const double SecondsMax = 86_400;

    public Outcome? Shared => null;

    public Outcome? Recall(SqlValue[] arguments) => null;

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        foreach (var request in requests)
        {
            var seconds = request.Arguments[0];
            if (!seconds.IsNull && seconds.AsDouble > 0)
            {
                await frame.Run.SleepAsync(TimeSpan.FromSeconds(Math.Min(seconds.AsDouble, SecondsMax)));
            }

            request.Row.Known[request.Slot] = new(seconds.IsNull ? SqlValue.Null : SqlValue.Text(""));
        }
    }
}
