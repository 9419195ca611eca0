using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Checks and collects the calls of set_config in one statement. They travel with its result, and the node of the connection applies them.
/// It may do so after the commit, so this class refuses each call that could fail there.
/// </summary>
internal sealed class SettingCalls(PartRun run)
{
    private const string DateStyle = SessionTimes.DateStyle;

    private readonly List<SqlSettingChange> _changes = [];

    public ImmutableArray<SqlSettingChange> Changes => [.. _changes];

    /// <summary>Returns the value in its usual form.</summary>
    /// <exception cref="SqlException">The setting cannot be changed here, or cannot have the value.</exception>
    public SqlValue Call(SqlValue[] arguments)
    {
        if (arguments[0].IsNull || arguments[1].IsNull)
        {
            throw SqlException.Unsupported("set_config with a name or value that is null");
        }

        var name = arguments[0].AsText.ToLowerInvariant();
        var settings = CheckPlace(name);
        var value = SessionSettings.Read(name, name == DateStyle ? WholeDateStyle(arguments[1].AsText, settings) : arguments[1].AsText)!;
        var isLocal = !arguments[2].IsNull && arguments[2].IsTrue;
        _changes.RemoveAll(earlier => earlier.Name == name && (earlier.IsLocal || !isLocal));
        _changes.Add(new(name, value, isLocal));
        return settings.Keys.Union(_changes.Select(static one => one.Name)).Count() <= SessionSettings.CountMax ? SqlValue.Text(value)
            : throw new SqlException(SqlStates.LimitExceeded, $"a connection can change {SessionSettings.CountMax} settings");
    }

    // A value may name only the form or only the order. The options of the connection are not known here.
    private string WholeDateStyle(string given, ImmutableSortedDictionary<string, string> settings) =>
        given.Contains("default", StringComparison.OrdinalIgnoreCase) ? throw SqlException.Unsupported("set_config of DateStyle to DEFAULT")
        : SessionTimes.ReadDateStyle(
            given, _changes.FindLast(static one => one.Name == DateStyle)?.Value ?? SessionSettings.ValueOf(settings, DateStyle)!) ?? given;

    // Returns the settings before the statement.
    private ImmutableSortedDictionary<string, string> CheckPlace(string name)
    {
        var (request, use) = (run.Request, run.Request.Part.SettingsUse);
        if (request.Whole.Sql.Connection is not { } connection || use == SettingsUse.None || request.StatementBegan is not null)
        {
            throw SqlException.Unsupported("set_config, other than in a query or write of a connection to the port of SQL,");
        }

        // The pieces of a large result do not carry the change.
        return run.Emit is not null ? throw RequestRun.ResultTooLarge()
            : name is SessionSettings.Isolation or SessionSettings.ReadOnly or SessionSettings.Optimistic or SessionSettings.Levels
                ? throw new SqlException(SqlStates.FeatureNotSupported, $"set_config of {name} is not supported; use SET")
            : use == SettingsUse.ChangesAndComputes && name is SessionTimes.Zone or DateStyle or SessionTimes.IntervalStyle
                or SearchPath.Setting or ClientEncoding.Setting
                ? throw SqlException.Unsupported($"set_config of {name} in a statement that also computes other values")
            : connection.Settings;
    }
}
