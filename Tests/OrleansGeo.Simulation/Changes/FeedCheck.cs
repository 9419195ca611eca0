using OrleansGeo.Simulation.Checkers;

namespace OrleansGeo.Simulation.Changes;

/// <summary>Checks at the end of a run that a change feed has delivered everything.</summary>
internal static class FeedCheck
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));

    /// <summary>
    /// Lets a reader catch up, and compares its rows with those of the tables. Returns the first difference, or the first acknowledged
    /// write that the reader lacks; null if there is none. No client may write any more.
    /// </summary>
    public static string? Check(
        SimCluster cluster, FeedReader reader, IEnumerable<TableRef> tables, IEnumerable<(string Key, HlcTimestamp Version)> acknowledged)
    {
        var (world, rows, end) = (cluster.World, new List<(string, VersionedRow)>(), HlcTimestamp.Zero);
        var store = cluster.Cluster.Nodes.Values.First(static node => node.Store is not null).Store!;
        foreach (var table in tables)
        {
            var scan = new ScanRequest([], null, null, [], false, GeoLimits.PageRowsMax, null);
            do
            {
                var page = world.RunTask(
                    cluster.Driver, () => store.ScanAsync(table, scan, ReadBound.Strong, s_options, CancellationToken.None), 60_000_000);
                if (!page.IsOk)
                {
                    return $"{table.Table} cannot be read at the end: {page.Error}";
                }

                rows.AddRange(page.Value.Rows.Select(row => (table.Table, row)));
                (scan, end) = (scan with { PageToken = page.Value.Next }, HlcTimestamp.Later(end, page.Meta.ReadTimestamp ?? end));
            }
            while (scan.PageToken is not null);
        }

        var deadline = world.NowMicros + 600_000_000;
        world.RunTask(
            cluster.Driver,
            async () =>
            {
                await reader.RunAsync(() => reader.Resolved >= end || world.NowMicros > deadline);
                return true;
            },
            700_000_000);
        return reader.Resolved < end ? $"a feed has resolved only {reader.Resolved} of {end}; its last error was {reader.LastError}"
            : reader.Compare(rows) ?? acknowledged.Where(write => !reader.Has(write.Key, write.Version))
                .Select(static write => $"the feed lacks the acknowledged write of {write.Key} at {write.Version}").FirstOrDefault();
    }

    /// <summary>Returns the writes of a history that were acknowledged with a version.</summary>
    public static IEnumerable<(string Key, HlcTimestamp Version)> WritesOf(History history) => history.Operations
        .Where(static operation => operation is { IsAcknowledgedWrite: true, Version: not null })
        .Select(static operation => (operation.Key, operation.Version!.Value));
}
