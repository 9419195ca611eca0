using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using ChangesOfTable = System.Linq.IGrouping<long, (int Index, OrleansGeo.Sql.Execution.RowChange Item)>;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Orders the tables that one statement writes, by their first changes. But the new parents of new rows of a tenant come before these rows:
/// a key that contains its parent is checked in one region only if that parent is known (<see cref="LocalValues"/>). Pure.
/// </summary>
internal static class TableOrder
{
    /// <summary>Returns the changes of each table, with their positions in the statement.</summary>
    public static List<ChangesOfTable> Of(IReadOnlyList<RowChange> changes)
    {
        List<ChangesOfTable> tables = [.. changes.Index().GroupBy(static change => StoreCatalog.InfoOf(change.Item.Table).Id)];
        if (tables.Count < 2)
        {
            return tables;
        }

        var (ordered, seen) = (new List<ChangesOfTable>(tables.Count), new HashSet<long>());
        tables.ForEach(Add);
        return ordered;

        void Add(ChangesOfTable table)
        {
            if (!seen.Add(table.Key))
            {
                return;
            }

            foreach (var key in RowLayout.Of(StoreCatalog.InfoOf(table.First().Item.Table)).References.OtherKeys)
            {
                if (tables.Find(one => one.Key == key.Link!.Parent) is { } parent && OnlyInserts(parent) && OnlyInserts(table))
                {
                    Add(parent);
                }
            }

            ordered.Add(table);
        }
    }

    private static bool OnlyInserts(ChangesOfTable table) => table.All(static change => change.Item is RowChange.Insert);
}
