using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>Finds what matters for a move in the source's settings, rights and rows.</summary>
internal static class SourceFindings
{
    // Each query returns a subject and a reason for each finding.
    private static readonly (FindingKind Kind, string Cure, string Query)[] s_rules =
    [
        (FindingKind.Prevents, "give the address of the primary server",
            "SELECT 'the source', 'it is a standby' WHERE pg_is_in_recovery()"),
        (FindingKind.Prevents, "ALTER SYSTEM SET wal_level = logical, and restart PostgreSQL",
            "SELECT name, format('it is %s, so the log does not have the rows', setting) FROM pg_settings "
            + "WHERE name = 'wal_level' AND setting <> 'logical'"),
        (FindingKind.Prevents, "raise it, and restart PostgreSQL", """
            SELECT name, format('a move needs 2, and %s of %s are in use', used, setting)
            FROM pg_settings JOIN (VALUES ('max_replication_slots', (SELECT count(*) FROM pg_replication_slots)),
                ('max_wal_senders', (SELECT count(*) FROM pg_stat_replication))) u (name, used) USING (name)
            WHERE setting::int < used + 2
            """),
        (FindingKind.Prevents, "ALTER ROLE … REPLICATION", """
            SELECT format('user %I', rolname), 'it may not read the log' FROM pg_roles WHERE rolname = current_user
                AND NOT rolsuper AND NOT rolreplication
                AND NOT EXISTS (SELECT FROM pg_roles r WHERE r.rolname = 'rds_replication' AND pg_has_role(r.oid, 'USAGE'))
            """),
        (FindingKind.Prevents, "GRANT CREATE ON DATABASE …, which a publication needs", """
            SELECT format('user %I', current_user), 'it may not create objects'
            WHERE NOT has_database_privilege(current_database(), 'CREATE')
            """),
        (FindingKind.Prevents, "connect as the owner, or GRANT its role to your user", $"""
            SELECT format('user %I', current_user),
                format('it does not have the rights of %s, which owns tables or sequences', relowner::regrole)
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'S') AND {SourceTable.UserSchema} AND NOT pg_has_role(relowner, 'USAGE') GROUP BY relowner
            """),
        (FindingKind.Prevents, "rename it",
            "SELECT 'schema geo_move', 'a move records its progress under this name' FROM pg_namespace WHERE nspname = 'geo_move'"),
        (FindingKind.DoesNotArrive, "store them in bytea columns, or as files",
            "SELECT 'large objects', format('OrleansGeo has none, and the source has %s', count(*)) FROM pg_largeobject_metadata "
            + "HAVING count(*) > 0"),
        (FindingKind.DoesNotArrive, "give it a column, or drop it", $"""
            SELECT format('the rows of %s', c.oid::regclass), 'the table has no columns'
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind = 'r' AND {SourceTable.UserSchema}
                AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
            """),
        (FindingKind.Differs, "give COLLATE \"und-x-icu\" to the columns whose order people see", """
            SELECT format('collation %s', locale), 'OrleansGeo orders texts by code points, so Z comes before a'
            FROM (SELECT coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale', datcollate) AS locale
                FROM pg_database d WHERE datname = current_database()) l
            WHERE locale !~* '^(C|POSIX|C[.]UTF-?8|PG_UNICODE_FAST)$'
            """),
        (FindingKind.Differs, "if that matters, create the database yourself, with LC_CTYPE \"C\"", """
            SELECT format('locale %s', datctype), 'lower, upper and ILIKE of OrleansGeo also know the case of letters outside ASCII'
            FROM pg_database WHERE datname = current_database() AND datctype IN ('C', 'POSIX')
            """),
        (FindingKind.Differs, "repeat it with ALTER DATABASE … SET, if the application needs it", """
            SELECT format('setting %s', split_part(setting, '=', 1)), format('%s has its own value, which is not moved',
                CASE setrole WHEN 0 THEN 'the database' ELSE 'the user ' || setrole::regrole END)
            FROM pg_db_role_setting, unnest(setconfig) setting
            WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
            """),
        (FindingKind.Differs, "give each application an API key with the right that it needs", $"""
            SELECT 'owners and grants', 'they are not moved: a key of OrleansGeo has its right for a whole database'
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relacl IS NOT NULL AND {SourceTable.UserSchema} LIMIT 1
            """),
        (FindingKind.Differs, "let them follow a change feed of OrleansGeo",
            "SELECT format('publication %I', pubname), 'OrleansGeo has no logical replication for its subscribers' FROM pg_publication"),
    ];

