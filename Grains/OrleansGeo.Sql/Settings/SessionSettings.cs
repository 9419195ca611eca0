using System.Collections.Frozen;
using OrleansGeo.Sql.Planning.Syntax;
using static OrleansGeo.Sql.SettingForms;

namespace OrleansGeo.Sql;

/// <summary>
/// The settings that a connection has. A value that would lack its effect here is refused.
/// </summary>
internal static class SessionSettings
{
    public const string Application = "application_name";
    public const string Isolation = "transaction_isolation";
    public const string ReadOnly = "transaction_read_only";
    public const string DefaultIsolation = "default_transaction_isolation";
    public const string DefaultReadOnly = "default_transaction_read_only";
    public const string StatementTimeout = "statement_timeout";
    public const string LockTimeout = "lock_timeout";
    public const string IdleTimeout = "idle_in_transaction_session_timeout";
    public const string MessageLevel = "client_min_messages";
    public const string User = "session_authorization";
    public const string Optimistic = "geo.optimistic_transactions";
    public const string RoundTrips = "geo.round_trips";
    public const string Levels = "geo.isolation_levels";
    public const string QuotesAll = "quote_all_identifiers";
    public const string SystemTime = SessionFunctions.SystemTime;

    /// <summary>The maximum number of settings that a connection changes.</summary>
    public const int CountMax = 100;

    private const int CharsMax = 1_000;

    private static readonly string[] s_levels = ["serializable", "repeatable read", "read committed", "read uncommitted"];

    public static ImmutableArray<Setting> All { get; } =
    [
        new(Application, "", static value => value) { IsReported = true },
        OneOf("bytea_output", "hex").Lacking("escape"),
        new(ClientEncoding.Setting, "UTF8", ClientEncoding.NameOf, "an encoding such as UTF8, LATIN1 or WIN1252")
        {
            IsReported = true,
            IsValidInPostgres = ClientEncoding.IsUnsupported,
        },
        OneOf(MessageLevel, "notice", "warning", "error", "log", "debug1", "debug2", "debug3", "debug4", "debug5")
            .Lacking("debug", "info"),
        new("DateStyle", SessionTimes.DefaultDateStyle, static value => SessionTimes.ReadDateStyle(value),
            "ISO, SQL, Postgres or German, and MDY, DMY or YMD") { IsReported = true },
        OneOf(DefaultIsolation, s_levels),
        Flag(DefaultReadOnly, "off") with { IsReported = true },
        OneOf("extra_float_digits", "1", "2", "3") with { IsValidInPostgres = static value => NumberOf(value) is >= -15 and <= 3 },
        OneOf(Levels, "serializable", "postgresql"),
        Flag(Optimistic, "off"),
        new(RoundTrips, "0") { IsReported = true },
        new(SystemTime, ""),
        Duration(IdleTimeout, "5min"),
        new("in_hot_standby", "off") { IsReported = true },
        new("integer_datetimes", "on") { IsReported = true },
        OneOf("IntervalStyle", [.. SessionTimes.IntervalStyles]) with { IsReported = true },
        new("is_superuser", "off") { IsReported = true },
        new("lc_collate", "C.utf8"),
        Duration(LockTimeout, "0"),
        new("max_identifier_length", "63"),
        new("max_index_keys", "32"),
        new(SearchPath.Setting, SearchPath.DefaultText, static list => SearchPath.TrySplit(list) is null ? null : list, "a list of names"),
        new("server_encoding", "UTF8") { IsReported = true },
        new("server_version", "15.0") { IsReported = true },
        new("server_version_num", "150000"),
        new(User, "", static _ => null, "DEFAULT, because there are no roles") { IsReported = true, IsValidInPostgres = static _ => true },
        new("standard_conforming_strings", "on", static value => ReadFlag(value) == "on" ? "on" : null, "on")
        {
            IsReported = true,
            IsValidInPostgres = static value => ReadFlag(value) is not null,
        },
        Duration(StatementTimeout, "0"),
        new("TimeZone", SessionTimes.DefaultZone, SessionTimes.ReadZone, "a name such as Europe/Paris, or an offset") { IsReported = true },
        OneOf(Isolation, s_levels),
        Flag(ReadOnly, "off"),
    ];

    /// <summary>The settings that the protocol reports, with their names in lower case.</summary>
    public static ImmutableArray<(string Name, string Key)> Reported { get; } =
        [.. All.Where(static one => one.IsReported).Select(static one => (one.Name, one.Name.ToLowerInvariant()))];

