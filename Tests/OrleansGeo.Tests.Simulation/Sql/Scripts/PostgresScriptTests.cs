using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>Shows that the scripts have the results of PostgreSQL 15. GEO_REWRITE=1 records them; review the diff.</summary>
[Long]
public sealed class PostgresScriptTests(ReferenceServer server) : IClassFixture<ReferenceServer>
{
    public static TheoryData<string> Names => [.. ScriptFiles.Names("")];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task PostgreSQL_gives_the_recorded_results(string name)
    {
        var script = ScriptFiles.Read(name);
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        using var session = new PostgresSession(database.ConnectionString);
        Task<List<string>> RunAsync(TranscriptEntry entry) => Task.FromResult(session.Run(TextOf(entry)).Print(entry));
        await (Environment.GetEnvironmentVariable("GEO_REWRITE") == "1"
            ? script.RecordAsync(RunAsync)
            : script.CheckAsync(RunAsync, static entry => entry.Result));
    }

    // PostgreSQL has no localities, and takes no parameters for several statements. Ours get their types as these literals do.
    private static string TextOf(TranscriptEntry entry) => Regex.Replace(
        Regex.Replace(entry.Sql, " LOCALITY [^;]+", ""), @"\$(\d+)",
        match => entry.Parameters().IsEmpty ? match.Value
            : LiteralOf(entry.Parameters()[int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) - 1]));

    private static string LiteralOf(Datum value) => value.IsNull ? "NULL"
        : value.Type == DatumType.String ? $"'{value.AsString().Replace("'", "''", StringComparison.Ordinal)}'"
        : $"({value})";
}
