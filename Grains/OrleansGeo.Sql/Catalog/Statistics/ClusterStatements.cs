using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Adds up the figures of statements from all nodes. The limit of each node bounds the result.</summary>
internal static class ClusterStatements
{
    /// <summary>Returns the statements of one database, or of all for null. Those with the most time come first.</summary>
    public static async Task<ImmutableArray<StatementFigures>> ReadAsync(GatewayServices core, NodePoll nodes, long? database)
    {
        var answers = await nodes.AskAllAsync(new GetNodeStatements(database));
        return await core.Host.ScanBesideAsync(() => Merge(answers.SelectMany(static answer => answer.Value?.Items ?? [])));
    }

    /// <summary>Pure.</summary>
    public static ImmutableArray<StatementFigures> Merge(IEnumerable<StatementFigures> ofNodes) =>
    [
        .. ofNodes.GroupBy(static one => (one.Database, one.Id)).Select(static same => same.Aggregate(Add))
            .Where(static one => one.Calls + one.Errors > 0)
            .OrderByDescending(static one => one.TotalMs + one.ErrorMs).ThenBy(static one => (one.Database, one.Id)),
    ];

    private static StatementFigures Add(StatementFigures a, StatementFigures b) => a with
    {
        Calls = a.Calls + b.Calls,
        Errors = a.Errors + b.Errors,
        Rows = a.Rows + b.Rows,
        RowsRead = a.RowsRead + b.RowsRead,
        Retries = a.Retries + b.Retries,
        TotalMs = a.TotalMs + b.TotalMs,
        MinMs = a.Calls == 0 || (b.Calls > 0 && b.MinMs < a.MinMs) ? b.MinMs : a.MinMs,
        MaxMs = Math.Max(a.MaxMs, b.MaxMs),
        SquaredMs = a.SquaredMs + b.SquaredMs,
        ErrorMs = a.ErrorMs + b.ErrorMs,
        Regions =
        [
            .. a.Regions.Concat(b.Regions).GroupBy(static one => one.Region, StringComparer.Ordinal)
                .Select(static same => new RegionCalls(
                    same.Key, same.Sum(static one => one.Calls), same.Sum(static one => one.RoundTrips),
                    same.Sum(static one => one.TotalMs)))
                .OrderBy(static one => one.Region, StringComparer.Ordinal),
        ],
    };
}
