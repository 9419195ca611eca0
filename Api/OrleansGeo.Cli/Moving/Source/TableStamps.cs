namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// The stamp of a table has the versions of its rows in the catalog, and the timeline of the log. While it stays the same, only the changes
/// in the stream have changed the table. A rewrite, a new table of the same name, a change of the publication or a failover gives another
/// stamp, and so does harmless maintenance. The move does not tell these apart: it compares the rows again.
/// </summary>
internal static class TableStamps
{
    /// <summary>Returns the stamps of the tables whose changes are all published, by their names. It waits for no lock.</summary>
    public static async Task<Dictionary<string, string>> ReadAsync(DatabaseConnection source, SourcePublication publication)
    {
        // The stream has the label that an enum had at the time of each change.
        var rows = await source.QueryAsync($"""
            SELECT c.oid::regclass, {publication.StampOfTable} || concat_ws(' ', '', left(pg_walfile_name(pg_current_wal_lsn()), 8),
                n.xmin, c.oid, c.xmin, c.relfilenode, (SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = c.oid),
                (SELECT sum(xmin::text::bigint) FROM pg_enum))
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind = 'r' AND {SourceTable.UserSchema}
            """);
        return rows.Where(static row => row[1] is not null)
            .ToDictionary(static row => row[0]!, static row => row[1]!, StringComparer.Ordinal);
    }
}
