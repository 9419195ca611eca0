using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>Finds what matters for a move in the source's server, rights and database.</summary>
internal static class SourceFindings
{
    private const int ConnectionsBesideJobs = 8;

    // Each query returns a subject and a reason for each finding.
    private static readonly Rule[] s_ofDatabase =
    [
        new(FindingKind.Prevents, "rename it",
            "SELECT 'schema geo_move', 'a move records its progress under this name' FROM pg_namespace WHERE nspname = 'geo_move'"),
        new(FindingKind.DoesNotArrive, "store them in bytea columns, or as files",
            $"SELECT '{SourceSchema.LargeObjects}', format('OrleansGeo has none, and the source has %s', count(*)) "
            + "FROM pg_largeobject_metadata HAVING count(*) > 0"),
        new(FindingKind.DoesNotArrive, "give it a column, or drop it", $"""
            SELECT format('the rows of %s', c.oid::regclass), 'the table has no columns'
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind = 'r' AND {SourceTable.UserSchema}
                AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
            """),
        new(FindingKind.Differs, "give COLLATE \"und-x-icu\" to the columns whose order people see", """
            SELECT format('collation %s', locale), 'OrleansGeo orders strings by code points, so Z comes before a'
            FROM (SELECT coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale', datcollate) AS locale
                FROM pg_database d WHERE datname = current_database()) l
            WHERE locale !~* '^(C|POSIX|C[.]UTF-?8|PG_UNICODE_FAST)$'
            """),
        new(FindingKind.Differs, "if that matters, create the database yourself, with LC_CTYPE \"C\"", """
            SELECT format('locale %s', datctype), 'lower, upper and ILIKE of OrleansGeo also know the case of letters outside ASCII'
            FROM pg_database WHERE datname = current_database() AND datctype IN ('C', 'POSIX')
            """),
        new(FindingKind.Differs, "check the code that counts bytes, and let the application write only valid characters", """
            SELECT format('encoding %s', setting), 'OrleansGeo stores UTF-8. It refuses other bytes, and lengths in bytes can differ'
            FROM pg_settings WHERE name = 'server_encoding' AND setting <> 'UTF8'
            """),
        new(FindingKind.Differs, "give each application an API key with the right that it needs", $"""
            SELECT 'owners and grants', 'they are not moved: a key of OrleansGeo has its right for a whole database'
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE {SourceTable.UserSchema}
                AND (relacl IS NOT NULL OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attacl IS NOT NULL)) LIMIT 1
            """),
        new(FindingKind.Differs, "let them follow a change feed of OrleansGeo", """
            SELECT format('publication %I', pubname), 'OrleansGeo has no logical replication for its subscribers'
            FROM pg_publication WHERE pubname !~ '^geo_move_'
            """),
        new(FindingKind.Differs, "write its rows to OrleansGeo in another way", """
            SELECT format('subscription %I', subname), 'it is not moved, so its tables get no further rows'
            FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()
            """),
    ];

    /// <summary>Returns what would prevent or interrupt a move, and what would be different after it.</summary>
    public static Task<ImmutableArray<Finding>> ReadAsync(Move move, DatabaseConnection source) =>
        ApplyAsync([.. OfServer(move.Source), StandbyRole(move.Source), Connections(move.Jobs), .. s_ofDatabase], source);

    /// <summary>Returns a finding for each owner of tables that pg_dump cannot read.</summary>
    public static Task<ImmutableArray<Finding>> ReadUnreadableAsync(DatabaseConnection source) => ReadOwnersAsync(source, $"""
        relkind IN ('r', 'p') AND NOT (has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE'))
            AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
        """);

    /// <summary>Returns a finding for each owner of tables that cannot be published, or of sequences that cannot be read.</summary>
    public static Task<ImmutableArray<Finding>> ReadForeignAsync(
        DatabaseConnection source, IEnumerable<SourceTable> tables, IEnumerable<string> sequences) => ReadOwnersAsync(source, $"""
        (c.oid = ANY (ARRAY[{SqlText.Literals(tables.Where(static one => one.IsFollowed).Select(static one => one.Sql))}]::regclass[])
                AND NOT pg_has_role(relowner, 'USAGE'))
            OR (c.oid = ANY (ARRAY[{SqlText.Literals(sequences)}]::regclass[]) AND NOT has_table_privilege(c.oid, 'SELECT'))
        """);

    /// <summary>Fails if the source would count the stream as a synchronous standby.</summary>
    public static async Task RefuseStandbyRoleAsync(SourceDatabase database, DatabaseConnection source)
    {
        if (await ApplyAsync([StandbyRole(database)], source) is [var finding])
        {
            throw MoveFailures.Stop($"{finding.Subject}: {finding.Reason}", $"{finding.Fix}, and run the command again");
        }
    }

    /// <summary>Returns a finding for each table that is not followed.</summary>
    public static async Task<ImmutableArray<Finding>> ReadUnfollowedAsync(DatabaseConnection source, ImmutableArray<SourceTable> tables)
    {
        var unfollowed = tables.RemoveAll(static table => table.IsFollowed);
        var sizes = await SourceTable.ReadSizesAsync(source, unfollowed);
        return [.. unfollowed.Select(FindingOf)];

        Finding FindingOf(SourceTable table)
        {
            var (reason, fix) = table.Obstacle switch
            {
                FollowObstacle.Unlogged => ("it is unlogged", $"ALTER TABLE {table.Name} SET LOGGED"),
                FollowObstacle.GeneratedIdentity => ("its replica identity has a generated column", "give it a key without one"),
                _ => ("it has no primary key or other replica identity", $"ALTER TABLE {table.Name} REPLICA IDENTITY FULL"),
            };
            return new(FindingKind.IsNotFollowed, $"table {table.Name} ({AmountText.Bytes(sizes[table.Name])})", reason, fix);
        }
    }

