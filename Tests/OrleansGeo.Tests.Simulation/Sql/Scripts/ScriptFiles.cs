using System.Text.Json;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>
/// Scripts are transcripts that begin with an empty database, and have command tags. A line <c>-- parameters: [1, "a"]</c> gives the
/// parameters of the next request, as REST takes them.
/// </summary>
internal static class ScriptFiles
{
    private static readonly string s_folder = SourceTree.PathOf("Tests/OrleansGeo.Tests.Simulation/Sql/Scripts");

    /// <summary>Returns the files <c>*.sql</c> below a folder, or the file that GEO_SCRIPT names.</summary>
    public static IEnumerable<string> Names(string folder) => Environment.GetEnvironmentVariable("GEO_SCRIPT") is { } given ? [given]
        : Directory.GetFiles(PathOf(folder), "*.sql", SearchOption.AllDirectories)
            .Select(static file => Path.GetRelativePath(s_folder, file)).Order(StringComparer.Ordinal);

    public static string PathOf(string name) => Path.Combine(s_folder, name);

    public static Transcript Read(string name) => new(PathOf(name));

    public static ImmutableArray<Datum> Parameters(this TranscriptEntry entry) =>
        [.. JsonElement.Parse(entry.Directive("parameters") ?? "[]").EnumerateArray().Select(ValueOf)];

    public static GeoResult<SqlResults> Run(this ScenarioHost host, TranscriptEntry entry, int node, RequestOptions options) => host.Ask(
        node, store => store.ExecuteSqlAsync(SqlHost.Database, new(entry.Sql, entry.Parameters()), ReadBound.Strong, options, default));

    private static Datum ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => Datum.Null,
        JsonValueKind.Array => SqlText.ArrayOf(value.EnumerateArray().Select(ValueOf)),
        JsonValueKind.Number => value.TryGetInt64(out var whole) ? Datum.FromInt64(whole) : Datum.FromDecimal(value.GetDecimal()),
        _ => Datum.FromString(value.ToString()),
    };
}
