using OrleansGeo.Rights;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// The objects that the system tables show to one request. It reads only the node's immutable view, and only when it is asked, because
/// every request has one.
/// </summary>
internal sealed class CatalogSnapshot(SystemView view, string database, SqlRights rights) : ISystemCatalog
{
    /// <summary>Clients connect to this database to create others. It seems to exist, without tables, unless it was created.</summary>
    public const string DefaultDatabase = "postgres";

    private const long DefaultDatabaseOid = 5;

    public string Database => database;

    public SearchPath Path { get; init; } = SearchPath.Public;

    public IReadOnlyList<BuiltInObject> Schemas => field ??= ListSchemas();

    public bool IsAdministrator => rights.Everywhere == RightLevel.Admin;

    /// <summary>All databases if the caller may list them, and else that of the request.</summary>
    public IEnumerable<BuiltInObject> Databases =>
        view.Databases.Values.Select(static one => new BuiltInObject(ObjectOids.Of(one.Id), QualifiedNames.NameOf(one.Spec.Name)))
            .Append(new(DefaultDatabaseOid, DefaultDatabase)).DistinctBy(static one => one.Name)
            .Where(one => rights.Include(database, new(RightLevel.Read, QualifiedNames.PartOf(one.Name))));

    public IReadOnlyList<CatalogTable> Tables => field ??= ListTables();

    public IEnumerable<CatalogIndex> Indexes => Tables.SelectMany(static table => table.Indexes);

    public IReadOnlyList<CatalogSequence> Sequences =>
        field ??= [.. Tables.SelectMany(static table => table.Sequences), .. Stored(areSequences: true).Select(SequenceOf)];

    public IReadOnlyList<CatalogConstraint> Constraints =>
        field ??= [.. Tables.SelectMany(static table => table.Constraints), .. ListForeignKeys()];

    /// <summary>The relations, in the order in which a name finds those of one schema.</summary>
    public IReadOnlyList<CatalogRelation> Relations =>
        field ??= [.. Tables, .. SystemTables.All.Select(static table => new SystemRelation(table)), .. Indexes, .. Sequences];

    /// <summary>The comments, by the oids of their objects and the numbers of their columns.</summary>
    public ILookup<(long Oid, long Column), CatalogComment> Comments =>
        field ??= ListComments().Where(static one => one.Text is not null).ToLookup(static one => (one.Oid, (long)one.Column));

    private Dictionary<string, long> SchemaOids => field ??= Schemas.ToDictionary(static one => one.Name, static one => one.Oid);

    private ObjectGraph Objects => field ??= ObjectGraph.Of(view, database);

    private ObjectOids Oids => field ??= new();

    private Dictionary<long, CatalogTable> TablesById => field ??= Tables.ToDictionary(static one => one.Info.Id);

    private Dictionary<long, CatalogRelation> RelationsByOid => field ??= Relations.ToDictionary(static one => one.Oid);

    private ILookup<string, CatalogRelation> RelationsByName =>
        field ??= Relations.ToLookup(static one => one.Name, StringComparer.Ordinal);

    private Dictionary<long, CatalogConstraint> ConstraintsByOid => field ??= Constraints.ToDictionary(static one => one.Oid);

    public long? FindRelation(string text)
    {
        var name = RelationNames.Parse(text, offset: 0);
        return name.Schema is { } schema && !SchemaOids.ContainsKey(schema.Text)
            ? throw new SqlException(SqlStates.UndefinedSchema, $"schema \"{schema.Text}\" does not exist")
            : Find(name.Schema?.Text, name.Name.Text)?.Oid;
    }

    public long OidOfSchema(string name) => SchemaOids[name];

    /// <summary>Returns the name of a relation as a statement must write it, with its schema unless the path leads to it.</summary>
    public string NameOf(CatalogRelation relation) => IsOnPath(relation) ? Identifiers.Quote(relation.Name) : relation.QualifiedName;

    /// <summary>Does the same for the sequence in the default of a column; null if the database does not have it.</summary>
    public string? NameOfSequenceIn(ColumnSpec column) =>
        Objects.FindSequence(column.UsedSequence) is { } sequence ? NameOfRelation(ObjectOids.Of(sequence.Identity)) : null;

    public string? NameOfRelation(long oid) => RelationsByOid.GetValueOrDefault(oid) is { } relation ? NameOf(relation) : null;

    public bool? IsVisible(long oid) => RelationsByOid.GetValueOrDefault(oid) is { } relation ? IsOnPath(relation) : null;