    private static Rule[] OfServer(SourceDatabase database) =>
    [
        new(FindingKind.Prevents, "give the address of the primary server",
            "SELECT 'the source', 'it is a standby' WHERE pg_is_in_recovery()"),
        new(FindingKind.Prevents, $"{database.Service.Set(database.Service.LogicalSetting)}, and restart the server",
            "SELECT name, format('it is %s, so the log does not have the rows', setting) FROM pg_settings "
            + "WHERE name = 'wal_level' AND setting <> 'logical'"),
        new(FindingKind.Prevents, $"{database.Service.Set("a higher value")}, and restart the server", """
            SELECT name, format('a move needs 2, and %s of %s are in use', used, setting)
            FROM pg_settings JOIN (VALUES ('max_replication_slots', (SELECT count(*) FROM pg_replication_slots)),
                ('max_wal_senders', (SELECT count(*) FROM pg_stat_replication))) u (name, used) USING (name)
            WHERE setting::int < used + 2
            """),
        new(FindingKind.Prevents, database.Service.GrantReplication(database.User), $"""
            SELECT format('user %I', rolname), 'it may not read the log' FROM pg_roles
            WHERE rolname = session_user AND NOT {database.Service.MayReplicate}
            """),
        new(FindingKind.Prevents,
            $"GRANT CREATE ON DATABASE {QuotedNames.Quote(database.Route.Address["dbname"]!)} TO {QuotedNames.Quote(database.User)}", """
            SELECT format('user %I', current_user), 'it may not create a publication'
            WHERE NOT has_database_privilege(current_database(), 'CREATE')
            """),
        new(FindingKind.CanInterrupt, $"keep the command running, or {database.Service.Set("idle_replication_slot_timeout = 0")}", """
            SELECT name, format('PostgreSQL invalidates the slot if no command runs for %s', current_setting(name))
            FROM pg_settings WHERE name = 'idle_replication_slot_timeout' AND setting <> '0'
            """),
        new(FindingKind.CanInterrupt, "avoid a failover during the move", $"""
            SELECT 'a failover', 'before version 17, a standby of PostgreSQL does not keep the slot' WHERE {database.Version} < 17
                AND EXISTS (SELECT FROM pg_stat_replication r WHERE NOT EXISTS (
                    SELECT FROM pg_replication_slots WHERE active_pid = r.pid AND slot_type = 'logical'))
            """),
    ];

    private static Rule Connections(int jobs) => new(FindingKind.Prevents, "raise that limit, or give a lower --jobs", $"""
        SELECT name, format('a move needs {jobs + ConnectionsBesideJobs} connections, and %s are free', free)
        FROM pg_roles, pg_database, LATERAL (VALUES
            ('max_connections', current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
                - (SELECT count(*) FROM pg_stat_activity WHERE datname IS NOT NULL AND pid <> pg_backend_pid())),
            ('the connection limit of the user', nullif(rolconnlimit, -1)
                - (SELECT count(*) FROM pg_stat_activity WHERE usename = rolname AND pid <> pg_backend_pid())),
            ('the connection limit of the database', nullif(datconnlimit, -1)
                - (SELECT count(*) FROM pg_stat_activity a WHERE a.datid = pg_database.oid AND pid <> pg_backend_pid()))) l (name, free)
        WHERE rolname = session_user AND datname = current_database() AND (NOT rolsuper OR name = 'max_connections')
            AND free < {jobs + ConnectionsBesideJobs}
        """);

    private static Rule StandbyRole(SourceDatabase database) => new(
        FindingKind.Prevents, database.Service.Set("synchronous_standby_names to the names of the standbys"), $"""
        SELECT name, 'the move would count as a synchronous standby, so a commit could return before a real standby has it'
        FROM pg_settings WHERE name = 'synchronous_standby_names' AND setting ~* '[*]|"{DatabaseConnection.Application}"'
        """);

    private static Task<ImmutableArray<Finding>> ReadOwnersAsync(DatabaseConnection source, string condition) => ApplyAsync(
        [
            new(FindingKind.Prevents, "connect as the owner, or GRANT its role to your user", $"""
                SELECT format('user %I', current_user), format('it lacks the rights of %s, which owns %s',
                    relowner::regrole, min(c.oid::regclass::text) || CASE count(*) WHEN 1 THEN '' ELSE ' and others' END)
                FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                WHERE {SourceTable.UserSchema} AND ({condition}) GROUP BY relowner
                """),
        ],
        source);

    private static async Task<ImmutableArray<Finding>> ApplyAsync(IEnumerable<Rule> rules, DatabaseConnection source)
    {
        var findings = new List<Finding>();
        foreach (var (kind, fix, query) in rules)
        {
            findings.AddRange((await source.QueryAsync(query)).Select(row => new Finding(kind, row[0]!, row[1]!, fix)));
        }

        return [.. findings];
    }

    private sealed record Rule(FindingKind Kind, string Fix, string Query);
}
