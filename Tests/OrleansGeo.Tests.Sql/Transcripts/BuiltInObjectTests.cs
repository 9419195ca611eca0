using OrleansGeo.Sql;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Tests.Sql.Execution;
using static OrleansGeo.Testing.ResultText;

namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>Uses each object in the catalog of PostgreSQL. What works there must work here, or fail with 0A000.</summary>
[Long]
public sealed class BuiltInObjectTests(BuiltInObjectTests.Server server) : IClassFixture<BuiltInObjectTests.Server>
{
    // A value of each type. A polymorphic type takes an integer, or an array of integers.
    private const string Values = """
        WITH sample AS (
            SELECT oid, typtype, 'NULL::' || CASE WHEN typname ~ '^any.*array$' AND typname !~ 'nonarray' THEN 'int4[]'
                WHEN typname ~ '^any' THEN 'int4' ELSE format('%I', typname) END AS value
            FROM pg_type WHERE typnamespace = 'pg_catalog'::regnamespace AND (typtype <> 'p' OR typname ~ '^any'))
        """;

    [Theory]
    [InlineData("SELECT value FROM sample")]
    [InlineData("""
        SELECT a.value || replace(b.value, 'NULL', '') FROM pg_cast, sample a, sample b WHERE (a.oid, b.oid) = (castsource, casttarget)
        """)]
    [InlineData("""
        SELECT concat_ws(' ', CASE WHEN hides <> 1 OR a.value IS NULL THEN a.value ELSE 'NULL' END, oprname,
            CASE WHEN hides <> 2 THEN b.value ELSE 'NULL' END)
        FROM pg_operator LEFT JOIN sample a ON a.oid = oprleft JOIN sample b ON b.oid = oprright, generate_series(0, 2) hides
        """)]
    [InlineData("""
        SELECT DISTINCT format('%I(%s)%s', proname, list, CASE prokind WHEN 'w' THEN ' OVER ()' END)
        FROM pg_proc, generate_series(pronargs - pronargdefaults, pronargs::int) given, generate_series(0, 1) hides, LATERAL (
            SELECT string_agg(CASE hides WHEN 0 THEN value ELSE 'NULL' END, ', ' ORDER BY n) AS list, count(*) AS known
            FROM unnest(proargtypes) WITH ORDINALITY AS argument (type, n) JOIN sample ON sample.oid = type WHERE n <= given) arguments
        WHERE pronamespace = 'pg_catalog'::regnamespace AND known = given
            AND (prorettype IN (SELECT oid FROM sample) OR prorettype IN ('void'::regtype, 'record'::regtype, 'cstring'::regtype))
        """)]
    [InlineData("SELECT format('now() AT TIME ZONE %L, timestamptz %L', abbrev, '2024-05-06 12:00 ' || abbrev) FROM pg_timezone_abbrevs")]
    public async Task An_expression_of_PostgreSQL_works_or_is_not_supported(string expressions)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var engine = new MemoryEngine(new()) { CreateContext = static () => new() { TimeZones = SystemTimeZones.Instance } };
        var others = new List<string>();
        foreach (var expression in RowsOf(database, $"{Values} {expressions}"))
        {
            var here = await TranscriptTests.RunAsync(engine, $"SELECT {expression} WHERE false");
            if (Fails(here) && !Fails(here, SqlStates.FeatureNotSupported) && !Fails(database.Run($"EXPLAIN SELECT {expression}")))
            {
                others.Add($"{expression}: {here[0]}");
            }
        }

        Assert.True(others.Count == 0, string.Join('\n', others));
    }

    [Fact]
    public async Task A_setting_of_PostgreSQL_takes_its_values_or_is_not_supported()
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var rows = RowsOf(database, """
            SELECT lower(name), context IN ('user', 'superuser'), '=' || value
            FROM pg_settings, unnest(coalesce(enumvals, ARRAY[current_setting(name)])) value
            """);
        Assert.All(rows.Select(static row => row.Split(" | ")), static row =>
        {
            string?[] allowed = row[1] == "t" ? [null, SqlStates.FeatureNotSupported] : [SqlStates.FixedSetting];
            Assert.Contains((Record.Exception(() => SessionSettings.Read(row[0], row[2][1..])) as SqlException)?.State, allowed);
        });
    }

    private static List<string> RowsOf(ReferenceDatabase database, string query)
    {
        var result = database.Run(query);
        Assert.True(result.Count > 100, result[0]);
        return result[1..];
    }

    public sealed class Server : ReferenceServer;
}
