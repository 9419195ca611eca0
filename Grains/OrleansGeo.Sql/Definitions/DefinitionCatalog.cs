using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// The relations of a database, by their stored names (<see cref="QualifiedNames"/>). As in PostgreSQL, the tables, indexes and primary
/// keys of a schema share their names. Unlike in queries, a name must have the exact case, so that no statement drops what it does not
/// name.
/// </summary>
/// <param name="database">The database.</param>
/// <param name="view">The snapshot. Only the tables that a statement names are read from it.</param>
internal sealed class DefinitionCatalog(DatabaseSpec database, SystemView view) : ICollationCatalog
{
    private readonly Dictionary<string, TableDescriptor> _read = new(StringComparer.Ordinal);

    public DatabaseSpec Database => database;

    /// <summary>The version of the cluster.</summary>
    public ClusterVersion Version { get; init; } = ClusterVersions.Minimum;

    /// <summary>The connection of the statement; null for a request of REST.</summary>
    public SqlConnection? Connection { get; init; }

    /// <summary>The objects as they were before the statement.</summary>
    public ObjectGraph Objects => field ??= new(view.Dependencies, Database.Name, InfoOf);

    public SearchPath Path => field ??= SessionSettings.PathOf(Connection, Database.Schemas);

    public bool HasAsciiCase => Database.HasAsciiCase;

    public static SqlException Exists(Identifier name) =>
        new(SqlStates.DuplicateTable, $"relation \"{name.Text}\" already exists", name.Offset);

    public bool HasSchema(string name) => Database.Schemas.Contains(name);

    public Collation? FindCollation(string schema, string name) => DatabaseCollations.Find(Database.Collations, schema, name);

    public SqlType? FindType(string schema, string name) => TypeRecords.Of(RecordOfType(QualifiedNames.Join(schema, name)))?.Type;

    /// <summary>Returns the record of the enum or domain with a name, or null. An index or a sequence can have the same name.</summary>
    public TableDescriptor? RecordOfType(string name) =>
        TypeRecords.Find(name, one => view.Tables.ContainsKey((database.Name, one)) ? InfoOf(one) : null);

    /// <summary>Returns the error for a schema that cannot have tables of users; otherwise null.</summary>
    public SqlException? CheckSchema(Identifier? schema) => schema switch
    {
        { Text: "pg_catalog" or "information_schema" } name => SqlException.Unsupported($"the schema {name.Text}", name.Offset),
        { } name when Path.MeansTemporary(name.Text) => SqlException.Unsupported("this use of the temporary schema", name.Offset),
        { } name when !Database.Schemas.Contains(name.Text) => TableResolution.NoSchema(name),
        _ => null,
    };

    /// <summary>Does the same for the schema in the name of an existing relation, which may be temporary.</summary>
    public SqlException? CheckQualifier(Identifier? schema) =>
        schema is not { } name || !Path.MeansTemporary(name.Text) ? CheckSchema(schema)
        : Path.Temporary is null ? TableResolution.NoSchema(name)
        : null;

    /// <summary>Fails with the error of <see cref="CheckSchema"/>, if there is one.</summary>
    public void RequireSchema(Identifier? schema)
    {
        if (CheckSchema(schema) is { } wrong)
        {
            throw wrong;
        }
    }

    /// <summary>Fails if a stored name is taken. The error shows the name as the statement has written it.</summary>
    public void RequireFree(string stored, Identifier written)
    {
        if (IsTaken(stored))
        {
            throw Exists(written);
        }
    }

    public SqlException Missing(TableSyntax name) => CheckQualifier(name.Schema) ?? new(
        SqlStates.UndefinedTable, $"relation \"{(name.Schema is { } schema ? $"{schema.Text}." : "")}{name.Name.Text}\" does not exist",
        name.Offset);

