using OrleansGeo.Schema;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Gives the views of a catalog to the binder, and tells what a plan with them relies on. Pure.</summary>
internal static class StoredViews
{
    /// <summary>Test builds only: a node does not ask whether a view without tables was replaced.</summary>
    public const string BugTrustsViewWithoutTables = "views.trusts-view-without-tables";

    /// <summary>Returns a view with the definition that it has at the timestamp of the statements.</summary>
    public static SqlTable Describe(TableRecord view, StoreCatalog catalog)
    {
        var objects = ObjectGraph.Of(catalog.View, view.Info.Database);
        var spec = Then(view.Info).Spec;
        var table = new ViewTexts(spec.View!, identity => objects.FindRecord(identity) is { } today ? Then(today) : null)
            .Describe(spec.Name);
        var routines =
            from use in spec.Uses
            from routine in StoredRoutines.In(objects.FindRecord(use.Record)?.Spec)
            select (routine.Schema, routine.Syntax.Name, use.Part);
        return table with { View = table.View! with { Routines = routines.ToHashSet() }, Triggers = StoredTriggers.KindsOf(view.Info) };

        TableDescriptor Then(TableDescriptor today) =>
            catalog.Past is not { } past || today.Spec.Kind is not (RecordKind.Table or RecordKind.View)
            ? today : past.DefinitionOf(catalog.View.Tables[(today.Database, today.Spec.Name)]);
    }

    /// <summary>Returns the tables that have the rows of a table or view. It looks them up, so that kept plans follow them.</summary>
    public static IEnumerable<TableDescriptor> TablesOf(TableDescriptor relation, StoreCatalog catalog) =>
        relation.Spec.View is null ? [relation]
        : ObjectGraph.Of(catalog.View, relation.Database).SourcesOf(relation).Where(static one => one.Spec.Kind == RecordKind.Table)
            .Select(table => StoreCatalog.InfoOf(catalog.FindTable(table.Spec.Name)!));

    /// <summary>Returns the columns of a view; null if its query does not fit its tables.</summary>
    public static ImmutableArray<PlanColumn>? TryBind(SqlTable view, ISqlCatalog catalog)
    {
        try
        {
            return ViewBinder.BindAlone(view.View!, catalog, new()).Columns;
        }
        catch (SqlException)
        {
            return null;
        }
    }

    /// <summary>
    /// True if a plan has a view, but reads and writes none of its tables. No range would then refuse a node that has missed a change.
    /// </summary>
    public static bool NeedPresentCatalog(StoreCatalog catalog, ImmutableArray<PreparedQuery> queries, CalledRoutines? routines)
    {
        foreach (var (_, record) in catalog.Named)
        {
            if (record is { Spec.Kind: RecordKind.View } && !UsesTableOf(record, catalog, queries, routines))
            {
                return catalog.Past is null && !PlantedBug.Is(BugTrustsViewWithoutTables);
            }
        }

        return false;
    }

    private static bool UsesTableOf(
        TableDescriptor view, StoreCatalog catalog, ImmutableArray<PreparedQuery> queries, CalledRoutines? routines)
    {
        var used = queries.SelectMany(static query => query.Plan.Descendants())
            .Select(static node => (node as ScanNode)?.Table ?? (node as InsertNode)?.Table).OfType<SqlTable>()
            .Select(StoreCatalog.InfoOf).Concat(routines?.Tables ?? []).Select(static table => table.Identity).ToHashSet();
        return ObjectGraph.Of(catalog.View, view.Database).SourcesOf(view).Exists(source => used.Contains(source.Identity));
    }
}