    /// <summary>Returns what would prevent a move, and what would be different after it.</summary>
    public static async Task<ImmutableArray<Finding>> ReadAsync(DatabaseConnection source)
    {
        var findings = new List<Finding>();
        foreach (var (kind, cure, query) in s_rules)
        {
            findings.AddRange((await source.QueryAsync(query)).Select(row => new Finding(kind, row[0]!, row[1]!, cure)));
        }

        return [.. findings];
    }

    /// <summary>Returns the findings in the settings that sessions of the application have.</summary>
    public static async Task<ImmutableArray<Finding>> ReadSettingsAsync(SourceDatabase source, CancellationToken cancellation)
    {
        // The other connections of a move replace them.
        var settings = source.Address.ToSettings();
        settings.Options = "";
        await using var connection = await DatabaseConnection.OpenAsync(settings, cancellation);
        var findings = (await connection.ListAsync($"""
            SELECT format('column %s.%I', c.oid::regclass, attname)
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
            JOIN pg_type t ON t.oid = atttypid
            WHERE relkind = 'r' AND {SourceTable.UserSchema} AND 'money'::regtype IN (t.oid, typbasetype, typelem)
                AND scale(1::money::numeric) <> 2
            """)).Select(static column => new Finding(
                FindingKind.Prevents, column, "money of OrleansGeo has two decimals, and that of your lc_monetary has not",
                "change its type to numeric"));
        return await connection.ValueAsync("SHOW TimeZone") is not ("UTC" or "Etc/UTC" or "GMT") and var zone
            ? [.. findings, new(FindingKind.Differs, $"time zone {zone}", "the target has UTC", $"ALTER DATABASE … SET TIME ZONE '{zone}'")]
            : [.. findings];
    }

    /// <summary>Returns a finding for each table that is not followed.</summary>
    public static IEnumerable<Finding> OfUnfollowed(IEnumerable<SourceTable> tables)
    {
        foreach (var table in tables.Where(static table => !table.IsFollowed))
        {
            var (reason, cure) = table.Obstacle switch
            {
                FollowObstacle.Unlogged => ("it is unlogged", $"ALTER TABLE {table.Name} SET LOGGED"),
                FollowObstacle.GeneratedIdentity => ("its replica identity has a generated column", "give it a key without one"),
                _ => ("it has no primary key or other replica identity", $"ALTER TABLE {table.Name} REPLICA IDENTITY FULL"),
            };
            yield return new(FindingKind.IsNotFollowed, $"table {table.Name} ({AmountText.Bytes(table.Bytes)})", reason, cure);
        }
    }

    /// <summary>Finds rows that are too large. It reads the tables that have values out of line, but not those values.</summary>
    public static async Task<ImmutableArray<Finding>> ReadLargeRowsAsync(DatabaseConnection source, IEnumerable<SourceTable> tables)
    {
        var findings = new List<Finding>();
        foreach (var table in tables)
        {
            var size = await source.ValueAsync($"""
                SELECT string_agg(format('coalesce(%s(%I), 0)::bigint', CASE WHEN atttypid IN ('text'::regtype, 'varchar'::regtype,
                    'bytea'::regtype) THEN 'octet_length' ELSE 'pg_column_size' END, attname), ' + ')
                FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attlen = -1 AND NOT attisdropped
                WHERE c.oid = {table.Oid} AND pg_relation_size(reltoastrelid) > 0
                """);
            if (size is not null
                && await source.ValueAsync($"SELECT count(*) FROM ONLY {table.Sql} WHERE {size} > {GeoLimits.LargeRowBytesMax}")
                    is not "0" and var count)
            {
                findings.Add(new(
                    FindingKind.Prevents, $"table {table.Name}",
                    $"a row of OrleansGeo has at most {GeoLimits.LargeRowBytesMax >> 20} MiB; larger rows: {count}",
                    "split their values into several rows, or store them as files"));
            }
        }

        return [.. findings];
    }
}
