using System.Globalization;
using System.Text.Json.Serialization;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>A column of a <see cref="SourceTable"/>.</summary>
/// <param name="Name">The name, without quotes.</param>
/// <param name="Type">Its type, as a cast names it.</param>
/// <param name="Collation">Its collation, as <c>COLLATE</c> names it; null if its type has none.</param>
/// <param name="IsGenerated">True if the column is computed from its row.</param>
/// <param name="KeyPosition">Its position in the key by which changes name their rows: the replica identity or the primary key.</param>
internal sealed record SourceColumn(string Name, string Type, string? Collation, bool IsGenerated, int? KeyPosition);

/// <summary>The reason why PostgreSQL cannot send the changes of a table.</summary>
internal enum FollowObstacle
{
    None,
    Unlogged,
    NoReplicaIdentity,
    GeneratedIdentity,
}

/// <summary>A table of the source that stores rows. Its name is the same on the target.</summary>
/// <param name="Schema">Its schema, without quotes.</param>
/// <param name="Table">Its name, without quotes.</param>
/// <param name="Name">Its schema and name, with quotes where PostgreSQL needs them.</param>
/// <param name="Obstacle">Why its changes cannot be followed.</param>
/// <param name="HasOrderedKey">True if the index of its key has the order of the built-in comparisons, so that it finds ranges.</param>
/// <param name="Columns">The columns that are moved, in their order.</param>
internal sealed record SourceTable(
    string Schema, string Table, string Name, FollowObstacle Obstacle, bool HasOrderedKey, ImmutableArray<SourceColumn> Columns)
{
    /// <summary>A condition for the schemas of users, whose row of <c>pg_namespace</c> is <c>n</c>.</summary>
    public const string UserSchema = @"n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'";

    // A publication with a table that has an obstacle would make the application's updates and deletions of that table fail.
    private const string Query = $"""
        SELECT n.nspname, c.relname, c.oid::regclass,
            c.relpersistence = 'u', c.relreplident = 'f', c.relreplident = 'n' OR i.indkey IS NULL,
            a.attname, format_type(a.atttypid, a.atttypmod), nullif(a.attcollation, 0)::regcollation, a.attgenerated <> '', k.position,
            o.opcdefault AND o.opcnamespace = 'pg_catalog'::regnamespace AND i.indcollation[k.position] = a.attcollation
                AND i.indoption[k.position] = 0 AND (t.typtype <> 'd' OR t.typcategory <> 'E')
        FROM pg_class c
        JOIN pg_namespace n ON n.oid = c.relnamespace
        LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indimmediate AND i.indisvalid
            AND CASE c.relreplident WHEN 'i' THEN i.indisreplident ELSE i.indisprimary END
        JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
        JOIN pg_type t ON t.oid = a.atttypid
        LEFT JOIN generate_series(0, i.indnkeyatts - 1) k (position) ON i.indkey[k.position] = a.attnum
        LEFT JOIN pg_opclass o ON o.oid = i.indclass[k.position]
        WHERE c.relkind = 'r' AND {UserSchema}
        ORDER BY n.nspname, c.relname, a.attnum
        """;

    /// <summary>The name for statements.</summary>
    [JsonIgnore]
    public string Sql => SqlText.Qualified(Schema, Table);

    /// <summary>The columns that are copied, and that changes have.</summary>
    [JsonIgnore]
    public ImmutableArray<string> Stored { get; } = [.. Columns.Where(static c => !c.IsGenerated).Select(static c => c.Name)];

    /// <summary>The columns of the key, in its order; none if the table has no key.</summary>
    [JsonIgnore]
    public ImmutableArray<SourceColumn> Key { get; } = Columns.Any(static column => column is { KeyPosition: not null, IsGenerated: true })
        ? []
        : [.. Columns.Where(static column => column.KeyPosition is not null).OrderBy(static column => column.KeyPosition)];

    /// <summary>The columns that name a row for users: the key, or else all that are stored.</summary>
    [JsonIgnore]
    public ImmutableArray<string> Naming => Key.IsEmpty ? Stored : [.. Key.Select(static column => column.Name)];

    [JsonIgnore]
    public bool IsFollowed => Obstacle == FollowObstacle.None;

    /// <summary>The table and its stored columns, as <c>COPY FROM</c> names them.</summary>
    [JsonIgnore]
    public string CopyTarget => $"{Sql} ({SqlText.Names(Stored)})";

    /// <summary>Reads all tables of users.</summary>
    public static async Task<ImmutableArray<SourceTable>> ReadAllAsync(DatabaseConnection source, int version) =>
        [.. (await source.QueryAsync(Query)).GroupBy(static row => row[2], StringComparer.Ordinal).Select(rows => Of([.. rows], version))];

    /// <summary>Reads the size of each table without its indexes, by the names of the tables.</summary>
    public static async Task<Dictionary<string, long>> ReadSizesAsync(DatabaseConnection source, IEnumerable<SourceTable> tables)
    {
        var names = SqlText.Literals(tables.Select(static table => table.Name));
        var rows = await source.QueryAsync(
            $"SELECT name, coalesce(pg_table_size(to_regclass(name)), 0) FROM unnest(ARRAY[{names}]::text[]) name");
        return rows.ToDictionary(
            static row => row[0]!, static row => long.Parse(row[1]!, CultureInfo.InvariantCulture), StringComparer.Ordinal);
    }

    /// <summary>Returns the values of <see cref="Naming"/> as a line, given values that begin with the stored ones.</summary>
    public string KeyOf(IReadOnlyList<string?> row) =>
        CopyLine.Of(Naming.Select(name => row[Stored.IndexOf(name, StringComparer.Ordinal)]));

    /// <summary>Returns this table without some columns.</summary>
    public SourceTable Without(IReadOnlyCollection<string> columns) =>
        new(Schema, Table, Name, Obstacle, HasOrderedKey, [.. Columns.ExceptBy(columns, static one => one.Name, StringComparer.Ordinal)]);

    private static SourceTable Of(string?[][] rows, int version)
    {
        var first = rows[0];
        ImmutableArray<SourceColumn> columns = [.. rows.DistinctBy(static row => row[6], StringComparer.Ordinal).Select(ColumnOf)];
        var (isUnlogged, isFull, lacksKey) = (first[3] == "t", first[4] == "t", first[5] == "t");

        // From version 18, PostgreSQL counts generated columns as a part of a full identity.
        var obstacle = isUnlogged ? FollowObstacle.Unlogged
            : !isFull && lacksKey ? FollowObstacle.NoReplicaIdentity
            : columns.Any(column => column.IsGenerated && (isFull ? version >= 18 : column.KeyPosition is not null))
            ? FollowObstacle.GeneratedIdentity
            : FollowObstacle.None;
        return new(first[0]!, first[1]!, first[2]!, obstacle, rows.All(static row => row[10] is null || row[11] == "t"), columns);
    }

    private static SourceColumn ColumnOf(string?[] row) =>
        new(row[6]!, row[7]!, row[8], row[9] == "t", row[10] is { } position ? int.Parse(position, CultureInfo.InvariantCulture) : null);
}
