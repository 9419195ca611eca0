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
/// <param name="Hidden">The names whose value on the server only a superuser could read, because the move's user has its own.</param>
/// <param name="UserSchemas">The schemas that have the name of a user of the database.</param>
/// <param name="MoneyColumns">The columns of the type <c>money</c>, if that does not have two decimals.</param>
internal sealed partial record SourceSettings(
    ImmutableArray<SourceSetting> Common, ImmutableArray<(string User, SourceSetting Setting)> OfUsers, ImmutableArray<string> Hidden,
    ImmutableArray<string> UserSchemas, ImmutableArray<string> MoneyColumns)
{
    private const string Database = "(SELECT oid FROM pg_database WHERE datname = current_database())";

    // The roles that can log in, and that are connected or have a right or an object here.
    private const string Users = $"""
        SELECT r.oid, r.rolname FROM pg_roles r WHERE rolcanlogin AND (
            r.oid IN (SELECT usesysid FROM pg_stat_activity WHERE datname = current_database())
            OR EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                WHERE relkind IN ('r', 'p', 'v') AND {SourceTable.UserSchema}
                    AND has_table_privilege(r.oid, c.oid, 'SELECT, INSERT, UPDATE, DELETE'))
            OR EXISTS (SELECT FROM pg_shdepend WHERE (dbid = {Database} OR (dbid = 0 AND objid = {Database}))
                AND refclassid = 'pg_authid'::regclass AND pg_has_role(r.oid, refobjid, 'MEMBER')))
        """;

    // PostgreSQL lists these only after a session has run PL/pgSQL.
    private static readonly string[] s_ofCode = ["plpgsql.variable_conflict", "plpgsql.check_asserts", "plpgsql.extra_errors"];

    [GeneratedRegex(
        "^(log_|debug_|trace_|track_|jit|enable_|geqo|vacuum_|wal_|tcp_|max_|min_|cpu_|parallel_|commit_|temp_|gin_|io_|ssl|md5_|scram_)"
        + "|_(cost|mem|collapse_limit|concurrency|flush_after|libraries|tablespace|library_path|control_path)$"
        + "|^(application_name|backtrace_functions|client_connection_check_interval|compute_query_id|constraint_exclusion"
        + "|cursor_tuple_fraction|deadlock_timeout|default_statistics_target|default_text_search_config|default_toast_compression"
        + "|effective_cache_size|file_copy_method|force_parallel_mode|idle_session_timeout|hash_mem_multiplier|lc_messages"
        + "|password_encryption|plan_cache_mode|recursive_worktable_factor|stats_fetch_consistency|synchronize_seqscans"
        + "|synchronous_commit|transaction_(isolation|read_only|deferrable)|update_process_title)$",
        RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex Harmless { get; }

    [GeneratedRegex(
        "^(auto_explain|pg_stat|pgaudit|pg_hint_plan|pg_qs|pgms_|rds|apg_|aurora|azure|cloudsql|google_)",
        RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex HarmlessExtension { get; }

    [GeneratedRegex(@"(?<!\S)(-c\s*|--)(\\.|\S)+", RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex Assignment { get; }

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
        // The settings of this connection must not hide those of the server.
        var settings = source.Route.ToSettings();
        settings.Options = Assignment.Replace(settings.Options!, "");
        await using var connection = await DatabaseConnection.OpenAsync(settings, cancellation);
        var listed = await connection.QueryAsync("""
            SELECT lower(name), current_setting(name), setting = boot_val OR source = 'default', source FROM pg_settings
            WHERE context IN ('user', 'superuser')
            """);
        var unlisted = await connection.QueryAsync($"""
            SELECT lower(name), current_setting(name, true) FROM unnest(ARRAY[{SqlText.Literals(names.Concat(s_ofCode))}]::text[]) name
            WHERE current_setting(name, true) <> ''
            """);
        var stored = await connection.QueryAsync($"""
            SELECT lower(split_part(setting, '=', 1)), substr(setting, strpos(setting, '=') + 1), CASE WHEN setrole <> 0 THEN rolname END
            FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole, unnest(setconfig) setting
            WHERE setdatabase = {Database} OR (setdatabase = 0 AND (setrole = 0 OR setrole IN (SELECT oid FROM ({Users}) users)))
            ORDER BY setdatabase DESC
            """);

        var ofUsers = stored.Where(row => row[2] is not null && Matters(row[0]!))
            .Select(static row => (User: row[2]!, Setting: new SourceSetting(row[0]!, row[1]!)))
            .DistinctBy(static one => (one.User, one.Setting.Name)).ToImmutableArray();
        var own = ofUsers.Where(one => one.User == source.User).Select(static one => one.Setting.Name).ToHashSet(StringComparer.Ordinal);
        var ofSession = listed.Where(static row => row[3] != "client").Concat(unlisted).Where(row => !own.Contains(row[0]!))
            .Select(static row => new SourceSetting(row[0]!, row[1]!, IsBuiltIn: row is [_, _, "t", _]));
        var common = stored.Where(static row => row[2] is null).Select(static row => new SourceSetting(row[0]!, row[1]!))
            .Concat(ofSession).Append(new("client_encoding", source.Encoding))
            .Where(one => Matters(one.Name)).DistinctBy(static one => one.Name, StringComparer.Ordinal)
            .OrderBy(static one => one.Name, StringComparer.Ordinal).ToImmutableArray();
        return new(
            common, ofUsers, [.. own.Except(common.Select(static one => one.Name), StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            await connection.ListAsync($"SELECT nspname FROM pg_namespace JOIN ({Users}) users ON rolname = nspname"),
            await ReadMoneyAsync(connection));

        // A name with a dot is the application's own, unless an extension has declared it.
        bool Matters(string name) => name.Contains('.', StringComparison.Ordinal)
            ? !HarmlessExtension.IsMatch(name) || !listed.Exists(row => row[0] == name)
            : !Harmless.IsMatch(name);
    }

    private static Task<ImmutableArray<string>> ReadMoneyAsync(DatabaseConnection connection) => connection.ListAsync($"""
        SELECT format('column %s.%s %s', nspname, relname, attname)
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid JOIN pg_type t ON t.oid = atttypid
        WHERE relkind = 'r' AND {SourceTable.UserSchema} AND 'money'::regtype IN (t.oid, typbasetype, typelem)
            AND scale(1::money::numeric) <> 2
        """);
}
