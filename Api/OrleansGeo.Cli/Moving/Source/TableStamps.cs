using System.Globalization;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// The stamp of a table has its file, the versions of its columns and of its publication in the catalog, and the timeline of the log. While
/// it stays the same, only the changes in the stream have changed the table. A rewrite, a new table of the same name, a change of the
/// publication or a failover gives another stamp, and so does harmless maintenance. The move does not tell these apart: it compares again.
/// </summary>
/// <param name="Oids">The numbers of all tables, by their names.</param>
/// <param name="Texts">The stamps of the tables whose changes are all published, by their names.</param>
internal sealed record TableStamps(Dictionary<string, uint> Oids, Dictionary<string, string> Texts)
{
    /// <summary>Returns the stamp of a table; null if it is gone, or if not all its changes are published.</summary>
    public string? this[SourceTable table] => Texts.GetValueOrDefault(table.Name);

    /// <summary>Reads the stamps. It waits for no lock.</summary>
    public static async Task<TableStamps> ReadAsync(DatabaseConnection source, SourcePublication publication)
    {
        // The stream has the label that an enum had at the time of each change.
        var rows = await source.QueryAsync($"""
            SELECT c.oid::regclass, c.oid,
                {publication.StampOfTable} || concat_ws(' ', '', left(pg_walfile_name(pg_current_wal_lsn()), 8), c.oid, c.relfilenode,
                    (SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = c.oid),
                    (SELECT sum(xmin::text::bigint) FROM pg_enum))
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind = 'r' AND {SourceTable.UserSchema}
            """);
        return new(
            rows.ToDictionary(static row => row[0]!, static row => uint.Parse(row[1]!, CultureInfo.InvariantCulture)),
            rows.Where(static row => row[2] is not null).ToDictionary(static row => row[0]!, static row => row[2]!));
    }
}
