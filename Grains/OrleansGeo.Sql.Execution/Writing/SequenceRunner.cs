using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Answers one call of nextval or setval for the rows that need it, in their order.</summary>
internal sealed class SequenceRunner(SequenceCall call) : IDeferredValues
{
    public Outcome? Shared => null;

    public Outcome? Recall(SqlValue[] arguments) => null;

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        var sink = frame.Run.Sink;
        if (call.Field is { } part)
        {
            var value = part switch
            {
                SequenceField.LastValue => SqlValue.Int64((await sink.ReadSequenceAsync(call.Table, call.Column)).Last),
                SequenceField.IsCalled => SqlValue.Boolean((await sink.ReadSequenceAsync(call.Table, call.Column)).IsCalled),
                _ => SqlValue.Int64(await sink.CurrentValueAsync(part == SequenceField.Currval ? call.Table : null, call.Column)),
            };
            requests.ForEach(request => request.Row.Known[request.Slot] = new(value));
            return;
        }

        if (!call.Arguments.IsEmpty)
        {
            foreach (var request in requests)
            {
                request.Row.Known[request.Slot] = new(await SetAsync(sink, request.Arguments));
            }

            return;
        }

        var taken = await sink.NextValuesAsync(call.Table, call.Column, requests.Count);
        foreach (var (index, request) in requests.Index())
        {
            request.Row.Known[request.Slot] = new(SqlValue.Int64(taken[index]));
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
