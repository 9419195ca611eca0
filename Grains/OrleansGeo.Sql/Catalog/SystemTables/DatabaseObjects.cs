using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The objects of one database in one state of the catalog. Requests on any thread share them. Each list and lookup is built when it is
/// first needed, and never changes. Two threads may build the same one, unless it takes oids that depend on those of another list.
/// </summary>
internal sealed class DatabaseObjects
{
    // The key is the collection of the tables, which views share until a table changes. No value keeps a whole view.
    private static readonly ConditionalWeakTable<object, ConcurrentDictionary<(string, bool), DatabaseObjects>> s_shared = [];

    private readonly ImmutableSortedDictionary<(string, string), TableRecord> _records;
    private readonly string _database;
    private readonly DatabaseSpec? _spec;
    private readonly string? _temporary;
    private readonly SystemView _definitions;
    private readonly Lazy<List<CatalogTable>> _tables;
    private readonly Lazy<List<CatalogConstraint>> _constraints;
    private readonly Lazy<List<CatalogTrigger>> _triggersOfViews;

    private DatabaseObjects(SystemView view, string database, DatabaseSpec? spec, bool isForDump, string? temporary = null)
    {
        (_records, _database, _spec, IsForDump, _temporary) = (view.Tables, database, spec, isForDump, temporary);
        _definitions = SystemView.Empty with
        {
            Version = view.Version,
            Databases = view.Databases,
            Tables = view.Tables,
            TablesByPartition = view.TablesByPartition,
            Dependencies = view.Dependencies,
        };
        Graph = new(view.Dependencies, database, name => _records[(_database, name)].Info);

        // The foreign keys take their oids after all tables have taken theirs.
        var oids = new ObjectOids();
        _tables = Shared<CatalogTable>(() => [.. Stored(areSequences: false).Select(table => new CatalogTable(table, oids, isForDump))]);
        _constraints = Shared<CatalogConstraint>(() =>
            [.. Tables.SelectMany(static table => table.Constraints), .. ListForeignKeys(oids), .. Types.ListChecks(oids)]);
        _triggersOfViews = Shared(() => ListTriggersOfViews(oids));
    }

    public ObjectGraph Graph { get; }

    /// <summary>True if the objects are shown as <see cref="DumpCatalog"/> describes.</summary>
    public bool IsForDump { get; }

    /// <summary>Null unless <see cref="IsForDump"/>.</summary>
    public DumpCatalog? Dump => IsForDump ? field ??= new(Tables) : null;

    /// <summary>A dump creates only the extensions that its objects need.</summary>
    public IEnumerable<BuiltInExtension> Extensions => !IsForDump ? BuiltInExtension.All
        : BuiltInExtension.All.Intersect(Records.SelectMany(static table => DumpCatalog.ExtensionsOf(table.Spec))
            .Concat(Types.All.SelectMany(DumpCatalog.ExtensionsOf)).Concat(Routines.Own.SelectMany(DumpCatalog.ExtensionsOf)));

    public string ExtensionSchema => SchemaOids.ContainsKey(QualifiedNames.Public) ? QualifiedNames.Public : BuiltInObjects.CatalogSchema;

    public CatalogDependencies Dependencies => field ??= new(this);

    public CatalogCollations Collations => field ??= new(_spec?.Collations ?? [], this);

    public IReadOnlyList<BuiltInObject> Schemas => field ??= ListSchemas();

    /// <summary>The records of all kinds.</summary>
    public IEnumerable<TableDescriptor> Records => Enum.GetValues<RecordKind>().SelectMany(Stored);

    public IReadOnlyList<CatalogTable> Tables => _tables.Value;

    public IReadOnlyList<CatalogView> Views => field ??= [.. Stored(RecordKind.View).Select(view => new CatalogView(view, ForQueries))];

    public IEnumerable<CatalogIndex> Indexes => Tables.SelectMany(static table => table.Indexes);

    /// <summary>The triggers by their oids, table by table.</summary>
    public OrderedDictionary<long, CatalogTrigger> Triggers => field ??= new(
        Tables.SelectMany(static table => table.Triggers).Concat(_triggersOfViews.Value)
            .Select(static one => KeyValuePair.Create(one.Oid, one)));

    public ILookup<long, CatalogTrigger> TriggersByTable => field ??= Triggers.Values.ToLookup(static one => one.Table.Oid);

    public IReadOnlyList<CatalogSequence> Sequences =>
        field ??= [.. Tables.SelectMany(static table => table.Sequences), .. Stored(areSequences: true).Select(SequenceOf)];

    public CatalogTypes Types => field ??= new(this, Stored(RecordKind.Type));

    public CatalogRoutines Routines => field ??= new(this, Stored(RecordKind.Routines));

    /// <summary>The constraints of tables and of domains.</summary>
    public IReadOnlyList<CatalogConstraint> AllConstraints => _constraints.Value;

