using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Answers one call of nextval or setval for the rows that need it, in their order.</summary>
internal sealed class SequenceRunner(SequenceCall call) : IDeferredValues
{
    public Outcome? Shared => null;

    /// <summary>Returns how many rows may be evaluated together, or null if the expressions use no sequence.</summary>
    public static int? RowsMaxOf(IEnumerable<SequenceCall> calls)
    {
        // Rows are evaluated column by column. Two calls for one sequence would get their values in another order than in PostgreSQL.
        var sequences = calls.Select(item => (item.Table.Name, item.Column)).ToList();
        return sequences.Count == 0 ? null : sequences.Distinct().Count() < sequences.Count ? 1 : Operator.BatchRowsMax;
    }

    public Outcome? Recall(SqlValue[] arguments) => null;

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        var sink = frame.Run.Sink;
        var taken = call.Arguments.IsEmpty ? await sink.NextValuesAsync(call.Table, call.Column, requests.Count) : null;
        foreach (var (index, request) in requests.Index())
        {
            request.Row.Known[request.Slot] = new(taken is null ? await SetAsync(sink, request.Arguments) : SqlValue.Int64(taken[index]));
        }
    }

    private async ValueTask<SqlValue> SetAsync(IRowSink sink, SqlValue[] arguments)
    {
        if (Array.Exists(arguments, argument => argument.IsNull))
        {
            return SqlValue.Null;
        }

        await sink.SetSequenceAsync(call.Table, call.Column, arguments[0].AsInt64, arguments[1].IsTrue);
        return arguments[0];
    }
}
