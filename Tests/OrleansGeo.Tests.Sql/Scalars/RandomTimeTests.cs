using System.Globalization;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Tests.Sql.Execution;
using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Scalars;

/// <summary>Compares expressions of dates and times with those of PostgreSQL, in sessions with several zones and styles.</summary>
[Long]
public sealed class RandomTimeTests(PostgresTranscriptTests.Server server) : IClassFixture<PostgresTranscriptTests.Server>
{
    private const int ReportedMax = 25;

    // The hours before the changes in years with a war, a skipped day, the present rules, and rules beyond the listed changes.
    private const string ChangesQuery = """
        SELECT to_char(t, 'YYYY-MM-DD HH24:MI') FROM unnest(ARRAY[1945, 1996, 2011, 2018, 2024, 2045]) y,
            generate_series(make_timestamptz(y, 1, 1, 0, 0, 0), make_timestamptz(y + 1, 1, 1, 0, 0, 0), '1 hour') t
        WHERE date_part('timezone', t) <> date_part('timezone', t + interval '1 hour')
        """;

    private static readonly (string Zone, string Dates, DateForm Form, DateOrder Order, IntervalForm Intervals)[] s_sessions =
    [
        ("UTC", "ISO, MDY", DateForm.Iso, DateOrder.Mdy, IntervalForm.Postgres),
        ("Europe/Berlin", "German, DMY", DateForm.German, DateOrder.Dmy, IntervalForm.Iso8601),
        ("America/New_York", "SQL, MDY", DateForm.Sql, DateOrder.Mdy, IntervalForm.SqlStandard),
        ("America/Sao_Paulo", "ISO, DMY", DateForm.Iso, DateOrder.Dmy, IntervalForm.PostgresVerbose),
        ("Australia/Lord_Howe", "Postgres, DMY", DateForm.Postgres, DateOrder.Dmy, IntervalForm.SqlStandard),
        ("Pacific/Apia", "ISO, YMD", DateForm.Iso, DateOrder.Ymd, IntervalForm.Postgres),
        ("America/St_Johns", "Postgres, MDY", DateForm.Postgres, DateOrder.Mdy, IntervalForm.PostgresVerbose),
        ("GMT-02:00", "SQL, DMY", DateForm.Sql, DateOrder.Dmy, IntervalForm.Iso8601),
        ("AAA3BBB1,J60/-1,300/26", "ISO, MDY", DateForm.Iso, DateOrder.Mdy, IntervalForm.Postgres),
    ];

    [Fact]
    public Task Operations_give_the_results_of_PostgreSQL_in_each_zone() => CompareAsync(1000, static random => random.Operation(), 0.001);

    [Fact]
    public Task Texts_of_dates_and_times_are_read_as_in_PostgreSQL() => CompareAsync(1000, static random => random.Literal(), 0.02);

    [Fact]
    public Task Patterns_read_texts_as_in_PostgreSQL() => CompareAsync(600, static random => random.PatternUse(), 0.1);

    private static string Outcome(List<string> lines) =>
        ResultText.Fails(lines) ? lines[0][..(ResultText.ErrorPrefix.Length + 5)] : string.Join(" = ", lines);

    // Only years outside 1 to 9999 may be refused.
    private async Task CompareAsync(int cases, Func<RandomTimes, string> write, double refusedShareMax)
    {
        await using var reference = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var (differences, refused, count) = (new List<string>(), 0, 0);
        foreach (var (index, (zone, dates, form, order, intervals)) in s_sessions.Index())
        {
            var style = SessionTimes.IntervalStyles[(int)intervals];
            Assert.False(ResultText.Fails(reference.Run($"SET TIME ZONE '{zone}'; SET DateStyle = {dates}; SET IntervalStyle = {style}")));
            var changes = reference.Run(ChangesQuery)[1..].Select(line => DateTime.Parse(line, CultureInfo.InvariantCulture)).ToArray();
            var times = SessionTimes.Default with
            {
                Zone = Zone.Named(zone, SystemTimeZones.Instance),
                DateForm = form,
                DateOrder = order,
                IntervalForm = intervals,
            };
            var engine = new MemoryEngine(new()) { CreateContext = () => new() { Times = times } };
            foreach (var seed in TestSeeds.Take(cases))
            {
                var sql = $"SELECT {write(new(new((seed * 16) + (ulong)index), changes))} AS x";
                var (expected, actual) = (Outcome(reference.Run(sql)), Outcome(await TranscriptTests.RunAsync(engine, sql)));
                (count, refused) = (count + 1, refused + (expected != actual && actual == "ERROR 0A000" ? 1 : 0));
                if (expected != actual && actual != "ERROR 0A000")
                {
                    differences.Add($"{zone}, {dates}, {style}: {sql}\n  expected {expected}\n  actual   {actual}");
                }
            }
        }

        Assert.True(differences.Count == 0, $"{differences.Count} of {count} differ:\n{string.Join('\n', differences.Take(ReportedMax))}");
        Assert.InRange(refused, 0, refusedShareMax * count);
    }
}