    /// <summary>The constraints of tables.</summary>
    public IReadOnlyList<CatalogConstraint> Constraints => field ??= [.. AllConstraints.Where(static one => one.Domain is null)];

    public IReadOnlyList<CatalogConstraint> DomainChecks => field ??= [.. AllConstraints.Where(static one => one.Domain is not null)];

    /// <summary>The relations, in the order in which a name finds those of one schema.</summary>
    public IReadOnlyList<CatalogRelation> Relations =>
        field ??= [.. Tables, .. Views, .. SystemTables.All.Select(static table => new SystemRelation(table)), .. Indexes, .. Sequences];

    /// <summary>The columns that have a default, with the oid of the default.</summary>
    public IReadOnlyList<(long Oid, CatalogColumn Column)> Defaults => field ??= ListDefaults();

    /// <summary>The comments, by the oids of their objects and the numbers of their columns.</summary>
    public ILookup<(long Oid, long Column), CatalogComment> Comments =>
        field ??= ListComments().Where(static one => one.Text is not null).ToLookup(static one => (one.Oid, (long)one.Column));

    public IReadOnlyDictionary<string, long> SchemaOids => field ??= Schemas.ToDictionary(static one => one.Name, static one => one.Oid);

    public IReadOnlyDictionary<long, CatalogRelation> RelationsByOid => field ??= Relations.ToDictionary(static one => one.Oid);

    public ILookup<string, CatalogRelation> RelationsByName => field ??= Relations.ToLookup(static one => one.Name, StringComparer.Ordinal);

    public ILookup<long, (long Oid, CatalogColumn Column)> DefaultsByTable =>
        field ??= Defaults.ToLookup(static one => one.Column.Relation.Oid);

    public IReadOnlyDictionary<long, CatalogConstraint> ConstraintsByOid => field ??= AllConstraints.ToDictionary(static one => one.Oid);

    public ILookup<string, CatalogConstraint> ConstraintsByName =>
        field ??= Constraints.ToLookup(static one => one.Name, StringComparer.Ordinal);

    public ILookup<long, CatalogConstraint> ConstraintsByTable => field ??= AllConstraints.ToLookup(static one => one.TableOid);

    public ILookup<string, CatalogConstraint> ConstraintsByTableName =>
        field ??= Constraints.ToLookup(static one => one.Table.Name, StringComparer.Ordinal);

    /// <summary>The foreign keys by the names of their parents, and all other constraints by those of their own tables.</summary>
    public ILookup<string, CatalogConstraint> ConstraintsByUsedTableName =>
        field ??= Constraints.ToLookup(static one => (one.Reference?.Parent ?? one.Table).Name, StringComparer.Ordinal);

    /// <summary>The foreign keys by the oids of their parents, and all other constraints under 0.</summary>
    public ILookup<long, CatalogConstraint> ConstraintsByParent =>
        field ??= AllConstraints.ToLookup(static one => one.Reference?.Parent.Oid ?? 0);

    private Dictionary<long, CatalogTable> TablesById => field ??= Tables.ToDictionary(static one => one.Info.Id);

    /// <summary>
    /// Returns the same instance for all views that have the same tables and the same definition of the database. A connection with a
    /// temporary schema gets its own, which has that schema too.
    /// </summary>
    public static DatabaseObjects Of(SystemView view, string database, bool isForDump = false, string? temporary = null)
    {
        var spec = view.Databases.GetValueOrDefault(database)?.Spec;
        if (spec is null || temporary is not null)
        {
            return new(view, database, spec, isForDump, temporary);
        }

        return s_shared.GetValue(view.Tables, static _ => []).AddOrUpdate(
            (database, isForDump), _ => new(view, database, spec, isForDump),
            (_, known) => ReferenceEquals(known._spec, spec) ? known : new(view, database, spec, isForDump));
    }

    /// <summary>Returns the relation with an oid, if there is one.</summary>
    public IEnumerable<CatalogRelation> RelationsWith(long oid) => RelationsByOid.TryGetValue(oid, out var relation) ? [relation] : [];

    /// <summary>Returns the objects for the binder.</summary>
    public StoreCatalog ForQueries(SearchPath path) => new(_definitions, _database, HlcTimestamp.Max, _spec?.PrimaryRegion ?? "", path);

    /// <summary>Returns the sequence of a serial or identity column, by the ids of its table and its column; or null.</summary>
    public CatalogSequence? SerialOf(long table, int column) =>
        (RelationsByOid.GetValueOrDefault(ObjectOids.Of(table)) as CatalogTable)?.SequenceOf(column);

