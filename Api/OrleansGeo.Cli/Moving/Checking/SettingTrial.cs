using System.Text.RegularExpressions;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>Compares the settings of the source with those of the target. Each difference is either assigned or a finding.</summary>
/// <param name="Assignments">What follows <c>SET</c>, for each value that the target lacks and accepts.</param>
/// <param name="Findings">A finding for each difference, also for those that are assigned.</param>
/// <param name="SearchPath">The search path of the source's user, as <c>SET</c> takes it.</param>
internal sealed partial record SettingTrial(ImmutableArray<string> Assignments, ImmutableArray<Finding> Findings, string SearchPath)
{
    private const string Path = "search_path";
    private const string DefaultPath = "\"$user\", public";

    [GeneratedRegex("\"([^\"]|\"\")*\"|[^,\\s]+", RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex PathElement { get; }

    /// <summary>Tries the settings in a database, and changes nothing.</summary>
    public static async Task<SettingTrial> RunAsync(
        Move move, TargetDatabase database, IEnumerable<string> names, CancellationToken cancellation)
    {
        var source = await SourceSettings.ReadAsync(move.Source, names, cancellation);
        await using var target = await database.OpenWithDefaultsAsync(cancellation);
        var present = (await target.QueryAsync("SHOW ALL"))
            .ToDictionary(static row => row[0]!, static row => row[1], StringComparer.OrdinalIgnoreCase);
        var (assignments, findings) = (new List<string>(), new List<Finding>());
        await target.ExecuteAsync("BEGIN");
        foreach (var setting in source.Common.Where(one => Differs(one, present)))
        {
            var assignment = $"{string.Join('.', setting.Name.Split('.').Select(QuotedNames.Quote))} = {ValueOf(setting, user: null)}";
            if (await TryAsync(target, setting, assignment) is { } reason)
            {
                findings.Add(new(FindingKind.Differs, $"setting {Show(setting)}", reason, "check whether the application relies on it"));
                continue;
            }

            assignments.Add(assignment);
            findings.Add(new(FindingKind.IsSet, Show(setting)));
        }

        await target.ExecuteAsync("ROLLBACK");
        var path = source.OfUsers.Where(one => one.User == move.Source.User).Select(static one => one.Setting).Concat(source.Common)
            .FirstOrDefault(static one => one.Name == Path, new(Path, DefaultPath));
        return new([.. assignments], [.. findings, .. FindingsOfUsers(source, path)], ValueOf(path, move.Source.User));
    }

    private static bool Differs(SourceSetting setting, Dictionary<string, string?> present) => setting switch
    {
        // The move gives the database the isolation levels of PostgreSQL, which change its default.
        { Name: "default_transaction_isolation" } => setting.Value != "read committed",

        // An idle transaction always ends, as the manual says.
        { Name: "idle_in_transaction_session_timeout", IsBuiltIn: true } => false,
        { Name: "timezone", Value: "Etc/UTC" or "GMT" } => present[setting.Name] != "UTC",
        { Name: "lc_monetary" or "lc_numeric" or "lc_time" } => setting.Value is not ("C" or "POSIX" or ['C', '.', ..]),

        // Npgsql has chosen the encoding of this connection.
        { Name: "client_encoding" } => setting.Value != "UTF8",
        _ when present.TryGetValue(setting.Name, out var value) => value != setting.Value,
        _ => !setting.IsBuiltIn,
    };

    // Returns the reason why the target does not get a setting; null if it does.
    private static async Task<string?> TryAsync(DatabaseConnection target, SourceSetting setting, string assignment)
    {
        switch (setting)
        {
            case { Name: "default_transaction_read_only", Value: not "off" }:
                return "it is not moved, because it may only be meant to stop the writes for the move";
            case { Name: "lc_monetary" or "lc_numeric" or "lc_time" }:
                return "OrleansGeo reads and writes money, and the names and signs of to_char, as the locale C does";
            default:
                var failure = await target.TryAsync([$"SET LOCAL {assignment}"], keeps: false);
                return failure is null ? null : MoveFailures.ReasonOf(failure);
        }
    }

    private static IEnumerable<Finding> FindingsOfUsers(SourceSettings source, SourceSetting path) =>
    [
        .. source.OfUsers.Select(static one => new Finding(
            FindingKind.Differs, $"setting {Show(one.Setting)} of the user {one.User}", "OrleansGeo has no settings of single users",
            "let that user's connections send it, as with options=-c NAME=VALUE in the connection string")),
        .. source.Hidden.Select(static name => new Finding(
            FindingKind.Differs, $"setting {name}", "the value of the move's user hides that of the server, which is therefore not moved",
            "look the value up as another user, and give it to the target with ALTER DATABASE … SET")),
        .. source.UserSchemas.Where(_ => path.Value.Contains("$user", StringComparison.Ordinal)).Select(static schema => new Finding(
            FindingKind.Differs, $"schema {schema}", "the search path finds it by the name of the user, which here is that of the API key",
            "give the application's key the name of the schema, or name the schema in ALTER DATABASE … SET search_path")),
        .. source.MoneyColumns.Select(static column => new Finding(
            FindingKind.Prevents, column, "money of OrleansGeo has two decimals, and that of your lc_monetary has not",
            "change its type to numeric")),
    ];

    // The value of an application's own setting may be a secret.
    private static string Show(SourceSetting setting) =>
        setting.Name.Contains('.', StringComparison.Ordinal) ? setting.Name : $"{setting.Name} = {setting.Value}";

    private static string ValueOf(SourceSetting setting, string? user)
    {
        if (setting.Name != Path)
        {
            return SqlText.Literal(setting.Value);
        }

        var schemas = PathElement.Matches(setting.Value)
            .Select(static match => match.Value)
            .Select(static name => name is ['"', ..] ? QuotedNames.Unquote(name) : string.Concat(name.Select(ToLower)))
            .Select(schema => schema == "$user" ? user ?? schema : schema);
        return SqlText.Literals(schemas.DefaultIfEmpty(""));

        static char ToLower(char letter) => char.IsAsciiLetterUpper(letter) ? char.ToLowerInvariant(letter) : letter;
    }
}
