using System.Text.RegularExpressions;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>A setting of the source.</summary>
/// <param name="Name">Its name, in lower case.</param>
/// <param name="Value">Its value, as <c>SHOW</c> gives it.</param>
/// <param name="IsBuiltIn">True if that is the value that PostgreSQL has without any configuration.</param>
internal sealed record SourceSetting(string Name, string Value, bool IsBuiltIn = false);

/// <summary>
/// The settings with which a session of the source begins. It leaves out only those that are known to change no result, so a setting of a
/// later version or of an extension is included.
/// </summary>
/// <param name="Common">The values of the server and the database.</param>
/// <param name="OfUsers">The values of single users that use the database.</param>
/// <param name="UserSchemas">The schemas that have the name of such a user.</param>
/// <param name="MoneyColumns">The columns of the type <c>money</c>, if that does not have two decimals.</param>
internal sealed partial record SourceSettings(
    ImmutableArray<SourceSetting> Common, ImmutableArray<(string User, SourceSetting Setting)> OfUsers, ImmutableArray<string> UserSchemas,
    ImmutableArray<string> MoneyColumns)
{
    private const string Database = "(SELECT oid FROM pg_database WHERE datname = current_database())";

    // The roles that can log in and own something here, have a right on it, or are connected.
    private const string Users = $"""
        SELECT r.oid, r.rolname FROM pg_roles r WHERE rolcanlogin AND (
            r.oid IN (SELECT usesysid FROM pg_stat_activity WHERE datname = current_database())
            OR EXISTS (SELECT FROM pg_shdepend d WHERE (dbid = {Database} OR (dbid = 0 AND objid = {Database}))
                AND refclassid = 'pg_authid'::regclass AND (refobjid = r.oid OR (NOT rolsuper AND pg_has_role(r.oid, refobjid, 'MEMBER')))))
        """;

    // PostgreSQL lists these only after a session has run PL/pgSQL.
    private static readonly string[] s_ofCode = ["plpgsql.variable_conflict", "plpgsql.check_asserts", "plpgsql.extra_errors"];

    [GeneratedRegex(
        "^(log_|debug_|trace_|track_|jit|enable_|geqo|vacuum_|wal_|tcp_|max_|min_|cpu_|parallel_|commit_|temp_|gin_|io_|ssl|md5_|scram_"
        + "|(auto_explain|pg_stat|pgaudit|pg_hint_plan|pg_qs|pgms_|rds|apg_|aurora|azure|cloudsql|google_)[^.]*[.])"
        + "|_(cost|mem|collapse_limit|concurrency|flush_after|libraries|tablespace|tablespaces|path)$(?<!^search_path)"
        + "|^(application_name|backtrace_functions|client_connection_check_interval|compute_query_id|constraint_exclusion"
        + "|cursor_tuple_fraction|deadlock_timeout|default_statistics_target|default_text_search_config|default_toast_compression"
        + "|effective_cache_size|file_copy_method|force_parallel_mode|hash_mem_multiplier|idle_session_timeout|lc_messages"
        + "|password_encryption|plan_cache_mode|recursive_worktable_factor|stats_fetch_consistency|synchronize_seqscans"
        + "|synchronous_commit|transaction_(isolation|read_only|deferrable)|update_process_title)$",
        RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex Harmless { get; }

    [GeneratedRegex(@"current_setting\s*\(\s*'+(?<name>\w+([.]\w+)+)'", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, 1_000)]
    private static partial Regex Reading { get; }

    /// <summary>Returns the application's own settings that some objects read. No catalog lists those of the configuration file.</summary>
    public static ImmutableArray<string> FindNames(IEnumerable<DumpedObject> objects) =>
    [
        .. objects.SelectMany(static one => one.Statements).SelectMany(static statement => Reading.Matches(statement))
            .Select(static match => match.Groups["name"].Value).Distinct(StringComparer.OrdinalIgnoreCase),
    ];

    /// <summary>Reads the settings, also the application's own ones with some names.</summary>
    public static async Task<SourceSettings> ReadAsync(SourceDatabase source, IEnumerable<string> names, CancellationToken cancellation)
    {
        // The other connections of a move replace some settings.
        await using var connection = await DatabaseConnection.OpenAsync(source.Route.ToSettings(), cancellation);
        var stored = await connection.QueryAsync($"""
            SELECT lower(split_part(setting, '=', 1)), substr(setting, strpos(setting, '=') + 1), CASE WHEN setrole <> 0 THEN rolname END
            FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole, unnest(setconfig) setting
            WHERE setdatabase = {Database} OR (setdatabase = 0 AND (setrole = 0 OR setrole IN (SELECT oid FROM ({Users}) users)))
            ORDER BY setdatabase DESC
            """);

        // A value of the move's own user or connection hides that of the server, which only a superuser could read.
        var session = await connection.QueryAsync($"""
            SELECT lower(name), current_setting(name), setting = boot_val OR source = 'default' FROM pg_settings
            WHERE context IN ('user', 'superuser') AND source NOT IN ('user', 'database user', 'client')
            UNION ALL SELECT lower(name), current_setting(name, true), false
            FROM unnest(ARRAY[{SqlText.Literals(names.Concat(s_ofCode))}]::text[]) name WHERE current_setting(name, true) <> ''
            """);
        var ofUsers = stored.Where(static row => row[2] is not null && !Harmless.IsMatch(row[0]!))
            .Select(static row => (User: row[2]!, Setting: new SourceSetting(row[0]!, row[1]!)))
            .DistinctBy(static one => (one.User, one.Setting.Name)).ToImmutableArray();
        var common = stored.Where(static row => row[2] is null).Select(static row => new SourceSetting(row[0]!, row[1]!))
            .Concat(session.Select(static row => new SourceSetting(row[0]!, row[1]!, row[2] == "t"))
                .Where(one => !ofUsers.Any(own => own.User == source.User && own.Setting.Name == one.Name)))
            .Append(new("client_encoding", source.Encoding))
            .Where(static one => !Harmless.IsMatch(one.Name)).DistinctBy(static one => one.Name, StringComparer.Ordinal);
        var schemas = await connection.ListAsync($"SELECT nspname FROM pg_namespace JOIN ({Users}) users ON rolname = nspname");
        return new([.. common.OrderBy(static one => one.Name, StringComparer.Ordinal)], ofUsers, schemas, await ReadMoneyAsync(connection));
    }

    private static Task<ImmutableArray<string>> ReadMoneyAsync(DatabaseConnection connection) => connection.ListAsync($"""
        SELECT format('column %s.%s %s', nspname, relname, attname)
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid JOIN pg_type t ON t.oid = atttypid
        WHERE relkind = 'r' AND {SourceTable.UserSchema} AND 'money'::regtype IN (t.oid, typbasetype, typelem)
            AND scale(1::money::numeric) <> 2
        """);
}
