namespace OrleansGeo.Cli.Moving.Proposing;

/// <summary>The table of the tenants, and the link by which each table of their rows follows its parent. It has no cycle. Pure.</summary>
/// <param name="Root">The table of the tenants.</param>
/// <param name="Parents">The links, by the names of their children.</param>
internal sealed record TenantTree(TableShape Root, IReadOnlyDictionary<string, TableLink> Parents)
{
    /// <summary>Finds the tenants of a schema; null if it seems to have none.</summary>
    public static TenantTree? Find(ImmutableArray<TableShape> tables, TableLinks links)
    {
        if (FindRoot(tables, links) is not { } root)
        {
            return null;
        }

        // A first tree has all tables that can follow. Each table then takes its best parent that is not among its own followers.
        var first = links.Below([root], static link => link.CanFollow);
        var parents = first.ToDictionary(static link => link.Child.Name, StringComparer.Ordinal);
        foreach (var child in first.Select(static link => link.Child))
        {
            parents[child.Name] = links.From(child).Where(link => link.CanFollow && LeadsToRoot(link.Parent.Name, child.Name))
                .OrderBy(link => RankOf(link, root)).ThenBy(static link => link.Parent.Name, StringComparer.Ordinal).First();
        }

        return new(root, parents);

        bool LeadsToRoot(string table, string avoided) =>
            table == root.Name || (table != avoided && parents.TryGetValue(table, out var next) && LeadsToRoot(next.Parent.Name, avoided));
    }

    // A link without nulls places every row. One to the tenant lets each statement that names the tenant stay in its region.
    private static (bool, bool, bool, bool, bool, bool, int) RankOf(TableLink link, TableShape root) => (
        link.IsNullable, link.Parent.Name != root.Name, link.Key is null, !link.LeadsKey, NameHints.IsOfPeople(link.Parent), !link.IsOwning,
        link.Child.Columns.IndexOf(link.Child.ColumnOf(link.Columns[0])!));

    // The table with most tables below it is often not that of the tenants: they refer to their plan, their country or their owner.
    private static TableShape? FindRoot(ImmutableArray<TableShape> tables, TableLinks links)
    {
        var candidates = (
            from table in tables
            where !NameHints.IsOfReferenceData(table)
            let children = links.To(table).Where(static link => link.CanFollow).ToList()
            where children is not []
            let below = links.Below([table], static link => link.CanFollow && !link.IsNullable).Count
            where NameHints.IsOfTenants(table) || (below >= 2 && below * 3 >= tables.Length && MayOwn(table, children, tables.Length))
            orderby NameHints.IsOfTenants(table) descending, below descending, CountTables(children) descending
            select table).ToList();
        var hasGroups = candidates.Exists(NameHints.IsOfGroups);
        return candidates.Find(table => !hasGroups || !NameHints.IsOfPeople(table));
    }

    private static bool MayOwn(TableShape table, List<TableLink> children, int tables) =>
        NameHints.IsOfGroups(table) || NameHints.IsOfPeople(table) || CountTables(children.Where(static link => link.IsOwning)) >= 2
        || CountTables(children.Where(static link => !link.IsNullable)) >= Math.Max(3, (tables + 1) / 2);

    private static int CountTables(IEnumerable<TableLink> links) => links.DistinctBy(static link => link.Child.Name).Count();
}
