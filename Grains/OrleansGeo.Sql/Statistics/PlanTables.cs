using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql;

/// <summary>Finds the tables that plans use, also through foreign keys. Pure.</summary>
internal static class PlanTables
{
    public static UsedTables Of(ImmutableArray<PreparedQuery> queries)
    {
        var (read, written) = (new List<long>(), new List<long>());
        foreach (var query in queries)
        {
            foreach (var node in query.Plan.Descendants())
            {
                if (node is ScanNode scan)
                {
                    // The locks of rows are at their leaseholder, also in a global table.
                    (query.LocksRows ? written : read).Add(StoreCatalog.InfoOf(scan.Table).Id);
                }
                else if (node is WriteNode write)
                {
                    written.Add(StoreCatalog.InfoOf(write.Table).Id);
                    read.AddRange(CheckedBy(write, StoreCatalog.InfoOf(write.Table)));
                }
            }
        }

        return UsedTables.Of(read, written);
    }

    private static IEnumerable<long> CheckedBy(WriteNode write, TableInfo table) => write switch
    {
        DeleteNode => table.Referrers.Select(static referrer => referrer.Table),
        UpdateNode { Update.Columns: var changed } => table.Spec.ForeignKeys
            .Where(key => key.Columns.Any(column => changed.Contains(table.IndexOf(column)))).Select(static key => key.Link!.Parent),
        _ => table.Spec.ForeignKeys.Select(static key => key.Link!.Parent),
    };
}
