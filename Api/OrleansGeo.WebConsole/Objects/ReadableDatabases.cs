using OrleansGeo.Api.Views;

namespace OrleansGeo.WebConsole.Objects;

/// <summary>A database with the relations that the catalog lists as its tables.</summary>
/// <param name="Database">The database.</param>
/// <param name="Relations">Its tables and its sequences, which are stored as tables.</param>
internal sealed record DatabaseTables(DatabaseInfo Database, ImmutableArray<TableInfo> Relations)
{
    public string Name => Database.Spec.Name;

    public ImmutableArray<TableInfo> Tables { get; } = Relations.RemoveAll(static table => IsSequence(table.Spec));

    /// <summary>The tables that no restore or copy is filling.</summary>
    public IEnumerable<TableInfo> UsableTables => Tables.Where(static table => UnfinishedTableView.Of(table.Spec.Name) is null);

    public static bool IsSequence(TableSpec table) => table.Columns is [{ SequenceLimits: not null }, ..];
}

/// <summary>The databases that a viewer may read, with their tables, and the first error if not all could be listed.</summary>
internal sealed record ReadableDatabases(ImmutableArray<DatabaseTables> All, GeoError? Error)
{
    public static async Task<ReadableDatabases> ReadAsync(IGeoStore store, Func<string, bool> mayRead, CancellationToken cancellation)
    {
        var listed = await store.ListDatabasesAsync(PageContext.Options, cancellation);
        var (all, error) = (ImmutableArray.CreateBuilder<DatabaseTables>(), listed.Error);
        foreach (var database in (listed.Value?.Items ?? []).Where(database => mayRead(database.Spec.Name)))
        {
            var tables = await store.ListTablesAsync(database.Spec.Name, PageContext.Options, cancellation);
            all.Add(new(database, tables.Value?.Items ?? []));
            error ??= tables.Error;
        }

        return new(all.ToImmutable(), error);
    }

    public DatabaseTables? Find(string? name) => All.FirstOrDefault(database => database.Name == name);
}
