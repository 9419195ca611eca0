using OrleansGeo.Sql.Execution;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The settings with which the rows of a cursor were computed. PostgreSQL computes most rows only at their FETCH, or else at the commit,
/// and uses the settings of that time. Pure.
/// </summary>
/// <param name="names">A result of <see cref="NamesOf"/>.</param>
/// <param name="declared">The settings of the DECLARE.</param>
internal sealed class CursorSettings(string? names, Settings declared)
{
    private const string Any = "*";

    private readonly string[] _names = names?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Returns the settings of a query as a text, which its result takes to the node of the connection.</summary>
    public static string NamesOf(SettingsUsed used) => !used.Names.IsEmpty ? Any : string.Join(
        ' ',
        used.Times.HasFlag(TimeUse.Zone) ? SessionTimes.Zone : "",
        (used.Times & (TimeUse.DateInput | TimeUse.DateOutput)) != TimeUse.None ? SessionTimes.DateStyle : "",
        used.Times.HasFlag(TimeUse.IntervalText) ? SessionTimes.IntervalStyle : "");

    /// <summary>Returns a setting that the query may read, and that has another value now; null if there is none.</summary>
    public string? FindChanged(Settings now) => _names.Length == 0 || ReferenceEquals(now, declared) ? null
        : NamesIn(now).FirstOrDefault(name => SessionSettings.ValueOf(now, name) != SessionSettings.ValueOf(declared, name));

    // The first temporary table of a connection changes one of the store's own settings.
    private IEnumerable<string> NamesIn(Settings now) => _names is [Any]
        ? declared.Keys.Concat(now.Keys).Where(static name => !name.StartsWith("geo.", StringComparison.Ordinal))
        : _names;
}
