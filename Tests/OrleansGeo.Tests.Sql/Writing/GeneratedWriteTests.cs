using OrleansGeo.Tests.Sql.Execution;
using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>Compares the results and effects of generated writes with the plain execution of the bound plan, and with PostgreSQL.</summary>
public sealed class GeneratedWriteTests(PostgresTranscriptTests.Server server) : IClassFixture<PostgresTranscriptTests.Server>
{
    private const int StatementsPerSeed = 50;
    private const string Contents =
        "SELECT 'p', * FROM p UNION ALL SELECT 'q', * FROM q UNION ALL SELECT 'r', * FROM r UNION ALL SELECT 's', * FROM s";

    private readonly List<string> _differences = [];
    private int _changed;
    private int _otherErrors;

    [Fact]
    public Task The_optimiser_does_not_change_writes() => CompareWithPlainExecutionAsync(seeds: 3);

    [Fact]
    [Long]
    public Task The_optimiser_does_not_change_many_writes() => CompareWithPlainExecutionAsync(seeds: 100);

    [Fact]
    [Long]
    public async Task Writes_equal_those_of_PostgreSQL()
    {
        var script = $"{RandomWrites.Script}; SET statement_timeout = '5s'; SET synchronous_commit = off";
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), script);
        await CompareAsync(seeds: 100, database.RunAsync);
    }

    private static bool Fails(List<string> result, string state = "") => result[0].StartsWith(ResultText.ErrorPrefix + state);

    private static string Show(List<string> result) => string.Join(" / ", result.Take(40));

    private Task CompareWithPlainExecutionAsync(int seeds)
    {
        var plain = RandomWrites.CreateEngine();
        (plain.Options, plain.YieldsMax) = (new() { Optimizes = false }, 200);
        return CompareAsync(seeds, sql => TranscriptTests.RunAsync(plain, sql));
    }

    private async Task CompareAsync(int seeds, Func<string, Task<List<string>>> reference)
    {
        var total = 0;
        foreach (var seed in TestSeeds.Take(seeds))
        {
            var (random, engine) = (new Prng(seed), RandomWrites.CreateEngine());
            var writes = new RandomWrites(random);
            await reference("TRUNCATE p, q, r, s RESTART IDENTITY");
            for (var i = 0; i < StatementsPerSeed; i++, total++)
            {
                (engine.Tables.ReturnsSupersets, engine.Tables.IsAsynchronous, engine.Tables.BatchRowsMax) =
                    (random.Chance(0.5), random.Chance(0.1), random.Chance(0.3) ? 1 + random.Below(3) : 1024);
                if (await FindDifferenceAsync(writes, engine, reference) is { } difference)
                {
                    _differences.Add($"GEO_SEED={seed}: {difference}");
                    break;
                }
            }
        }

        Assert.True(_differences.Count == 0, string.Join('\n', _differences.OrderBy(text => text.Length).Take(5)));
        Assert.True(_changed > total / 3, $"Only {_changed} of {total} statements changed rows.");
        Assert.True(_otherErrors <= total / 50, $"{_otherErrors} of {total} statements reported another of their errors.");
    }

    private async Task<string?> FindDifferenceAsync(RandomWrites writes, MemoryEngine engine, Func<string, Task<List<string>>> reference)
    {
        var sql = writes.Next();
        var expected = await reference(sql);
        engine.Sink.Discards = Fails(expected);
        var actual = await TranscriptTests.RunAsync(engine, sql);
        _changed += engine.Sink.Changes is not null && !Fails(actual) ? 1 : 0;
        if (!Agree(expected, actual, writes.MayPassKeys))
        {
            return $"{sql}\n  expected {Show(expected)}\n  actual   {Show(actual)}";
        }

        // A failed statement leaves gaps of another size in the sequences.
        var check = Fails(expected) ? "SELECT setval('p_id_seq', 2), setval('r_id_seq', 5)" : Contents;
        (expected, actual) = (await reference(check), await TranscriptTests.RunAsync(engine, check));
        return expected.SequenceEqual(actual) ? null : $"after {sql}\n  expected {Show(expected)}\n  actual   {Show(actual)}";
    }

    private bool Agree(List<string> expected, List<string> actual, bool mayPassKeys)
    {
        if (!Fails(expected))
        {
            return expected.SequenceEqual(actual);
        }

        // PostgreSQL moves divisions past their protection, and refuses some full joins. A plain execution can be too slow.
        if (Fails(expected, SqlStates.DivisionByZero) || Fails(expected, SqlStates.QueryCanceled)
            || Fails(expected, SqlStates.FeatureNotSupported))
        {
            return true;
        }

        // Of several rows that fail, either may be reported. No generated statement has a mistake.
        var failsToo = Fails(actual, "2");
        _otherErrors += failsToo && !Fails(actual, expected[0].Split(' ')[1]) ? 1 : 0;
        return Fails(expected, "2") && (failsToo || (mayPassKeys && Fails(expected, SqlStates.UniqueViolation) && !Fails(actual)));
    }
}
