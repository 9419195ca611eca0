using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Scalars;

/// <summary>Compares the values, types and errors of many expressions with those of PostgreSQL.</summary>
[Long]
public sealed class RandomExpressionTests(PostgresTranscriptTests.Server server) : IClassFixture<PostgresTranscriptTests.Server>
{
    private const int ReportedMax = 30;

    [Fact]
    public Task Single_operations_give_the_results_of_PostgreSQL() => CompareAsync(10_000, random => random.Scalar(depth: 0));

    [Fact]
    public Task Nested_expressions_give_the_results_of_PostgreSQL() =>
        CompareAsync(5000, random => random.Scalar(depth: 2), isNested: true);

    [Fact]
    public Task Floats_have_the_text_that_PostgreSQL_prints() => CompareAsync(500, random => random.FloatTexts());

    [Fact]
    public Task Malformed_regular_expressions_fail_as_in_PostgreSQL() =>
        CompareAsync(3000, random => random.RegexSyntax(), refusedShareMax: 0.03);

    [Fact]
    public Task Regular_expressions_give_the_results_of_PostgreSQL_or_are_refused() =>
        CompareAsync(2000, random => random.RegexUse(), refusedShareMax: 0.2);

    private async Task CompareAsync(
        int cases, Func<RandomExpressions, string> write, double refusedShareMax = 0.001, bool isNested = false)
    {
        await using var reference = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var (differences, refused, count) = (new List<string>(), 0, 0);
        foreach (var sql in TestSeeds.Take(cases).Select(seed => $"SELECT {write(new(new(seed)))} AS x"))
        {
            var (expected, actual) = (Outcome(await reference.RunAsync(sql)), Outcome(await TranscriptTests.RunAsync(new(new()), sql)));
            count++;
            if (expected != actual && actual is "ERROR 0A000" or "ERROR 54000")
            {
                refused++;
            }
            else if (expected != actual && !(isNested && DiffersByOrder(sql, expected, actual)))
            {
                differences.Add($"{sql.ReplaceLineEndings("\\n")}\n  expected {expected}\n  actual   {actual}");
            }
        }

        Assert.True(differences.Count == 0, $"{differences.Count} of {count} differ:\n{string.Join('\n', differences.Take(ReportedMax))}");
        Assert.InRange(refused, 0, refusedShareMax * count);
    }

    /// <summary>
    /// SQL does not define the order of evaluation. Of two mistakes, each engine can report another. An operand that would fail can be
    /// skipped: by PostgreSQL beside a null, and by OrleansGeo beside a constant that decides an AND or OR.
    /// </summary>
    private static bool DiffersByOrder(string sql, string expected, string actual) => IsError(actual)
        ? IsError(expected) || expected.EndsWith("= NULL")
        : expected.StartsWith($"{ResultText.ErrorPrefix}22") && (sql.Contains(" AND ") || sql.Contains(" OR "));

    private static bool IsError(string line) => line.StartsWith(ResultText.ErrorPrefix);

    private static string Outcome(List<string> lines) =>
        IsError(lines[0]) ? lines[0][..(ResultText.ErrorPrefix.Length + 5)] : string.Join(" = ", lines);
}
