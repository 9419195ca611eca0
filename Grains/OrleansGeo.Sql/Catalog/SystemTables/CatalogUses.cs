namespace OrleansGeo.Sql.Catalog;

/// <summary>The rows of pg_depend for the <see cref="ObjectUse"/>s of a database.</summary>
internal sealed class CatalogUses(DatabaseObjects objects)
{
    public IEnumerable<CatalogDependency> List() =>
        from user in objects.Records
        from use in ObjectUses.Of(user).Distinct()
        from dependent in use.User == UserKind.Index ? IndexesWith(user, use) : [AddressOfUser(user, use)]
        let referenced = objects.Graph.FindRecord(use.Record) is { } needed ? AddressOfNeeded(needed, use) : null
        where dependent is not null && referenced is not null
        select new CatalogDependency(dependent.Value, referenced.Value, 'n');

    private IEnumerable<CatalogAddress?> IndexesWith(TableDescriptor user, ObjectUse use) =>
        from index in TableOf(user).Indexes
        where ObjectUses.IndexesWith(user, use).Contains(index.Spec)
        select (CatalogAddress?)new CatalogAddress(CatalogDependencies.Classes, index.Oid);

    private CatalogAddress? AddressOfNeeded(TableDescriptor needed, ObjectUse use) => use switch
    {
        { IsOfSerial: true } when objects.SerialOf(use.Record, use.Part) is { } serial => new(CatalogDependencies.Classes, serial.Oid),
        { Index: { } name } when TableOf(needed).Indexes.FirstOrDefault(one => one.Name == name) is { } index =>
            new(CatalogDependencies.Classes, index.Oid),
        _ => AddressOf(needed, use.Part),
    };

    private CatalogAddress? AddressOfUser(TableDescriptor user, ObjectUse use) => use.User switch
    {
        UserKind.Trigger => objects.TriggersByTable[ObjectOids.Of(user.Identity)].First(one => one.Spec.Id == use.UserId).Address,
        UserKind.Check => AddressOfCheck(user, ObjectUses.CheckOf(user, use.UserId).Name),
        UserKind.Default => AddressOfDefault(user, use.UserId),
        _ when user.Spec.Kind == RecordKind.View => CatalogView.RuleOf(ObjectOids.Of(user.Identity)),
        _ => AddressOf(user, use.UserId),
    };

    // Null for a check that is still being added.
    private CatalogAddress? AddressOfCheck(TableDescriptor user, string name) =>
        TableOf(user).Constraints.FirstOrDefault(one => one.Name == name) is { } check
            ? new(CatalogDependencies.Constraints, check.Oid)
            : null;

    private CatalogAddress AddressOfDefault(TableDescriptor user, int column) =>
        new(CatalogDependencies.Defaults, objects.Defaults.First(one => one.Column == TableOf(user).ColumnWithId(column)).Oid);

    private CatalogTable TableOf(TableDescriptor record) => (CatalogTable)objects.RelationsByOid[ObjectOids.Of(record.Identity)];

    // Null for an object that no system table lists.
    private CatalogAddress? AddressOf(TableDescriptor record, int part) => record.Spec.Kind switch
    {
        RecordKind.Table => AddressInTable(ObjectOids.Of(record.Identity), part),
        RecordKind.View => new CatalogAddress(CatalogDependencies.Classes, ObjectOids.Of(record.Identity), part),
        RecordKind.Type => new(CatalogTypes.TableOid, ObjectOids.Of(record.Identity)),
        _ => objects.Routines.Find(record.Identity, part)?.Address,
    };

    private CatalogAddress? AddressInTable(long oid, int part)
    {
        if (part == ObjectUse.Whole || objects.RelationsByOid[oid] is not CatalogTable table)
        {
            return new(CatalogDependencies.Classes, oid);
        }

        if (part != ObjectUse.PrimaryKey)
        {
            return table.Info.ColumnIds.Contains(part) ? new(CatalogDependencies.Classes, oid, table.ColumnWithId(part).Number) : null;
        }

        var key = table.Constraints.FirstOrDefault(static one => one.Kind == ConstraintKind.PrimaryKey);
        return key is null ? null : new(CatalogDependencies.Constraints, key.Oid);
    }
}