    private IEnumerable<CatalogComment> ListComments() =>
    [
        .. SchemaComments().Select(one => new CatalogComment(SchemaOids[one.Key], "pg_namespace", one.Value)),
        .. Tables.Select(static table => new CatalogComment(table.Oid, "pg_class", table.Spec.Comment)),
        .. Tables.Where(static table => table.Spec.Columns.Any(static column => column.Comment is not null))
            .SelectMany(static table => table.Columns)
            .Select(static column => new CatalogComment(column.Relation.Oid, "pg_class", column.Spec!.Comment, column.Number)),
        .. Views.SelectMany(static view => view.Comments),
        .. Sequences.Select(static sequence => new CatalogComment(sequence.Oid, "pg_class", sequence.Comment)),
        .. Indexes.Select(static index => new CatalogComment(index.Oid, "pg_class", index.Spec.Comment)),
        .. AllConstraints.Select(static one => new CatalogComment(one.Oid, "pg_constraint", one.Comment)),
        .. Types.Comments,
        .. Routines.Comments,
    ];

    private ImmutableSortedDictionary<string, string> SchemaComments()
    {
        var comments = _spec?.SchemaComments ?? DatabaseSpec.NoTexts;
        return IsForDump && SchemaOids.ContainsKey(QualifiedNames.Public) && !comments.ContainsKey(QualifiedNames.Public)
            ? comments.Add(QualifiedNames.Public, DumpCatalog.PublicComment) : comments;
    }

    private List<BuiltInObject> ListSchemas()
    {
        var (own, oids) = (_spec?.Schemas ?? DatabaseSpec.FirstSchemas, new ObjectOids());
        return
        [
            .. BuiltInObjects.Schemas.Where(one => SearchPath.IsBuiltIn(one.Name) || own.Contains(one.Name)),
            .. own.Where(static name => name != QualifiedNames.Public).Select(name => new BuiltInObject(oids.Take($"schema {name}"), name)),
            .. _temporary is null ? [] : (BuiltInObject[])[new(ObjectOids.TemporarySchema, _temporary)],
        ];
    }

    private List<(long Oid, CatalogColumn Column)> ListDefaults()
    {
        var oids = new ObjectOids();
        return
        [
            .. Tables.SelectMany(table => table.Columns.Where(column => column.HasDefault && (column.Number > 0 || !IsForDump))
                .Select(column => (oids.Take(table.Info, $"default {column.Number}"), column))),
        ];
    }

    private IEnumerable<TableDescriptor> Stored(bool areSequences) =>
        Stored(RecordKind.Table).Where(table => SequenceObjects.Is(table.Spec) == areSequences);

    private IEnumerable<TableDescriptor> Stored(RecordKind kind) => _records.Values.Select(static table => table.Info)
        .Where(table => table.Database == _database && !UnfinishedTables.IsName(table.Spec.Name))
        .Where(table => !TemporaryNames.IsTable(table.Spec.Name) || QualifiedNames.SchemaOf(table.Spec.Name) == _temporary)
        .Where(table => table.Spec.Kind == kind).OrderBy(static table => table.Id);

    private StoreCatalog ForQueries() => ForQueries(SearchPath.Of(null, user: "", _spec!.Schemas, _temporary));

    private CatalogSequence SequenceOf(TableDescriptor sequence) => new(
        ObjectOids.Of(sequence.Identity), sequence.Spec.Name, sequence.Spec.Columns[0], () => OwnerOf(sequence))
    {
        Comment = sequence.Spec.Comment,
    };

    private CatalogColumn? OwnerOf(TableDescriptor sequence) =>
        Graph.OwnersOf(ObjectId.Of(sequence)).Select(owner => TablesById[owner.Record.Id].Columns[owner.Position]).FirstOrDefault();

    private IEnumerable<CatalogConstraint> ListForeignKeys(ObjectOids oids) =>
        from table in Tables
        from key in table.Spec.ForeignKeys
        let parent = key is { IsTentative: false, Link: { } link } ? TablesById.GetValueOrDefault(link.Parent) : null
        where parent is not null && (IsForDump || !key.IsFollowing)
        select new CatalogConstraint(oids.Take(table.Info, $"reference {key.Name}"), key.Name, ConstraintKind.ForeignKey, table)
        {
            Reference = new(key, parent),
        };

    private sealed class SystemRelation(SystemTable table)
        : CatalogRelation(
            table.Oid, table.Schema, table.Name, table.Oid < SystemTable.FirstViewOid ? RelationKind.Table : RelationKind.View)
    {
        protected override IEnumerable<CatalogColumn> ListColumns() =>
            table.Visible.Select((column, i) => new CatalogColumn(this, i + 1, column.Name, column.Type));
    }

    // They take their oids after all constraints.
    private static Lazy<List<T>> Shared<T>(Func<List<T>> list) => new(() => Interrupts.Hold(list));

    private List<CatalogTrigger> ListTriggersOfViews(ObjectOids oids)
    {
        var views = Views.Where(static view => view.HasTriggers).ToList();
        _ = views.Count == 0 ? null : AllConstraints;
        return [.. views.SelectMany(view => CatalogTrigger.Of(view, view.Info, oids))];
    }
}
