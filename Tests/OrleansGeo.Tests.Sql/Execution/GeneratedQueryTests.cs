using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Compares generated queries with the plain execution of the bound plan, and with PostgreSQL.</summary>
public sealed class GeneratedQueryTests(PostgresTranscriptTests.Server server) : IClassFixture<PostgresTranscriptTests.Server>
{
    private const int QueriesPerSeed = 50;

    [Fact]
    public Task Indexes_and_the_optimiser_do_not_change_results() => CompareWithPlainExecutionAsync(seeds: 3);

    [Fact]
    [Long]
    public Task Indexes_and_the_optimiser_do_not_change_many_results() => CompareWithPlainExecutionAsync(seeds: 200);

    [Fact]
    [Long]
    public Task Spilling_does_not_change_results() => CompareWithPlainExecutionAsync(seeds: 200, spills: true);

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Results_equal_those_of_PostgreSQL(bool spills)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "SET statement_timeout = '5s'");
        await CompareAsync(seeds: 100, spills, async schema =>
        {
            await database.RunAsync(schema.Script);
            return database.RunAsync;
        });
    }

    private static Task CompareWithPlainExecutionAsync(int seeds, bool spills = false) => CompareAsync(seeds, spills, schema =>
    {
        var plain = new MemoryEngine(schema.CreateTables()) { Options = new() { Optimizes = false }, YieldsMax = 200 };
        return Task.FromResult<Func<string, Task<List<string>>>>(sql => TranscriptTests.RunAsync(plain, sql));
    });

    private static async Task CompareAsync(int seeds, bool spills, Func<RandomSchema, Task<Func<string, Task<List<string>>>>> connect)
    {
        var (differences, total, withRows, spilled) = (new List<string>(), 0, 0, 0);
        foreach (var seed in TestSeeds.Take(seeds).TakeWhile(_ => differences.Count < 20))
        {
            var random = new Prng(seed);
            var schema = new RandomSchema(random);
            var queries = new RandomQueries(random, new(random, schema));
            var (reference, engine) = (await connect(schema), new MemoryEngine(schema.CreateTables()));
            for (var i = 0; i < QueriesPerSeed; i++, total++)
            {
                var sql = queries.Next();
                Vary(engine.Tables, random);
                engine.Tables.AppliesFragments = i % 4 > 0;
                VaryStatistics(engine.Tables, i);
                engine.WorkBytesMax = spills ? 200 * (i % 5) * (i % 5) : long.MaxValue;
                var (expected, actual) = (await reference(sql), await TranscriptTests.RunAsync(engine, sql));
                withRows += expected.Count > 1 ? 1 : 0;
                if (!QueryResults.Agree(expected, actual))
                {
                    differences.Add($"GEO_SEED={seed}: {ResultText.Difference(sql, expected, actual)}");
                }
            }

            spilled += engine.Disk.FilesCreated;
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences.OrderBy(text => text.Length).Take(5)));
        Assert.True(withRows > total / 3, $"Only {withRows} of {total} queries returned rows.");
        Assert.True(!spills || spilled > total / 4, $"Only {spilled} of {total} queries spilled.");
    }

    // Wrong statistics lead to the plans that large tables get.
    private static void VaryStatistics(MemoryTables tables, int query) => (tables.SampledRowsMax, tables.Exaggeration) =
        (query % 3 == 0 ? 0 : 8, table => Math.Pow(10, (query + table.Sum(static letter => letter)) % 7));

    private static void Vary(MemoryTables tables, Prng random) =>
        (tables.HasIndexes, tables.ReturnsSupersets, tables.IsAsynchronous, tables.BatchRowsMax) =
            (random.Chance(0.8), random.Chance(0.5), random.Chance(0.1), random.Chance(0.3) ? 1 + random.Below(3) : 1024);
}
