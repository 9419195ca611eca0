using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The <see cref="CodeOutline"/> of some routines and of all that they call, with its names resolved. Pure.</summary>
/// <param name="Effects">The work that they may do.</param>
/// <param name="Tables">The tables that they name. The first is probably written, if any is.</param>
/// <param name="Records">The records of the routines, beginning with those of the first ones.</param>
internal sealed record CalledRoutines(CodeEffects Effects, ImmutableArray<TableDescriptor> Tables, ImmutableArray<TableDescriptor> Records)
{
    public bool UsesRows => Effects.HasFlag(CodeEffects.ReadsRows);

    public bool Writes => Effects.HasFlag(CodeEffects.Writes);

    /// <summary>Returns null for no routines.</summary>
    public static CalledRoutines? Of(IEnumerable<SqlRoutine> first, StoreCatalog catalog)
    {
        var all = first.Distinct().Select(routine => (Routine: routine, catalog.Path)).ToList();
        var (effects, tables, seen) = (CodeEffects.None, new List<TableDescriptor>(), all.Select(static one => one.Routine).ToHashSet());
        for (var i = 0; i < all.Count; i++)
        {
            var (routine, path) = all[i];
            path = routine.Syntax.SearchPath is { } own ? SearchPath.Of(own, user: "", catalog.Schemas, path.Temporary) : path;
            var isVolatile = routine.Syntax.Volatility == Volatility.Volatile;
            effects |= routine.Outline.Effects & ~(isVolatile ? CodeEffects.None : CodeEffects.Writes | CodeEffects.ChangesSchema);
            tables.AddRange(routine.Outline.Tables.Select(name => Find(name, path, catalog)).OfType<TableDescriptor>()
                .SelectMany(found => StoredViews.TablesOf(found, catalog)));
            all.AddRange(routine.Outline.Calls.SelectMany(name => RoutineBinder.Find(name, catalog, path)).Where(seen.Add)
                .Select(called => (called, path)));
        }

        var records = all.Select(one => catalog.RecordOfRoutines(one.Routine.Schema, one.Routine.Syntax.Name)!);

        // Code that changes the schema may replace its tables, so its statement must not hold them.
        return all.Count == 0 ? null : new(
            effects,
            effects.HasFlag(CodeEffects.ChangesSchema) ? [] : [.. tables.DistinctBy(static table => table.Id)],
            [.. records.DistinctBy(static one => one.Id)]);
    }

    /// <summary>
    /// Returns the table that records the outcome of a request; null if the routines write nothing. A client may repeat its request after
    /// the function was replaced, so only the record of the function is the same for all attempts. The nodes that share a statement of a
    /// connection compare their versions of that record, and so can use a table that they write anyway.
    /// </summary>
    public TableDescriptor? AnchorFor(bool isOfConnection) =>
        Writes ? (isOfConnection ? Tables.FirstOrDefault() : null) ?? Records[0] : null;

    /// <summary>Returns the table or view that a name means, or null.</summary>
    public static TableDescriptor? Find(TableSyntax name, SearchPath path, StoreCatalog catalog) => path
        .ForRelation(name.Schema?.Text, name.Name.Text)
        .Select(schema => catalog.FindTable(QualifiedNames.Join(schema, name.Name.Text))).OfType<SqlTable>().Select(StoreCatalog.InfoOf)
        .FirstOrDefault();
}