    private static FrozenDictionary<string, Setting> ByName { get; } =
        All.Concat(PostgresSettings.Tuning).ToFrozenDictionary(static one => one.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Returns the value of a setting, whose name is in lower case, among those that differ from their defaults; or null.
    /// </summary>
    public static string? ValueOf(ImmutableSortedDictionary<string, string> changed, string name) =>
        changed.GetValueOrDefault(name) ?? name switch
        {
            Isolation => ValueOf(changed, DefaultIsolation),
            DefaultIsolation when HasPostgresLevels(changed) => "read committed",
            ReadOnly => ValueOf(changed, DefaultReadOnly),
            _ => ByName.GetValueOrDefault(name)?.Default,
        };

    /// <summary>Returns the time that a statement may take; null for no limit.</summary>
    public static TimeSpan? StatementTimeoutOf(ImmutableSortedDictionary<string, string> changed) => DurationOf(changed, StatementTimeout);

    /// <summary>Returns a setting that is a time; null for zero, which means no limit.</summary>
    public static TimeSpan? DurationOf(ImmutableSortedDictionary<string, string> changed, string name) =>
        MillisecondsOf(ValueOf(changed, name)!) is > 0 and var ms ? TimeSpan.FromMilliseconds(ms) : null;

    /// <summary>Returns the search path of a connection in a database with some schemas. A request of REST has the default.</summary>
    public static SearchPath PathOf(SqlConnection? connection, ImmutableArray<string> schemas) => SearchPath.Of(
        connection?.Settings.GetValueOrDefault(SearchPath.Setting), connection?.User ?? EvaluationContext.DefaultUser, schemas,
        TemporarySchema.Of(connection?.Settings)?.Name);

    /// <summary>Returns the converter between UTF-8 and the encoding of a client; null if it needs none.</summary>
    public static Recoder? RecoderOf(ImmutableSortedDictionary<string, string> changed, bool isInput) =>
        changed.TryGetValue(ClientEncoding.Setting, out var name) ? Recoder.Of(name, isInput) : null;

    /// <summary>Refuses a setting that chooses the mode of a transaction, or the encoding of rows that may already be computed.</summary>
    /// <exception cref="SqlException">The setting cannot be changed here.</exception>
    public static void CheckMayChange(string name, bool isInCode)
    {
        if ((isInCode && name is DefaultIsolation or DefaultReadOnly or ClientEncoding.Setting)
            || name is Isolation or ReadOnly or Optimistic or Levels)
        {
            throw new SqlException(SqlStates.FeatureNotSupported, $"only a SET that the client sends can change {name}");
        }
    }

    /// <summary>False for the modes of a transaction, and for the names with which the node passes its own state.</summary>
    public static bool IsResetByAll(string name) =>
        name is Optimistic or Levels || !(name is Isolation or ReadOnly || name.StartsWith("geo.", StringComparison.Ordinal));

    public static string DisplayName(string name) => ByName.GetValueOrDefault(name)?.Name ?? name;

    /// <summary>
    /// Returns null if a connection has the memory for SET or SAVEPOINT. The values of set_config arrive after the commit of their
    /// statement, so they are refused only when a savepoint would keep them.
    /// </summary>
    public static SqlException? Reserve(SqlSessionLink? link, SqlStatement statement)
    {
        var chars = statement is SessionStatement.Set { Value: { } value } set ? Math.Min(CharsMax, set.Name.Length + value.Length) : 0;
        return link?.KeptMemory?.Grow(sizeof(char) * chars) is { } refusal ? new(SqlStates.OutOfMemory, refusal.Detail) : null;
    }

    /// <summary>Returns the usual form of a value, or null for the default. A name with a dot is the application's own.</summary>
    /// <exception cref="SqlException">The setting is unknown, or cannot have the value.</exception>
    public static string? Read(string name, string? value)
    {
        if (name.Length + value?.Length > CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a setting and its value can have {CharsMax} characters");
        }

        if (!ByName.TryGetValue(name, out var setting))
        {
            return ReadOther(name, value);
        }

        if (setting.Read is null)
        {
            throw Fixed(setting.Name);
        }

        return value is null ? null : setting.Read(value) ?? throw Refused(setting, value);
    }

    /// <summary>Does the same for the default of a database.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static string? ReadDefault(string name, string? value)
    {
        if (name is Isolation or ReadOnly && value is not null)
        {
            throw new SqlException(SqlStates.FeatureNotSupported, $"{name} belongs to one transaction; set default_{name} instead");
        }

        return Read(name, value);
    }

    /// <summary>Returns settings with another value of one, or without that one if the value is null.</summary>
    /// <exception cref="SqlException">They are too many.</exception>
    public static ImmutableSortedDictionary<string, string> With(
        ImmutableSortedDictionary<string, string> settings, string name, string? value)
    {
        if (value is null)
        {
            return settings.Remove(name);
        }

        var more = settings.SetItem(name, value);
        if (more.Count > CountMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a connection can change {CountMax} settings");
        }

        return more;
    }

    /// <summary>Returns the defaults of a database without those that this build refuses, which must not keep connections out.</summary>
    public static ImmutableSortedDictionary<string, string> UsableOf(ImmutableSortedDictionary<string, string> defaults) =>
        defaults.RemoveRange(defaults.Where(static one => !IsUsable(one.Key, one.Value)).Select(static one => one.Key));

    /// <summary>Returns the value of a setting for SHOW; null if PostgreSQL does not know it either.</summary>
    /// <exception cref="SqlException">Only PostgreSQL has the setting.</exception>
    public static string? Show(ImmutableSortedDictionary<string, string> changed, string name)
    {
        if (PostgresSettings.OfSession.Contains(name) || PostgresSettings.OfServer.Contains(name))
        {
            throw Unsupported(name);
        }

        return ValueOf(changed, name);
    }

    /// <summary>Returns the value for current_setting. A query may run on another node, which does not know the last cost.</summary>
    public static string? InQuery(ImmutableSortedDictionary<string, string> changed, string user, string name) => name switch
    {
        User => user,
        RoundTrips => throw new SqlException(SqlStates.FeatureNotSupported, $"{RoundTrips} in a query is not supported; use SHOW"),
        _ => Show(changed, name),
    };

    public static bool IsReadCommitted(ImmutableSortedDictionary<string, string> changed) =>
        ValueOf(changed, Isolation) is "read committed" or "read uncommitted";

    public static bool HasPostgresLevels(ImmutableSortedDictionary<string, string> changed) =>
        changed.GetValueOrDefault(Levels) == "postgresql";

    public static bool IsSnapshotIsolation(ImmutableSortedDictionary<string, string> changed) =>
        HasPostgresLevels(changed) && ValueOf(changed, Isolation) == "repeatable read";

    /// <summary>Returns the error of a feature that needs locks or the newest rows.</summary>
    public static SqlException NotOptimistic(string feature) => new(
        SqlStates.FeatureNotSupported,
        $"{feature} is not supported in an optimistic transaction; begin the transaction with SET LOCAL {Optimistic} = off");

    public static SqlException Unknown(string name) => new(SqlStates.UndefinedObject, $"unrecognized configuration parameter \"{name}\"");

    private static bool IsUsable(string name, string value)
    {
        try
        {
            return ReadDefault(name, value) is not null;
        }
        catch (SqlException)
        {
            return false;
        }
    }

    private static string? ReadOther(string name, string? value)
    {
        // PL/pgSQL does not read these settings, so another value would be ignored.
        if ((name, value?.ToLowerInvariant()) is ("plpgsql.extra_errors", not (null or "none"))
            or ("plpgsql.variable_conflict", not (null or "error")) or ("plpgsql.check_asserts", not (null or "on" or "true")))
        {
            throw Unsupported(name);
        }

        if (name.Contains('.') && !name.StartsWith("geo.", StringComparison.Ordinal))
        {
            return value;
        }

        // This setting was never changed, so a reset has its effect.
        if (PostgresSettings.OfSession.Contains(name))
        {
            if (value is not null)
            {
                throw Unsupported(name);
            }

            return null;
        }

        throw PostgresSettings.OfServer.Contains(name) ? Fixed(name) : Unknown(name);
    }

    private static SqlException Fixed(string name) => new(SqlStates.FixedSetting, $"parameter \"{name}\" cannot be changed");

    private static SqlException Unsupported(string name) => SqlException.Unsupported($"the setting {name}");

    private static SqlException Refused(Setting setting, string value) => setting.IsValidInPostgres?.Invoke(value) == true
        ? new(SqlStates.FeatureNotSupported, $"the value \"{value}\" of {setting.Name} is not supported; it must be {setting.Accepted}")
        : new(
            SqlStates.InvalidParameterValue,
            $"invalid value for parameter \"{setting.Name}\": \"{value}\"; it must be {setting.Accepted}");

    private static Setting Lacking(this Setting setting, params string[] values) =>
        setting with { IsValidInPostgres = value => Find(values, value) is not null };
}
