using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Answers a <see cref="ParentRegion"/> for all rows of a batch with one call.</summary>
internal sealed class ParentRegionRunner(SqlTable table) : IDeferredValues
{
    private readonly int _width = table.Following!.Value.Columns.Length;

    public Outcome? Shared => null;

    public Outcome? Recall(SqlValue[] arguments) =>
        arguments.AsSpan(1, _width).SequenceEqual(arguments.AsSpan(1 + _width)) ? new(arguments[0]) : null;

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        var regions = await frame.Run.Sink.FindParentsAsync(table, requests.ConvertAll(request => request.Arguments[1..(1 + _width)]));
        foreach (var (request, region) in requests.Zip(regions))
        {
            request.Row.Known[request.Slot] = new(region.IsNull ? request.Arguments[0] : region);
        }
    }
}
