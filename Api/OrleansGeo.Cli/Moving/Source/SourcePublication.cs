namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// The publication of a move, which names the tables whose changes its slot sends. Each transaction adds or removes one table, so that it
/// cannot be in a deadlock with the application.
/// </summary>
internal sealed class SourcePublication(string name)
{
    private const string PublishesAll = "pubinsert AND pubupdate AND pubdelete AND pubtruncate";

    /// <summary>The table and the condition that find its row <c>p</c>.</summary>
    public string Row => $"pg_publication p WHERE pubname = '{name}'";

    /// <summary>
    /// An expression for the table whose row of <c>pg_class</c> is <c>c</c>. It is null unless all changes of the table are published, and
    /// gets another value with every change of that.
    /// </summary>
    public string StampOfTable => $"""
        (SELECT concat_ws(' ', p.xmin, r.xmin) FROM pg_publication_rel r, {Row} AND prpubid = p.oid AND prrelid = c.oid AND {PublishesAll}
            AND to_jsonb(r) ->> 'prqual' IS NULL AND to_jsonb(r) ->> 'prattrs' IS NULL)
        """;

    private string Members => $"pg_publication_rel JOIN pg_class c ON c.oid = prrelid, {Row} AND prpubid = p.oid";

    public async Task CreateAsync(DatabaseConnection connection, IEnumerable<SourceTable> tables)
    {
        await connection.ExecuteAsync($"CREATE PUBLICATION {name}");
        await AddAsync(connection, tables.Select(static table => table.Sql));
    }

    public Task DropAsync(DatabaseConnection connection) => connection.ExecuteAsync($"DROP PUBLICATION IF EXISTS {name}");

    /// <summary>Publishes all changes of some tables again.</summary>
    public async Task RepairAsync(DatabaseConnection connection, IEnumerable<SourceTable> tables)
    {
        if (await connection.ValueAsync($"SELECT 1 FROM {Row} AND NOT ({PublishesAll})") is not null)
        {
            await connection.ExecuteAsync($"ALTER PUBLICATION {name} SET (publish = 'insert, update, delete, truncate')");
        }

        List<string> names = [.. tables.Select(static table => table.Sql)];
        await RemoveAsync(connection, $"c.oid = ANY (ARRAY[{SqlText.Literals(names)}]::regclass[])");
        await AddAsync(connection, names);
    }

    /// <summary>Removes the tables that have got an obstacle, because PostgreSQL refuses their updates.</summary>
    public Task RemoveBlockedAsync(DatabaseConnection connection) =>
        RemoveAsync(connection, $"{SourceTable.ObstacleOfTable} <> '{nameof(FollowObstacle.None)}'");

    // An ordinary commit would wait for the source's disk and standbys. The slot or the next mark does that once.
    private Task AddAsync(DatabaseConnection connection, IEnumerable<string> tables) => connection.ExecuteAsync(
        tables.Select(table => $"BEGIN; SET LOCAL synchronous_commit = off; ALTER PUBLICATION {name} ADD TABLE ONLY {table}; COMMIT"));

    private async Task RemoveAsync(DatabaseConnection connection, string condition) => await connection.ExecuteAsync(
        (await connection.ListAsync($"SELECT c.oid::regclass FROM {Members} AND {condition}"))
        .Select(table => $"ALTER PUBLICATION {name} DROP TABLE ONLY {table}"));
}
