using System.Collections.Frozen;
using System.Globalization;

namespace OrleansGeo.Sql;

/// <summary>A setting of a connection.</summary>
/// <param name="Name">The name, with the capitals that PostgreSQL shows.</param>
/// <param name="Default">Its value unless a connection sets another.</param>
/// <param name="Read">
/// Returns the usual form of a value, or null if it is refused. Null for a fixed setting.
/// </param>
/// <param name="Accepted">The values that are not refused, for messages.</param>
internal sealed record Setting(string Name, string Default, Func<string, string?>? Read = null, string Accepted = "")
{
    /// <summary>True if the protocol tells the client about each change.</summary>
    public bool IsReported { get; init; }
}

/// <summary>
/// The settings that a connection has. A value that would lack its effect here is refused.
/// </summary>
internal static class SessionSettings
{
    public const string Isolation = "transaction_isolation";
    public const string ReadOnly = "transaction_read_only";
    public const string DefaultIsolation = "default_transaction_isolation";
    public const string DefaultReadOnly = "default_transaction_read_only";
    public const string StatementTimeout = "statement_timeout";
    public const string LockTimeout = "lock_timeout";
    public const string IdleTimeout = "idle_in_transaction_session_timeout";
    public const string CommitsBeforeDefinition = "autocommit_before_ddl";
    public const string MessageLevel = "client_min_messages";
    public const string User = "session_authorization";
    public const string RoundTrips = "geo.round_trips";

    /// <summary>The maximum number of settings that a connection changes.</summary>
    public const int CountMax = 100;

    private const int CharsMax = 1_000;

    private static readonly (string Unit, long Ms)[] s_units =
        [("d", 86_400_000), ("h", 3_600_000), ("min", 60_000), ("s", 1_000), ("ms", 1)];
    private static readonly string[] s_levels = ["serializable", "repeatable read", "read committed", "read uncommitted"];
    private static readonly string[] s_utc = ["UTC", "Etc/UTC", "GMT", "Etc/GMT", "Z", "Zulu", "0", "+00", "+00:00"];

    public static ImmutableArray<Setting> All { get; } =
    [
        new("application_name", "", static value => value) { IsReported = true },
        Flag(CommitsBeforeDefinition, "on"),
        OneOf("bytea_output", "hex"),
        new("client_encoding", "UTF8", ReadEncoding, "UTF8 or SQL_ASCII") { IsReported = true },
        OneOf(MessageLevel, "notice", "warning", "error", "log", "debug1", "debug2", "debug3", "debug4", "debug5"),
        new("DateStyle", "ISO, MDY", ReadDateStyle, "ISO") { IsReported = true },
        OneOf(DefaultIsolation, s_levels),
        Flag(DefaultReadOnly, "off") with { IsReported = true },
        OneOf("extra_float_digits", "1", "2", "3"),
        new(RoundTrips, "0") { IsReported = true },
        Duration(IdleTimeout, "5min"),
        new("in_hot_standby", "off") { IsReported = true },
        new("integer_datetimes", "on") { IsReported = true },
        OneOf("IntervalStyle", "postgres") with { IsReported = true },
        new("is_superuser", "off") { IsReported = true },
        new("lc_collate", "C.utf8"),
        Duration(LockTimeout, "0"),
        new("max_identifier_length", "63"),
        new("search_path", "\"$user\", public", ReadSearchPath, "a list with public, which is the only schema"),
        new("server_encoding", "UTF8") { IsReported = true },
        new("server_version", "15.0") { IsReported = true },
        new("server_version_num", "150000"),
        new(User, "", static _ => null, "DEFAULT, because there are no roles") { IsReported = true },
        OneOf("standard_conforming_strings", "on") with { IsReported = true },
        Duration(StatementTimeout, "0"),
        new("TimeZone", "UTC", static value => s_utc.Contains(value, StringComparer.OrdinalIgnoreCase) ? "UTC" : null, "UTC")
        {
            IsReported = true,
        },
        OneOf(Isolation, s_levels),
        Flag(ReadOnly, "off"),
    ];