    /// <summary>Returns the stored name of a new table.</summary>
    /// <exception cref="SqlException">It has no schema that can take it.</exception>
    public string NewNameOf(TableSyntax name)
    {
        var schema = name.Schema ?? name.Name with
        {
            Text = Path.Listed.FirstOrDefault()
                ?? throw new SqlException(SqlStates.UndefinedSchema, "no schema has been selected to create in", name.Offset),
        };
        if (Path.MeansTemporary(schema.Text))
        {
            return NewTemporaryNameOf(name);
        }

        RequireSchema(schema);
        return QualifiedNames.Join(schema.Text, name.Name.Text);
    }

    /// <summary>Returns the stored name of the relation that a name means; null if there is none.</summary>
    /// <param name="name">The name.</param>
    /// <param name="created">The stored name of a table that the statement creates, or null.</param>
    public string? Resolve(TableSyntax name, string? created = null) => Path.ForRelation(name.Schema?.Text, name.Name.Text)
        .Select(schema => QualifiedNames.Join(schema, name.Name.Text))
        .FirstOrDefault(one => one == created || HasRelation(one));

    /// <summary>Returns an existing table as it was before the statement.</summary>
    public TableDescriptor InfoOf(string table) =>
        _read.GetValueOrDefault(table) ?? (_read[table] = HeldTables.WithoutHold(view.Tables[(database.Name, table)].Info));

    public bool HasTable(string name) =>
        view.Tables.GetValueOrDefault((database.Name, name)) is { Info.Spec.Kind: not RecordKind.Type } && !UnfinishedTables.IsName(name);

    public bool HasRelation(string name) => HasTable(name) || OwnersOf(name).Any();

    /// <summary>The same, and also true for a type, and for the sequence of a serial or identity column.</summary>
    public bool IsTaken(string name) => HasRelation(name) || SerialOf(name) is not null || RecordOfType(name) is not null;

    public bool IsView(TableSyntax name) => Resolve(name) is { } found && HasTable(found) && InfoOf(found).Spec.Kind == RecordKind.View;

    /// <summary>Returns the same objects for the binder. The snapshot of a repeated statement has only its tables.</summary>
    /// <param name="path">Null for the search path of the statement.</param>
    public StoreCatalog ForQueries(SearchPath? path = null, TransitionNames? transitions = null) => new(
        view with { Version = Version, Databases = view.Databases.SetItem(database.Name, new(0, database, HlcTimestamp.Zero)) },
        database.Name, HlcTimestamp.Max, database.PrimaryRegion, path ?? Path)
    {
        Transitions = transitions,
    };

    /// <summary>Returns the same with the search path of a routine.</summary>
    public StoreCatalog ForRoutine(RoutineSyntax routine, TransitionNames? transitions = null) => ForQueries(
        routine.SearchPath is { } own
            ? SearchPath.Of(own, Connection?.User ?? EvaluationContext.DefaultUser, ForQueries().Schemas, Path.Temporary)
            : null,
        transitions);

    public bool IsIndexOrSequence(TableSyntax name) => Resolve(name) is { } found ? !HasTable(found) || HasSequence(found)
        : FindSerial(name) is not null;

    /// <summary>True for the stored name of a sequence of CREATE SEQUENCE.</summary>
    public bool HasSequence(string name) => HasTable(name) && SequenceObjects.Is(InfoOf(name).Spec);

    /// <summary>Returns a sequence of CREATE SEQUENCE, or null.</summary>
    /// <exception cref="SqlException">The name is that of another relation.</exception>
    public TableDescriptor? FindSequence(TableSyntax name) => Resolve(name) switch
    {
        null => null,
        var found when HasSequence(found) => InfoOf(found),
        _ => throw new SqlException(SqlStates.WrongObjectType, $"\"{name.Name.Text}\" is not a sequence", name.Offset),
    };

    /// <summary>Returns the serial or identity column whose sequence a name means, or null.</summary>
    public (TableSpec Table, ColumnSpec Column)? FindSerial(TableSyntax name) => Path.For(name.Schema?.Text)
        .Select(schema => QualifiedNames.Join(schema, name.Name.Text)).TakeWhile(one => !HasRelation(one))
        .Select(SerialOf).FirstOrDefault(static found => found is not null);

