using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Api.Model;

// The model has all data on one node, so requests cost no round trips.
public sealed partial class ModelGeoStore
{
    /// <summary>The last explain request.</summary>
    public ExplainRequest? LastExplained { get; private set; }

    public Task<GeoResult<Explanation>> ExplainAsync(ExplainRequest request, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            LastExplained = request;
            var tables = request switch
            {
                ExplainRequest.Read read => [read.Table],
                ExplainRequest.Scan scan => [scan.Table],
                ExplainRequest.Write write => [write.Table],
                ExplainRequest.NewRow insert => [insert.Table],
                ExplainRequest.Transact { Transaction: var steps } all => steps.Reads.Select(static read => read.Table)
                    .Concat(steps.Writes.Select(static write => write.Table)).Distinct().Select(table => new TableRef(all.Database, table)),
                _ => Array.Empty<TableRef>(),
            };
            var ranges = new List<ExplainedRange>();
            foreach (var table in tables)
            {
                if (WithTable(table, found => Given(found.Info.ToInfo())) is { IsOk: false } refused)
                {
                    return Refused<Explanation>(refused.Error!);
                }

                var name = $"{table.Database}.{table.Table}";
                ranges.AddRange(_ranges.Values.Where(range => range.Table == name).Select(
                    static range => new ExplainedRange(range.Id, range.Table, "n1", "us-east1", "n1", "us-east1")));
            }

            return Given(new Explanation(
                $"{request.GetType().Name} {ranges[0].Table}", "One node holds everything.", "n1", "us-east1", 0, 0,
                [new("ask n1", ranges[0].Id, "us-east1", "us-east1", 0, 0)], [.. ranges], null));
        });
}
