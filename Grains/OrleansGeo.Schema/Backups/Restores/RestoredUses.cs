using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Gives the records of a restore or copy what they need. That is a record which is restored with them, or else one that the database has:
/// the original itself, an equal function, or a type or function of triggers with its name. Other objects are restored too. Pure.
/// </summary>
/// <param name="view">The catalog.</param>
/// <param name="database">The database that gets the records.</param>
/// <param name="saved">All records of the backup, or of the moment of the copy.</param>
/// <param name="isSameDatabase">True if that is the database of their originals.</param>
internal sealed class RestoredUses(SystemView view, DatabaseSpec database, IEnumerable<TableDescriptor> saved, bool isSameDatabase)
{
    private readonly ObjectGraph _objects = ObjectGraph.Of(view, database.Name);
    private readonly ILookup<long, TableDescriptor> _saved = saved.ToLookup(static record => record.Identity);

    // The records of the database that take the place of others, by the identities of those.
    private readonly Dictionary<long, TableDescriptor> _present = [];

    /// <summary>Returns the chosen records, and then those that must be restored with them.</summary>
    /// <param name="chosen">The chosen records.</param>
    /// <param name="leftOut">Removes the expressions whose sequences are neither restored nor present.</param>
    public List<TableDescriptor> Complete(IEnumerable<TableDescriptor> chosen, LeftOutParts leftOut)
    {
        var records = ObjectUses.WithNeeded(chosen, Resolve);
        var restored = records.Select(static one => one.Identity).ToHashSet();

        // A serial that was detached since has a record of its own, which must be resolved too.
        records = ObjectUses.WithNeeded(records.Select(one => LinkSequences(one, restored, leftOut)), Resolve);
        var ofRegions = records.Select(static one => RegionTypes.EnumOf(one.Spec, one.Spec.Locality)).OfType<EnumType>()
            .Select(static type => type.Identity.Oid).ToHashSet();
        return ofRegions.Count == 0 ? records : records.ConvertAll(one => one with { Spec = TypeCopies.Change(one.Spec, Next) });

        DefinedType Next(DefinedType type) => type is EnumType old && ofRegions.Contains(old.Identity.Oid) ? WithRegions(old) : type;
    }

    /// <summary>Returns the indexes of one of the completed records whose functions the database has with other bodies.</summary>
    public IndexSpec[] FindOutdatedIndexes(TableDescriptor record) =>
        IndexedFunctions.FindOutdated(record.Spec, FindSaved, identity => _present.GetValueOrDefault(identity) ?? FindSaved(identity));

    /// <summary>True if the query of a view reads tables or views, and all of them have one of some identities.</summary>
    public bool ShowsOnly(TableDescriptor record, HashSet<long> identities)
    {
        var shown = record.Spec.Uses.Where(static use => use.User == UserKind.Record).Select(static use => use.Record)
            .Where(identity => FindSaved(identity)?.Spec.Kind is RecordKind.Table or RecordKind.View).ToList();
        return shown.Count > 0 && identities.IsSupersetOf(shown);
    }

    /// <summary>Returns null if each of these records will have what it needs.</summary>
    public GeoError? Check(List<RestoredTable> tables)
    {
        var restored = tables.Select(static one => one.Original.Identity).ToHashSet();
        var users =
            from table in tables
            from use in ObjectUses.Of(table.Original)
            where !restored.Contains(use.Record) && !_present.ContainsKey(use.Record)
            select ObjectUses.DescribeUser(table.Original, use);
        if (users.FirstOrDefault() is { } user)
        {
            return DefinitionErrors.Of(
                SqlStates.UndefinedObject, "needed-object-missing",
                $"{user} needs an object that the database does not have; restore that with it, or the whole database", "tables");
        }

        var changed = tables.Select(one => UsedObjects.Check(one.Original, FindSaved, FindOriginal))
            .FirstOrDefault(static error => error is not null);
        return changed ?? Link(tables).Select(static one => one.Table with { Spec = one.Table.Spec with { Name = one.Name } })
            .Select(table => TypeLinks.Check(table, _objects.FindRecord, out _)).FirstOrDefault(static error => error is not null);
    }

    /// <inheritdoc cref="IndexedFunctions.HashOf"/>
    public string? HashOfFunctions(IEnumerable<TableDescriptor> linked) => IndexedFunctions.HashOf(linked, _objects);

    /// <summary>Returns the records with their new references.</summary>
    public List<RestoredTable> Link(List<RestoredTable> tables)
    {
        var identities = _present.ToDictionary(static one => one.Key, static one => one.Value.Identity);
        tables.ForEach(one => identities[one.Original.Identity] = one.Table.Id);
        return tables.ConvertAll(one => one with { Table = ObjectLinks.Map(one.Table, identities) });
    }

    /// <summary>Returns the record of the backup with an identity, or null.</summary>
    public TableDescriptor? FindSaved(long identity) => _saved[identity].FirstOrDefault();

    // A use names a routine by its id. All functions of triggers have the same signature.
    private static bool CanReplace(TableSpec present, TableSpec original) => present.Kind == original.Kind && present.Kind switch
    {
        RecordKind.Type => true,
        RecordKind.Routines => (TriggerFunctionIn(original) is { } id && id == TriggerFunctionIn(present))
            || original.Routines.All(one => present.Routines.Any(other => (other.Id, other.Text) == (one.Id, one.Text))),
        _ => false,
    };

    private static int? TriggerFunctionIn(TableSpec record) =>
        StoredRoutines.In(record).FirstOrDefault(static one => one.Syntax.Result is { IsTrigger: true })?.Id;

    private TableDescriptor LinkSequences(TableDescriptor record, HashSet<long> restored, LeftOutParts leftOut)
    {
        var rest = leftOut.RemoveExpressions(record, tree => tree.Links.Select(TableExpression.LinkOf).Any(IsMissing));
        return TableExpressions.Relink(rest, link => Find(link) ?? link);

        bool IsMissing(ObjectLink link) => link.Kind == LinkKind.Sequence && Find(link) is null;

        ObjectLink? Find(ObjectLink link) =>
            restored.Contains(link.Record) ? link : isSameDatabase ? SerialLinks.Find(link, _objects) : null;
    }

    private TableDescriptor? FindOriginal(long identity) =>
        isSameDatabase && _present.GetValueOrDefault(identity) is { } present && present.Identity == identity ? present : null;

    private TableDescriptor? Resolve(long identity)
    {
        var original = FindSaved(identity);
        var namesake = original is null ? null : view.Tables.GetValueOrDefault((database.Name, original.Spec.Name))?.Info;
        if (((isSameDatabase ? _objects.FindRecord(identity) : null)
            ?? (namesake is not null && CanReplace(namesake.Spec, original!.Spec) ? namesake : null)) is not { } present)
        {
            return original;
        }

        _present[identity] = present;
        return null;
    }

    // The database may have other regions than the original had. A restored enum gets them, and one that is present must have them.
    private EnumType WithRegions(EnumType type)
    {
        var next = _present.GetValueOrDefault(type.Identity.Record) is { } present
            ? (EnumType)(TypeRecords.Of(present) as EnumType ?? type).With(type.Identity)
            : database.Regions.Except(type.Labels).Aggregate(type, static (wider, region) => wider.Insert(wider.Labels.Length, region));
        return next.Extends(type) ? next : type;
    }
}
