using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Finds the foreign keys and tenants that a plan uses, and counts them for the advice. Pure.</summary>
internal sealed class PlanParents
{
    private static readonly PlanParents s_none = new([], []);

    private readonly (long Table, long Tenants)[] _following;
    private readonly UnfollowedKey[] _unfollowed;

    private PlanParents((long Table, long Tenants)[] following, UnfollowedKey[] unfollowed) =>
        (_following, _unfollowed) = (following, unfollowed);

    public static PlanParents Of(SystemView view, ImmutableArray<PreparedQuery> queries, ImmutableArray<TableDescriptor> tables)
    {
        if (tables.All(static table => table.Spec.ForeignKeys.IsEmpty))
        {
            return s_none;
        }

        PlanNode[] nodes =
            [.. MergeNode.Expand(queries.Where(static query => query.Executes).SelectMany(static query => query.Plan.Descendants()))];
        var following = from table in tables
                        let tenants = NamedTenant.TableFollowedBy(view, table)
                        where tenants is not null
                        select (table.Id, tenants.GetValueOrDefault());
        return new([.. following], [.. tables.SelectMany(table => UnfollowedKeysOf(table, nodes))]);
    }

    /// <summary>Notes the parents that a read or write names in the columns of FOLLOWS, if they are tenants.</summary>
    public void Note(WholeRequest request, TableDescriptor table, List<Datum[]> parents)
    {
        foreach (var (id, tenants) in _following)
        {
            if (id == table.Id)
            {
                request.Tenant.Note(tenants, parents);
            }
        }
    }

    /// <summary>Counts an execution, with its round trips apart from that of its commit.</summary>
    public void AddTo(TableUsage usage, SystemView view, string caller, int roundTrips)
    {
        // A plan outlasts a change of the locality of a parent.
        foreach (var (table, key, saves) in _unfollowed)
        {
            if (view.TableOf(key.Link!.Parent)?.Info.Spec.Locality is TableLocality.RegionalByRow)
            {
                usage.AddCallByParent(table, key.Name, caller, saves ? roundTrips : 0);
            }
        }
    }

    // Returns the foreign keys with which all reads of a table would stay in one region. A read by the primary key does so with any.
    private static IEnumerable<UnfollowedKey> UnfollowedKeysOf(TableDescriptor table, PlanNode[] nodes)
    {
        var layout = RowLayout.Of(table);
        if (table.Spec.ForeignKeys.IsEmpty || table.Spec.Locality is TableLocality.Global || layout.References.Following is not null)
        {
            return [];
        }

        ScanNode[] scans = [.. nodes.OfType<ScanNode>().Where(scan => StoreCatalog.InfoOf(scan.Table).Id == table.Id)];
        var inserts = nodes.OfType<InsertNode>().Any(insert => StoreCatalog.InfoOf(insert.Table).Id == table.Id);
        return from key in table.Spec.ForeignKeys
               let columns = RowReferences.PositionsOf(table, key.Link!.ColumnIds)
               where (inserts || scans.Length > 0) && scans.All(scan => Names(scan, columns) || Names(scan, layout.KeyPositions))
               let saves = table.Spec.Locality is TableLocality.Regional || scans.Any(scan => Names(scan, columns))
                   || (inserts && columns.All(layout.KeyPositions.Contains))
               select new UnfollowedKey(table, key, saves);
    }

    private static bool Names(ScanNode scan, int[] columns) => columns.All(column => scan.Access.Prefix.Concat(scan.Access.Hints).Any(one =>
        one is { Comparison: KeyComparison.Equal, Form: KeyForm.Values or KeyForm.Array, Column.IsPlain: true }
        && one.Column.Column == column));

    // Without Saves, FOLLOWS would leave the cost of the plans as it is.
    private sealed record UnfollowedKey(TableDescriptor Table, ForeignKeySpec Key, bool Saves);
}
