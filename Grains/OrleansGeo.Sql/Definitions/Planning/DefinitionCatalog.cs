using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// The relations of a database. As in PostgreSQL, tables, indexes and primary keys share their names. Unlike in queries, a name must have
/// the exact case, so that no statement drops what it does not name.
/// </summary>
internal sealed class DefinitionCatalog
{
    private readonly Dictionary<string, TableSpec> _tables;
    private readonly Dictionary<string, TableInfo> _infos;
    private readonly ILookup<string, TableSpec> _owners;

    public DefinitionCatalog(DatabaseSpec database, IEnumerable<TableInfo> tables)
    {
        _infos = tables.Where(static table => !UnfinishedTables.IsName(table.Spec.Name))
            .ToDictionary(static table => table.Spec.Name, StringComparer.Ordinal);

        // A check that is being added has its name already, and can be dropped.
        TableSpec[] specs =
        [
            .. _infos.Values.Select(static table =>
                table.Spec with { Checks = table.Spec.Checks.AddRange(table.PendingChecks.Select(static pending => pending.Check)) }),
        ];
        Database = database;
        _tables = specs.ToDictionary(static table => table.Name, StringComparer.Ordinal);
        _owners = specs.SelectMany(PrimaryKeys.IndexNamesOf, static (table, index) => (Index: index, Table: table))
            .ToLookup(static one => one.Index, static one => one.Table, StringComparer.Ordinal);
    }

    public DatabaseSpec Database { get; }

    /// <summary>The version of the cluster.</summary>
    public ClusterVersion Version { get; init; }

    /// <summary>The tables as they were before the statement.</summary>
    public IEnumerable<TableInfo> Tables => _infos.Values.OrderBy(static table => table.Id);

    /// <summary>Returns the error for a schema other than the one that exists; otherwise null.</summary>
    public static SqlException? CheckSchema(Identifier? schema) => schema switch
    {
        null or { Text: TableResolution.Schema } => null,
        { Text: "pg_catalog" or "information_schema" or "pg_temp" } name =>
            SqlException.Unsupported($"the schema {name.Text}", name.Offset),
        { } name => new(SqlStates.UndefinedSchema, $"schema \"{name.Text}\" does not exist", name.Offset),
    };

    public static SqlException Exists(Identifier name) =>
        new(SqlStates.DuplicateTable, $"relation \"{name.Text}\" already exists", name.Offset);

    public static SqlException Missing(TableSyntax name) =>
        CheckSchema(name.Schema) ?? new(SqlStates.UndefinedTable, $"relation \"{name.Name.Text}\" does not exist", name.Offset);

    /// <summary>Returns an existing table as it was before the statement.</summary>
    public TableInfo InfoOf(string table) => _infos[table];

    public bool HasTable(string name) => _tables.ContainsKey(name);

    public bool HasRelation(string name) => HasTable(name) || _owners.Contains(name);

    public bool IsIndexOrSequence(TableSyntax name) => CheckSchema(name.Schema) is null && name.Name.Text is var text && !HasTable(text)
        && (_owners.Contains(text) || _tables.Values.Any(table =>
            table.Columns.Any(column => column.Sequence is not null && text == $"{table.Name}_{column.Name}_seq")));

    public bool HasUnfinishedUniqueIndex(string name) => _owners[name].Any(table =>
        RowLayout.Of(_infos[table.Name]).IndexOf(name) is { Spec.Unique: true, State.Phase: not IndexPhase.Ready });

    /// <summary>Returns the tables that have an index or primary key with a name. REST and the SDK can create several.</summary>
    public IEnumerable<TableSpec> OwnersOf(string index) => _owners[index];

    /// <summary>Returns a table, or null.</summary>
    /// <exception cref="SqlException">The name is that of an index.</exception>
    public TableSpec? FindTable(TableSyntax name) => CheckSchema(name.Schema) is not null ? null
        : _tables.GetValueOrDefault(name.Name.Text) ?? (_owners.Contains(name.Name.Text)
            ? throw new SqlException(SqlStates.WrongObjectType, $"\"{name.Name.Text}\" is not a table", name.Offset) : null);

    /// <summary>Returns the table of an index, or null.</summary>
    /// <exception cref="SqlException">The name is that of a table, or of several indexes.</exception>
    public TableSpec? FindOwner(IndexName index)
    {
        var (name, offset) = (index.Name.Text, index.Name.Offset);
        return CheckSchema(index.Schema) is not null ? null
            : _owners[name].Where(table => index.Table is not { } named || named.Text == table.Name).Take(2).ToArray() switch
            {
                [] => HasTable(name) ? throw new SqlException(SqlStates.WrongObjectType, $"\"{name}\" is not an index", offset) : null,
                [var owner] => owner,
                _ => throw new SqlException(
                    SqlStates.AmbiguousAlias, $"several tables have an index \"{name}\"; write table@index", offset),
            };
    }

    /// <summary>Returns the name of a region of the database.</summary>
    public string RegionOf(Identifier region) => Database.Regions.Contains(region.Text) ? region.Text : throw new SqlException(
        SqlStates.UndefinedObject,
        $"region \"{region.Text}\" has not been added to database \"{Database.Name}\", which has {string.Join(", ", Database.Regions)}",
        region.Offset);
}
