using OrleansGeo.Reports;
using OrleansGeo.Schema;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Finds tables that should follow the parent of one of their foreign keys. The evidence does not say where the parents are, so a saving is
/// an upper bound: it assumes that each statement was sent to the region of its parent. Pure.
/// </summary>
internal sealed class FollowingAdvisor(DatabaseSpec database, TableDescriptor[] tables, Evidence evidence)
{
    private readonly Dictionary<long, TableDescriptor> _tables = tables.ToDictionary(static table => table.Id);

    private readonly ILookup<(long Table, string Key), CallsByParent> _calls =
        evidence.Nodes.SelectMany(static node => node.ByParent).ToLookup(static one => (one.Table, one.Key));

    /// <summary>Returns at most one change for each table. The catalog accepts all of them together.</summary>
    public List<TableAdvice> Advise()
    {
        var parents = tables.ToDictionary(static table => table.Id, static table => FollowingKeys.Of(table.Spec)?.Link?.Parent);

        // A row with a null would have no parent, so a key that cannot have one comes first.
        var changes = from table in tables
                      where parents[table.Id] is null && table is { Becomes: null, Spec.Locality: not TableLocality.Global }
                      from key in table.Spec.ForeignKeys
                      let advice = TryFollow(table, key)
                      where advice is not null
                      orderby MayBeNull(table, key), advice.SavedRoundTrips descending, table.Id, table.Spec.ForeignKeys.IndexOf(key)
                      select (Child: table.Id, key.Link!.Parent, Advice: advice);
        var chosen = new List<TableAdvice>();
        foreach (var (child, parent, advice) in changes.ToList())
        {
            if (parents[child] is null && !Reaches(parents, parent, child))
            {
                parents[child] = parent;
                chosen.Add(advice);
            }
        }

        return chosen;
    }

    private static bool MayBeNull(TableDescriptor table, ForeignKeySpec key) => RowReferences.PositionsOf(table, key.Link!.ColumnIds)
        .Select(position => table.Spec.Columns[position]).Any(column => column.Nullable && !table.IsKey(column.Name));

    private static bool Reaches(Dictionary<long, long?> parents, long from, long to) =>
        from == to || (parents.GetValueOrDefault(from) is { } next && Reaches(parents, next, to));

    private static string NameOf(TableDescriptor table, int columnId) => table.Spec.Columns[table.ColumnIds.IndexOf(columnId)].Name;

    private TableAdvice? TryFollow(TableDescriptor table, ForeignKeySpec key)
    {
        CallsByParent[] calls = [.. _calls[(table.Id, key.Name)]];
        if (calls.Length == 0 || key.IsTentative || !_tables.TryGetValue(key.Link!.Parent, out var parent))
        {
            return null;
        }

        // Where other tables follow already, this one was most likely forgotten.
        var savedMin = RowLayout.Of(parent).References.IsOfTenants ? 1 : PlacementAdvisor.SavedMin;
        var (saved, added) = (calls.Sum(static one => one.RoundTrips), AddedRoundTrips(table, calls));
        if (saved - added < savedMin || saved < PlacementAdvisor.HomeGainMin * added || ColumnsOf(table, key, parent) is not { } columns)
        {
            return null;
        }

        return new(
            AdviceKind.Follows, [table.Spec.Name],
            $"The table {table.Spec.Name} refers to {parent.Spec.Name}, but its rows are not kept in the regions of their parents. "
            + $"{evidence.InPeriod}, its reads and writes by key or by parent needed {Advisor.Number(saved)} round trips between regions.",
            $"ALTER TABLE {Advisor.NameInStatement(table)} SET LOCALITY REGIONAL BY ROW "
            + TablePrinter.FollowsOf(columns, Advisor.NameInStatement(parent)),
            saved - added, SavedRowsRead: 0);
    }

    // The other calls from the home region of a table would have to ask all regions.
    private long AddedRoundTrips(TableDescriptor table, CallsByParent[] byParent)
    {
        if (table.Spec.Locality is not TableLocality.Regional)
        {
            return 0;
        }

        var atHome = evidence.Nodes.SelectMany(static node => node.Calls)
            .Where(one => one.Region == table.HomeRegion && one.Kind != TableCallKind.Commit)
            .Where(one => one.Read.Contains(table.Id) || one.Written.Contains(table.Id)).Sum(static one => one.Calls);
        return Math.Max(0, atHome - byParent.Where(one => one.Region == table.HomeRegion).Sum(static one => one.Calls));
    }

    // Returns the columns in the order of the primary key of the parent; null if the catalog would refuse the clause.
    private ImmutableArray<string>? ColumnsOf(TableDescriptor table, ForeignKeySpec key, TableDescriptor parent)
    {
        var byParentColumn = key.Link!.ParentColumnIds.Zip(key.Link.ColumnIds)
            .ToDictionary(pair => NameOf(parent, pair.First), pair => NameOf(table, pair.Second), StringComparer.Ordinal);
        var parentKey = PrimaryKeys.ColumnsOf(parent.Spec);
        if (parentKey.Length != byParentColumn.Count || !parentKey.All(byParentColumn.ContainsKey) || AsByRow(table) is not { } byRow
            || table.Referrers.Any(referrer => ForeignKeyRules.RegionIn(table, referrer.ColumnIds) is not null))
        {
            return null;
        }

        ImmutableArray<string> columns = [.. parentKey.Select(name => byParentColumn[name])];
        var following = FollowingKeys.KeyOf(new(parent.Spec.Name, columns));
        return ForeignKeyRules.TryLink(ref following, byRow, parent) is null ? columns : null;
    }

    // A table that was placed in a region that its rows must not leave stays there.
    private TableDescriptor? AsByRow(TableDescriptor table)
    {
        if (table.Spec.Locality is not TableLocality.Regional { Region: var named })
        {
            return table;
        }

        var (column, none) = (table.IndexOf(ImplicitColumns.Region) < 0 ? ImplicitColumns.Region : ImplicitColumns.OtherRegion, 0L);
        return (named is null || Domicile.RegionsOf(database, named).IsEmpty) && table.IndexOf(column) < 0
            && TableLocalityChanges.Check(table, new(new TableLocality.RegionalByRow(column)), database, ref none, out var after) is null
                ? after
                : null;
    }
}
