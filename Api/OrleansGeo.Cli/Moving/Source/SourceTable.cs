using System.Globalization;
using System.Text.Json.Serialization;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>A column of a <see cref="SourceTable"/>.</summary>
/// <param name="Name">The name, without quotes.</param>
/// <param name="Type">Its type, as a cast names it.</param>
/// <param name="Collation">Its collation, as <c>COLLATE</c> names it; null if its type has none.</param>
/// <param name="Generation">The expression that computes it from its row; null for a stored column.</param>
/// <param name="KeyPosition">Its position in the key by which changes name their rows: the replica identity or the primary key.</param>
internal sealed record SourceColumn(string Name, string Type, string? Collation, string? Generation, int? KeyPosition)
{
    [JsonIgnore]
    public bool IsGenerated => Generation is not null;

    /// <summary>Returns an expression of the source with the type and the collation of this column.</summary>
    public string Cast(string expression) => $"({expression})::{Type}{(Collation is null ? "" : $" COLLATE {Collation}")}";
}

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

    /// <summary>
    /// The name of the <see cref="FollowObstacle"/> of the table whose row of <c>pg_class</c> is <c>c</c>. If a table with an obstacle is
    /// published, PostgreSQL refuses its updates and deletions. From version 18, a full identity has the generated columns too.
    /// </summary>
    public const string ObstacleOfTable = $"""
        (SELECT CASE WHEN c.relpersistence = 'u' THEN '{nameof(FollowObstacle.Unlogged)}'
            WHEN c.relreplident = 'n' OR (c.relreplident <> 'f' AND i.indkey IS NULL) THEN '{nameof(FollowObstacle.NoReplicaIdentity)}'
            WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '' AND NOT attisdropped
                AND CASE c.relreplident WHEN 'f' THEN current_setting('server_version_num')::int >= 180000
                    ELSE attnum = ANY (i.indkey[0:i.indnkeyatts - 1]) END) THEN '{nameof(FollowObstacle.GeneratedIdentity)}'
            ELSE '{nameof(FollowObstacle.None)}' END
        FROM (SELECT) one LEFT JOIN {KeyIndex})
        """;

    private const string KeyIndex = """
        pg_index i ON i.indrelid = c.oid AND i.indimmediate AND i.indisvalid
            AND CASE c.relreplident WHEN 'i' THEN i.indisreplident ELSE i.indisprimary END
        """;

    private const string Query = $"""
        SELECT n.nspname, c.relname, c.oid::regclass, {ObstacleOfTable},
            a.attname, format_type(a.atttypid, a.atttypmod), nullif(a.attcollation, 0)::regcollation,
            (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = c.oid AND adnum = a.attnum AND a.attgenerated <> ''),
            k.position,
            o.opcdefault AND o.opcnamespace = 'pg_catalog'::regnamespace AND i.indcollation[k.position] = a.attcollation
                AND i.indoption[k.position] = 0 AND (t.typtype <> 'd' OR t.typcategory <> 'E')
        FROM pg_class c
        JOIN pg_namespace n ON n.oid = c.relnamespace
        LEFT JOIN {KeyIndex}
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

    /// <summary>The stored columns, and then the generated ones.</summary>
    [JsonIgnore]
    public ImmutableArray<string> Fields => [.. Stored, .. Columns.Where(static c => c.IsGenerated).Select(static c => c.Name)];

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
    public static async Task<ImmutableArray<SourceTable>> ReadAllAsync(DatabaseConnection source) =>
        [.. (await source.QueryAsync(Query)).GroupBy(static row => row[2], StringComparer.Ordinal).Select(static rows => Of([.. rows]))];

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

    private static SourceTable Of(string?[][] rows) => new(
        rows[0][0]!, rows[0][1]!, rows[0][2]!, Enum.Parse<FollowObstacle>(rows[0][3]!),
        rows.All(static row => row[8] is null || row[9] == "t"),
        [.. rows.DistinctBy(static row => row[4], StringComparer.Ordinal).Select(ColumnOf)]);

    private static SourceColumn ColumnOf(string?[] row) =>
        new(row[4]!, row[5]!, row[6], row[7], row[8] is { } position ? int.Parse(position, CultureInfo.InvariantCulture) : null);
}
