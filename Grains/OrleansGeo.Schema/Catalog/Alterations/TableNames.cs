using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// The former names of tables. Each has its own key in the system range, with the id of its table. No other table can take such a name
/// before it is dropped, because clients that still use it would silently switch to that table. Pure.
/// </summary>
internal static class TableNames
{
    /// <summary>Returns null when a table can take a name.</summary>
    /// <param name="name">The name.</param>
    /// <param name="table">The value at the key of a table with this name.</param>
    /// <param name="former">The value at the key of this former name.</param>
    /// <param name="taker">The id of the table; zero for a new one.</param>
    public static GeoError? CheckFree(TableRef name, FoundValue table, FoundValue former, long taker = 0) =>
        CheckFree(name, table.Value is not null, former.Value is { } owner && SystemRecords.DecodeNextId(owner) != taker);

    /// <summary>Does the same for a snapshot of the catalog, which must also have the schema of a permanent name.</summary>
    public static GeoError? CheckFree(SystemView view, TableRef name, long taker = 0) =>
        (TemporaryNames.IsTable(name.Table) ? null : CheckSchema(DatabaseSchemas.In(view, name.Database), name)) ?? CheckFree(
            name, view.Tables.ContainsKey((name.Database, name.Table)),
            view.FormerTableNames.GetValueOrDefault((name.Database, name.Table), taker) != taker);

    /// <summary>Returns null if a database has the schema of a name.</summary>
    public static GeoError? CheckSchema(ImmutableArray<string> schemas, TableRef name) =>
        QualifiedNames.SchemaOf(name.Table) is var schema && schemas.Contains(schema) ? null : DefinitionErrors.Of(
            SqlStates.UndefinedSchema, "schema-not-found",
            $"the database {name.Database} has no schema {schema} for the table {name.Table}; create it with CREATE SCHEMA of SQL", "name");

    /// <summary>Returns the write that makes a name a former name of a table.</summary>
    public static KeyWrite Reserve(TableRef name, long table) => new(
        WriteKind.Put, SystemKeys.FormerTableName(name.Database, name.Table), SystemRecords.EncodeNextId(table), Precondition.None);

    /// <summary>Returns the writes that free former names of a table. A name that belongs to another table stays.</summary>
    public static IEnumerable<KeyWrite> Release(SystemView view, TableDescriptor table, IEnumerable<string> names) => names
        .Where(name => view.FormerTableNames.GetValueOrDefault((table.Database, name), table.Id) == table.Id)
        .Select(name => KeyWrite.Nothing(SystemKeys.FormerTableName(table.Database, name)));

    private static GeoError? CheckFree(TableRef name, bool isTaken, bool isFormerName) =>
        isTaken ? new(
            GeoErrorKind.AlreadyExists, "table-exists", $"the table {name.Table} exists already in the database {name.Database}", "name")
        : isFormerName ? new(
            GeoErrorKind.AlreadyExists, "former-name-in-use",
            $"{name.Table} is a former name of another table, which clients may still use: drop the former name first", "name")
        : null;
}
