using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// Gives the records of a change outside of a draft the present definitions of their enums and domains. A table that comes back or is
/// restored may have earlier ones. <see cref="UseLinks"/> then excludes concurrent changes of these types. Pure.
/// </summary>
internal static class TypeLinks
{
    /// <summary>Test builds only: a table that comes back keeps the definitions that its types had at its drop.</summary>
    public const string BugKeepsOldCopies = "types.keeps-old-copies";

    /// <summary>Returns the writes with these definitions, or the refusal.</summary>
    public static (CatalogPlan? Plan, GeoError? Error) Follow(SystemView view, ImmutableArray<KeyWrite> writes)
    {
        var written = writes.Index()
            .Where(static one => ForeignKeyRecords.NameOf(one.Item.Key) is { } name && !UnfinishedTables.IsName(name.Table))
            .Select(static one => (one.Index, Table: ForeignKeyRecords.TableOf(one.Item)!)).Where(static one => one.Table is not null)
            .ToList();
        var byIdentity = written.ToLookup(static one => one.Table.Identity, static one => one.Table);
        foreach (var (index, table) in PlantedBug.Is(BugKeepsOldCopies) ? [] : written)
        {
            var objects = ObjectGraph.Of(view, table.Database);
            var copies = new TypeCopies(Find);
            if (Check(table, Find, out var changes) is { } error)
            {
                return (null, error);
            }

            var isOutdated = Array.Exists(changes, static type => type is not null) || copies.ChangesInExpressions(table).Any();
            var next = isOutdated ? IndexSteps.Newer(table) with { Spec = copies.Updated(table, changes) } : table;

            // The database may have got a region while the table was dropped.
            var regions = view.Databases.GetValueOrDefault(table.Database)?.Spec.Regions ?? [];
            if (RegionTypes.CheckLabels(next.Spec, next.Spec.Locality, regions) is { } lacking)
            {
                return (null, lacking);
            }

            if (isOutdated)
            {
                writes = writes.SetItem(index, writes[index] with { Value = SystemRecords.Encode(next) });
            }

            TableDescriptor? Find(long identity) => byIdentity[identity].FirstOrDefault() ?? objects.FindRecord(identity);
        }

        return (new(writes), null);
    }

    /// <summary>Returns null if a table can get the present definitions without a look at its rows.</summary>
    /// <param name="table">The table.</param>
    /// <param name="find">Returns the record with an identity, or null.</param>
    /// <param name="changes">See <see cref="TypeCopies.ChangesOf"/>.</param>
    public static GeoError? Check(TableDescriptor table, Func<long, TableDescriptor?> find, out SqlType?[] changes)
    {
        changes = new TypeCopies(find).ChangesOf(table);
        if (ObjectUses.TypesIn(table).Any(use => find(use.Record) is { Spec.Kind: not RecordKind.Type }))
        {
            return DefinitionErrors.Of(SqlStates.UndefinedObject, "bad-sql-type", "no enum or domain has the oid in a type", "sqlType");
        }

        foreach (var (column, next) in table.Spec.Columns.Zip(changes))
        {
            if (next is not null && TypeRecords.In(column) is { } copy
                && !(TypeCopies.KeepsValues(copy, next) && TypeCopies.MeetsConstraints(copy, next)))
            {
                return Changed(table, column);
            }
        }

        var lost = new TypeCopies(find).ChangesInExpressions(table)
            .FirstOrDefault(static one => !TypeCopies.KeepsValues(one.Copy, one.Next));
        return lost.Copy is null ? null : DefinitionErrors.Of(
            SqlStates.WrongObjectState, "type-changed",
            $"an expression of {RowlessObjects.Describe(table.Spec)} uses the type {lost.Copy}, which has renamed a label since", "table");
    }

    /// <summary>Returns the error for a column whose values may not fit its type any more. A statement can be planned again.</summary>
    public static GeoError Changed(TableDescriptor table, ColumnSpec column) => DefinitionErrors.Of(
        SqlStates.SerializationFailure, "type-changed",
        $"the type of column {column.Name} of {RowlessObjects.Describe(table.Spec)} has lost or renamed a label, or got a constraint; "
        + "change the type back first", column.Name);
}
