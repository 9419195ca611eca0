using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Finds the tables that plans use, also through foreign keys. Pure.</summary>
internal static class PlanTables
{
    public static UsedTables Of(SystemView view, ImmutableArray<PreparedQuery> queries)
    {
        var used = new UsedTablesBuilder(view);
        var nodes = queries.Where(static query => query.Executes).SelectMany(static query => query.Plan.Descendants());
        foreach (var node in MergeNode.Expand(nodes))
        {
            switch (node)
            {
                case ScanNode scan:
                    used.AddRead(StoreCatalog.InfoOf(scan.Table));
                    break;
                case LockNode locking:
                    used.AddLock(StoreCatalog.InfoOf(locking.Table));
                    break;
                case InsertNode insert:
                    used.AddInsert(StoreCatalog.InfoOf(insert.Table));
                    used.AddUpdate(StoreCatalog.InfoOf(insert.Table), insert.OnConflict?.Update.Columns ?? []);
                    break;
                case UpdateNode update:
                    used.AddUpdate(StoreCatalog.InfoOf(update.Table), update.Update.Columns);
                    break;
                case DeleteNode delete:
                    used.AddDelete(StoreCatalog.InfoOf(delete.Table));
                    break;
                default:
                    break;
            }
        }

        return used.Build();
    }
}
