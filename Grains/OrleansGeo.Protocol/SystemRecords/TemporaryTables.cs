namespace OrleansGeo.Protocol;

/// <summary>Finds the temporary tables and sequences of connections in the catalog. Pure. See docs/adr/0066.</summary>
internal static class TemporaryTables
{
    /// <summary>Each has a range, and one write of the catalog removes all of a connection.</summary>
    public const int OfConnectionMax = 100;

    public const int OfDatabaseMax = 2_000;

    /// <summary>Returns those of all connections and databases.</summary>
    public static IEnumerable<TableRecord> In(SystemView view) =>
        view.Tables.Values.Where(static table => TemporaryNames.IsTable(table.Info.Spec.Name));

    /// <summary>Returns those in the schema of one connection.</summary>
    public static IEnumerable<TableDescriptor> In(SystemView view, string database, string schema) =>
        view.Dependencies.Find(database, ObjectId.OfSchema(schema), isDependent: false).Select(name => view.Tables[(database, name)].Info);
}
