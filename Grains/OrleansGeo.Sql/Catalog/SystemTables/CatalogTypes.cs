using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A row of pg_enum.</summary>
internal sealed record CatalogLabel(long Oid, EnumType Type, int Position);

/// <summary>The enums and domains of a database, as the system tables show them.</summary>
internal sealed class CatalogTypes
{
    public const long TableOid = 1247;

    private readonly DatabaseObjects _objects;
    private readonly List<TableDescriptor> _records;
    private readonly Dictionary<long, BuiltInType> _byOid;
    private readonly ILookup<(string Schema, string Name), DefinedType> _byName;

    public CatalogTypes(DatabaseObjects objects, IEnumerable<TableDescriptor> records)
    {
        (_objects, _records) = (objects, [.. records]);
        All = [.. _records.Select(static record => TypeRecords.Of(record)!)];
        Rows = [.. All.SelectMany(BuiltInObjects.Describe)];
        _byOid = Rows.ToDictionary(static row => row.Oid);

        // An undo or a restore can bring a second type with one name, if one of them was stored beside a sequence.
        _byName = All.ToLookup(static type => (type.Identity.Schema, type.Identity.Name));
    }

    public IReadOnlyList<DefinedType> All { get; }

    /// <summary>The rows of pg_type for them and for their arrays.</summary>
    public IReadOnlyList<BuiltInType> Rows { get; }

    public IReadOnlyList<CatalogLabel> Labels => field ??= ListLabels(new());

    public IEnumerable<CatalogComment> Comments =>
        _records.Select(static record => new CatalogComment(ObjectOids.Of(record.Id), "pg_type", record.Spec.Comment));

    /// <summary>Returns the checks of the domains. The record of each stands for the table of its checks.</summary>
    public IEnumerable<CatalogConstraint> ListChecks(ObjectOids oids) =>
        from record in _records
        let domain = TypeRecords.Of(record) as DomainType
        from check in domain?.Rules.Checks ?? []
        select new CatalogConstraint(oids.Take(record, $"check {check.Name}"), check.Name, ConstraintKind.Check, new(record, new(), false))
        {
            Check = new(check.Name, check.Text) { Comment = record.Spec.DomainComments.GetValueOrDefault(check.Name) },
            Domain = domain,
        };

    public IEnumerable<CatalogDependency> ListDependencies() =>
    [
        .. All.Select(type => new CatalogDependency(
            new(TableOid, type.Identity.Oid), new(CatalogDependencies.Schemas, _objects.SchemaOids[type.Identity.Schema]), 'n')),
        .. All.Select(static type => new CatalogDependency(new(TableOid, type.Identity.ArrayOid), new(TableOid, type.Identity.Oid), 'i')),
        .. _objects.DomainChecks.Select(static check =>
            new CatalogDependency(new(CatalogDependencies.Constraints, check.Oid), new(TableOid, check.Table.Oid), 'a')),
    ];

    /// <summary>Returns the row of pg_type for any type.</summary>
    public BuiltInType? RowOf(SqlType type) => TypeNames.DeclaredOid(type) is var oid && _byOid.TryGetValue(oid, out var row) ? row
        : BuiltInObjects.FindType(oid);

    /// <inheritdoc cref="ISystemCatalog.FindType"/>
    public SqlType? Find(string? schema, string name, SearchPath path) =>
        TypeResolution.On(path, (one, local) => _byName[(one, local)].FirstOrDefault()?.Type)(schema, name);

    /// <inheritdoc cref="ISystemCatalog.IsTypeVisible"/>
    public bool? IsVisible(long oid, SearchPath path) => _byOid.GetValueOrDefault(oid)?.Definition is not { Identity.Name: var name } type
        ? null
        : !TypeNames.IsBuiltIn(name) && type.Equals(Find(schema: null, name, path)?.Definition);

    /// <inheritdoc cref="ISystemCatalog.NameOfType"/>
    public string? NameOf(long oid, SearchPath path)
    {
        if (_byOid.GetValueOrDefault(oid)?.Definition?.Identity is not { } type)
        {
            return null;
        }

        return (IsVisible(oid, path) == true ? Identifiers.Quote(type.Name) : type.QualifiedName) + (oid == type.Oid ? "" : "[]");
    }

    private List<CatalogLabel> ListLabels(ObjectOids oids) =>
    [
        .. All.OfType<EnumType>().SelectMany(type =>
            type.Labels.Select((label, position) => new CatalogLabel(oids.Take($"{type.Identity.Oid} label {label}"), type, position))),
    ];
}
