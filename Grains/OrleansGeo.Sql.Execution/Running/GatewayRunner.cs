namespace OrleansGeo.Sql.Execution;

/// <summary>Answers one call of a function of the gateway, or of a routine, for the rows that need it, one after the other.</summary>
/// <param name="call">The function.</param>
/// <param name="recent">Its results; null if it has effects. Each call changes the thread, and a join may need one for each pair.</param>
internal sealed class GatewayRunner(WaitingCall call, RecentOutcomes? recent) : IDeferredValues
{
    public Outcome? Shared => null;

    public Outcome? Recall(SqlValue[] arguments) =>
        call is GatewayCall { Function.IsStrict: true } && Array.Exists(arguments, argument => argument.IsNull) ? new(SqlValue.Null)
        : recent?.Find(arguments);

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        foreach (var request in requests)
        {
            if (recent?.Find(request.Arguments) is not { } outcome)
            {
                outcome = await CallAsync(frame.Run, request.Arguments);
                recent?.Add(request.Arguments, outcome, frame.Run.Memory);
            }

            request.Row.Known[request.Slot] = outcome;
        }
    }

    private async ValueTask<Outcome> CallAsync(StatementRun run, SqlValue[] arguments)
    {
        try
        {
            return new(await run.CallAsync(call, arguments));
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            return new(default, error);
        }
    }
}