    /// <summary>The settings that the protocol reports, with their names in lower case.</summary>
    public static ImmutableArray<(string Name, string Key)> Reported { get; } =
        [.. All.Where(static one => one.IsReported).Select(static one => (one.Name, one.Name.ToLowerInvariant()))];

    private static FrozenDictionary<string, Setting> ByName { get; } =
        All.ToFrozenDictionary(static one => one.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Returns the value of a setting, whose name is in lower case, among those that differ from their defaults; or null.
    /// </summary>
    public static string? ValueOf(ImmutableSortedDictionary<string, string> changed, string name) =>
        changed.GetValueOrDefault(name) ?? name switch
        {
            Isolation => ValueOf(changed, DefaultIsolation),
            ReadOnly => ValueOf(changed, DefaultReadOnly),
            _ => ByName.GetValueOrDefault(name)?.Default,
        };

    /// <summary>Returns a setting that is a time; null for zero, which means no limit.</summary>
    public static TimeSpan? DurationOf(ImmutableSortedDictionary<string, string> changed, string name) =>
        MillisecondsOf(ValueOf(changed, name)!) is > 0 and var ms ? TimeSpan.FromMilliseconds(ms) : null;

    public static string DisplayName(string name) => ByName.GetValueOrDefault(name)?.Name ?? name;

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
            return name.Contains('.') && !name.StartsWith("geo.", StringComparison.Ordinal) ? value : throw Unknown(name);
        }

        return setting.Read is null ? throw new SqlException(SqlStates.FixedSetting, $"parameter \"{setting.Name}\" cannot be changed")
            : value is null ? null
            : setting.Read(value) ?? throw new SqlException(
                SqlStates.InvalidParameterValue,
                $"invalid value for parameter \"{setting.Name}\": \"{value}\"; it must be {setting.Accepted}");
    }

    public static SqlException Unknown(string name) => new(SqlStates.UndefinedObject, $"unrecognized configuration parameter \"{name}\"");

    private static Setting OneOf(string name, params string[] values) => new(
        name, values[0], value => Array.Find(values, one => one.Equals(value, StringComparison.OrdinalIgnoreCase)),
        string.Join(" or ", values));

    private static Setting Flag(string name, string value) => new(
        name, value,
        static text => text.ToLowerInvariant() switch
        {
            "on" or "true" or "yes" or "1" => "on",
            "off" or "false" or "no" or "0" => "off",
            _ => null,
        },
        "on or off");

    private static Setting Duration(string name, string value) => new(
        name, value,
        static text => MillisecondsOf(text) is not { } ms ? null
            : ms == 0 ? "0"
            : s_units.Where(one => ms % one.Ms == 0).Select(one => $"{ms / one.Ms}{one.Unit}").First(),
        "a whole number of ms, s, min, h or d");

    private static long? MillisecondsOf(string text)
    {
        var digits = text.AsSpan().IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : text.Length;
        var unit = text[digits..].Trim(' ');
        var factor = unit.Length == 0 ? 1 : Array.Find(s_units, one => one.Unit == unit).Ms;
        return factor > 0 && int.TryParse(text.AsSpan(..digits), CultureInfo.InvariantCulture, out var number)
            && number * factor <= int.MaxValue ? number * factor : null;
    }

    // As in PostgreSQL, SQL_ASCII means that nothing is converted.
    private static string? ReadEncoding(string value) => value.Trim('\'').ToUpperInvariant() switch
    {
        "UTF8" or "UTF-8" or "UNICODE" => "UTF8",
        "SQL_ASCII" => "SQL_ASCII",
        _ => null,
    };

    // The order of the fields matters only for dates that are refused anyway.
    private static string? ReadDateStyle(string value) => value.ToUpperInvariant().Split(',', StringSplitOptions.TrimEntries) switch
    {
        ["ISO"] => "ISO, MDY",
        ["ISO", ("MDY" or "DMY" or "YMD") and var order] => $"ISO, {order}",
        _ => null,
    };

    private static string? ReadSearchPath(string value) =>
        value.Split(',', StringSplitOptions.TrimEntries).Any(static schema => schema is "public" or "\"public\"") ? value : null;
}