    /// <summary>Does the same for a stored name.</summary>
    public (TableSpec Table, ColumnSpec Column)? SerialOf(string name) =>
        Objects.OwnersOf(ObjectId.OfSerial(name)).FirstOrDefault() is { } owner ? (owner.Record.Spec, owner.Column) : null;

    /// <summary>True if an index is being removed, or if it is unique and still being built. IF NOT EXISTS cannot rely on it.</summary>
    public bool HasUnreliableIndex(string name) => OwnersOf(name).Any(table =>
        RowLayout.Of(InfoOf(table.Name)).IndexOf(QualifiedNames.LocalOf(name)) is { } index
        && (index is { Spec.Unique: true, State.Phase: not IndexPhase.Ready }
            || view.Operations.Values.Any(one => one is { HasEnded: false, Index: { IsWanted: false, Work: not IndexWork.Verify } job }
                && job.IndexId == index.State.Id)));

    /// <summary>Returns the tables that have an index or primary key with a name. REST and the SDK can create several.</summary>
    public IEnumerable<TableSpec> OwnersOf(string index) => Objects.TablesOfIndex(index).Select(SpecOf)
        .Where(table => PrimaryKeys.IndexNamesOf(table).Contains(QualifiedNames.LocalOf(index)));

    /// <summary>Returns a table, or null.</summary>
    /// <exception cref="SqlException">The name is that of an index or a sequence.</exception>
    public TableSpec? FindTable(TableSyntax name) => Resolve(name) switch
    {
        null => null,
        var found when HasTable(found) && !HasSequence(found) && InfoOf(found).Spec.Kind == RecordKind.Table => SpecOf(InfoOf(found)),
        _ => throw new SqlException(SqlStates.WrongObjectType, $"\"{name.Name.Text}\" is not a table", name.Offset),
    };

    /// <summary>Returns the table of an index, or null.</summary>
    /// <exception cref="SqlException">The name is that of a table, or of several indexes.</exception>
    public TableSpec? FindOwner(IndexName index)
    {
        var (name, offset) = (index.Name.Text, index.Name.Offset);
        var table = index.Table is { } named ? Resolve(new(index.Schema, named, offset)) ?? "" : null;
        var stored = table is null ? Resolve(new(index.Schema, index.Name, offset)) : QualifiedNames.Beside(table, name);
        if (stored is null)
        {
            return null;
        }

        return OwnersOf(stored).Where(owner => (table ?? owner.Name) == owner.Name).Take(2).ToArray() switch
        {
            [] when HasTable(stored) => throw new SqlException(SqlStates.WrongObjectType, $"\"{name}\" is not an index", offset),
            [] => null,
            [var owner] => owner,
            _ => throw new SqlException(SqlStates.AmbiguousAlias, $"several tables have an index \"{name}\"; write table@index", offset),
        };
    }

    /// <summary>Returns the name of a region of the database.</summary>
    public string RegionOf(Identifier region)
    {
        if (!Database.Regions.Contains(region.Text))
        {
            var regions = string.Join(", ", Database.Regions);
            throw new SqlException(
                SqlStates.UndefinedObject,
                $"region \"{region.Text}\" has not been added to database \"{Database.Name}\", which has {regions}", region.Offset);
        }

        return region.Text;
    }

    private string NewTemporaryNameOf(TableSyntax name)
    {
        var schema = Path.Temporary ?? throw TemporaryStatements.NeedsConnection(name.Offset);
        var stored = QualifiedNames.Join(schema, name.Name.Text);
        if (!HasRelation(stored))
        {
            TemporarySpecs.CheckRoom(view, Database.Name, schema, name.Offset);
        }

        return stored;
    }

    // A check that is being added has its name already, and can be dropped.
    private static TableSpec SpecOf(TableDescriptor table) =>
        table.Spec with { Checks = table.Spec.Checks.AddRange(table.PendingChecks.Select(static pending => pending.Check)) };
}
