namespace OrleansGeo.Sql.Execution;

/// <summary>Answers one call of a function of the gateway for the rows that need it, one after the other.</summary>
internal sealed class GatewayRunner(GatewayFunction function) : IDeferredValues
{
    public Outcome? Shared => null;

    public Outcome? Recall(SqlValue[] arguments) => Array.Exists(arguments, argument => argument.IsNull) ? new(SqlValue.Null) : null;

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        foreach (var request in requests)
        {
            request.Row.Known[request.Slot] = await CallAsync(frame.Run, request.Arguments);
        }
    }

    private async ValueTask<Outcome> CallAsync(StatementRun run, SqlValue[] arguments)
    {
        try
        {
            return new(await run.CallAsync(function, arguments));
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            return new(default, error);
        }
    }
}