    public string? DescribeIndex(long oid, long column, bool isPretty) =>
        RelationsByOid.GetValueOrDefault(oid) is not CatalogIndex index ? null
        : column == 0 ? DefinitionTexts.Of(index, isPretty)
        : column > 0 && column <= index.Elements.Length ? DefinitionTexts.OfElement(index.Table, index.Elements[(int)column - 1], isPretty)
        : "";

    public string? DescribeConstraint(long oid, bool isPretty) =>
        ConstraintsByOid.GetValueOrDefault(oid) is { } constraint ? DefinitionTexts.Of(constraint, isPretty) : null;

    public string? CommentOf(long oid, long column, string? table) =>
        Comments[(oid, column)].FirstOrDefault(one => (table ?? one.Table) == one.Table)?.Text;

    public bool ListsDatabase(string name) => (name == DefaultDatabase || view.Databases.ContainsKey(QualifiedNames.PartOf(name)))
        && rights.Include(database, new(RightLevel.Read, QualifiedNames.PartOf(name)));

    private bool IsOnPath(CatalogRelation relation) => Find(schema: null, relation.Name)?.Schema == relation.Schema;

    private CatalogRelation? Find(string? schema, string name) =>
        Path.For(schema).SelectMany(one => RelationsByName[name].Where(relation => relation.Schema == one)).FirstOrDefault();

    private IEnumerable<CatalogComment> ListComments() =>
    [
        .. (view.Databases.GetValueOrDefault(database)?.Spec.SchemaComments ?? DatabaseSpec.NoComments)
            .Select(one => new CatalogComment(OidOfSchema(one.Key), "pg_namespace", one.Value)),
        .. Tables.Select(static table => new CatalogComment(table.Oid, "pg_class", table.Spec.Comment)),
        .. Tables.Where(static table => table.Spec.Columns.Any(static column => column.Comment is not null))
            .SelectMany(static table => table.Columns)
            .Select(static column => new CatalogComment(column.Relation.Oid, "pg_class", column.Spec!.Comment, column.Number)),
        .. Indexes.Select(static index => new CatalogComment(index.Oid, "pg_class", index.Spec.Comment)),
        .. Constraints.Select(static one => new CatalogComment(one.Oid, "pg_constraint", one.Comment)),
    ];

    private List<BuiltInObject> ListSchemas()
    {
        var (own, oids) = (DatabaseSchemas.In(view, database), new ObjectOids());
        return
        [
            .. BuiltInObjects.Schemas.Where(one => SearchPath.IsBuiltIn(one.Name) || own.Contains(one.Name)),
            .. own.Where(static name => name != QualifiedNames.Public).Select(name => new BuiltInObject(oids.Take($"schema {name}"), name)),
        ];
    }

    private List<CatalogTable> ListTables() => [.. Stored(areSequences: false).Select(table => new CatalogTable(table, Oids, this))];

    private IEnumerable<TableInfo> Stored(bool areSequences) => view.Tables.Values.Select(static table => table.Info)
        .Where(table => table.Database == database && !UnfinishedTables.IsName(table.Spec.Name))
        .Where(table => SequenceObjects.Is(table.Spec) == areSequences).OrderBy(static table => table.Id);

    private CatalogSequence SequenceOf(TableInfo sequence) => new(
        ObjectOids.Of(sequence.Identity), sequence.Spec.Name, sequence.Spec.Columns[0], () => OwnerOf(sequence));

    private CatalogColumn? OwnerOf(TableInfo sequence) =>
        Objects.OwnersOf(ObjectId.Of(sequence)).Select(owner => TablesById[owner.Record.Id].Columns[owner.Position]).FirstOrDefault();

    private IEnumerable<CatalogConstraint> ListForeignKeys() =>
        from table in Tables
        from key in table.Spec.ForeignKeys
        let parent = key is { IsTentative: false, Link: { } link } ? TablesById.GetValueOrDefault(link.Parent) : null
        where parent is not null
        select new CatalogConstraint(Oids.Take(table.Info, $"reference {key.Name}"), key.Name, ConstraintKind.ForeignKey, table)
        {
            Reference = new(key, parent),
        };

    // The oids of PostgreSQL's own tables are below 10,000. Higher ones are its views.
    private sealed class SystemRelation(SystemTable table)
        : CatalogRelation(table.Oid, table.Schema, table.Name, table.Oid < 10_000 ? RelationKind.Table : RelationKind.View)
    {
        protected override IEnumerable<CatalogColumn> ListColumns() =>
            table.Columns.Select((column, i) => new CatalogColumn(this, i + 1, column.Name, column.Type));
    }
}
