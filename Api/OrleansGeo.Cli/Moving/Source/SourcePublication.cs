namespace OrleansGeo.Cli.Moving.Source;

/// <summary>The publication of a move, which names the tables whose changes its slot sends.</summary>
internal sealed class SourcePublication(string name)
{
    /// <summary>The table and the condition that find its row <c>p</c>.</summary>
    public string Row => $"pg_publication p WHERE pubname = '{name}'";

    /// <summary>
    /// An expression for the table whose row of <c>pg_class</c> is <c>c</c>. It is null unless all changes of the table are published, and
    /// gets another value with every change of that.
    /// </summary>
    public string StampOfTable => $"""
        (SELECT concat_ws(' ', p.xmin, r.xmin) FROM pg_publication_rel r, {Row} AND prpubid = p.oid AND prrelid = c.oid
            AND pubinsert AND pubupdate AND pubdelete AND pubtruncate
            AND to_jsonb(r) ->> 'prqual' IS NULL AND to_jsonb(r) ->> 'prattrs' IS NULL)
        """;

    public Task CreateAsync(DatabaseConnection connection, IEnumerable<SourceTable> tables) =>
        connection.ExecuteAsync($"CREATE PUBLICATION {name}{(ListOf(tables) is [_, ..] listed ? $" FOR TABLE {listed}" : "")}");

    public Task DropAsync(DatabaseConnection connection) => connection.ExecuteAsync($"DROP PUBLICATION IF EXISTS {name}");

    /// <summary>Publishes all changes of exactly these tables again. A table that is published in that way keeps its stamp.</summary>
    public async Task RepairAsync(DatabaseConnection connection, IEnumerable<SourceTable> tables)
    {
        await connection.ExecuteAsync($"ALTER PUBLICATION {name} SET TABLE {ListOf(tables)}");
        if (await connection.ValueAsync($"SELECT 1 FROM {Row} AND NOT (pubinsert AND pubupdate AND pubdelete AND pubtruncate)") is not null)
        {
            await connection.ExecuteAsync($"ALTER PUBLICATION {name} SET (publish = 'insert, update, delete, truncate')");
        }
    }

    /// <summary>Removes the tables that have lost their replica identity, because PostgreSQL refuses their updates. Returns them.</summary>
    public async Task<ImmutableArray<string>> RemoveKeylessAsync(DatabaseConnection connection)
    {
        var tables = await connection.ListAsync($"""
            SELECT c.oid::regclass FROM pg_publication_rel JOIN pg_class c ON c.oid = prrelid, {Row} AND prpubid = p.oid
                AND relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index
                    WHERE indrelid = c.oid AND indimmediate
                        AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)
            """);
        foreach (var table in tables)
        {
            await connection.ExecuteAsync($"ALTER PUBLICATION {name} DROP TABLE ONLY {table}");
        }

        return tables;
    }

    private static string ListOf(IEnumerable<SourceTable> tables) => string.Join(", ", tables.Select(static table => $"ONLY {table.Sql}"));
}
