using OrleansGeo.Tests.Sql.Execution;
using OrleansGeo.Tests.Sql.Transcripts;
using OrleansGeo.Tests.Sql.Writing;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>
/// Runs generated statements on the real engine, each in a drawn configuration. All must give the results of one reference, so they are
/// also the same with and without indexes, splits, pushdown and shipping, and on each locality.
/// </summary>
public sealed class GeneratedStoreTests(PostgresTranscriptTests.Server server, ITestOutputHelper output)
    : IClassFixture<PostgresTranscriptTests.Server>
{
    private const string Settings = "SET statement_timeout = '5s'; SET synchronous_commit = off";

    public static TheoryData<string> Localities => [.. TableLocalities.All, TableLocalities.Following];

    [Fact]
    public void Queries_give_the_results_of_tables_in_memory() =>
        CompareQueries(TableLocalities.Mixed, seeds: 1, queriesPerStage: 16, CreateInMemory);

    // Each locality has 42 seeds, and three stages of 134 queries on average.
    [Theory]
    [Long]
    [MemberData(nameof(Localities))]
    public async Task Queries_give_the_results_of_PostgreSQL(string locality)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), Settings);
        CompareQueries(locality, seeds: 42, queriesPerStage: 134, schema =>
        {
            Assert.Equal([], database.Run(schema.Script).Where(line => line.StartsWith(ResultText.ErrorPrefix)));
            return database.Run;
        });
    }

    [Fact]
    [Long]
    public async Task Writes_give_the_results_of_PostgreSQL()
    {
        var script = $"{RandomWrites.Script(isForStore: true)}; {Settings}";
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), script);
        var comparison = new WriteComparison(database.RunAsync);
        foreach (var seed in TestSeeds.Take(60))
        {
            var (random, locality) = (new Prng(seed), TableLocalities.All[(int)(seed % (ulong)TableLocalities.All.Length)]);
            var (store, call, count) = (new SimulatedStore(seed), SqlCall.Plain, 0);
            var tables = RandomWrites.Tables(isForStore: true);
            Array.ForEach(tables, table => store.Prepare(CreateTable(random, locality, table)));
            store.Prepare(RandomWrites.CreateIndexes);
            await comparison.CompareAsync(random, (sql, discards) => Task.FromResult(Run(sql, discards)), Describe);

            string Describe() => $"{string.Join('\n', store.Setup)}\nGEO_SEED={seed}, {call}";

            List<string> Run(string sql, bool discards)
            {
                if (++count % 40 == 0)
                {
                    Array.ForEach(tables, table => store.Split(table.Name));
                }

                // The name of a sequence must be a literal.
                call = sql.Contains("setval") ? SqlCall.Plain : SqlCall.Draw(random);
                return discards ? store.Run(call, "BEGIN", sql, "ROLLBACK")[1] : store.Run(call, sql)[0];
            }
        }

        comparison.AssertEqual();
    }

    // An insert that is passed on to the region of its row skips the values that it has taken from a sequence.
    private static string CreateTable(Prng random, string locality, (string Name, string Body) table) => TableLocalities.CreateTable(
        random, locality, table, table.Body.Contains("IDENTITY") ? null : (random.Pick("id", "a"), ["0", "1", "2", "3", "4"]));

    // Tables in memory answer at once, so the simulation stays on its thread.
    private static Func<string, List<string>> CreateInMemory(RandomSchema schema)
    {
        var plain = new MemoryEngine(schema.CreateTables()) { Options = new() { Optimizes = false }, YieldsMax = 200 };
        return sql => TranscriptTests.RunAsync(plain, sql).GetAwaiter().GetResult();
    }

    private void CompareQueries(string locality, int seeds, int queriesPerStage, Func<RandomSchema, Func<string, List<string>>> connect)
    {
        var (failures, queries, withRows, writes) = (new List<string>(), 0, 0, 0);
        foreach (var seed in TestSeeds.Take(seeds).TakeWhile(_ => failures.Count < 5))
        {
            var run = new QueryRun(seed, locality, connect);
            run.Run(queriesPerStage);
            (queries, withRows, writes) = (queries + run.Queries, withRows + run.QueriesWithRows, writes + run.Writes);
            if (run.Differences.Count > 0)
            {
                var shortest = run.Differences.OrderBy(text => text.Length).Take(3);
                failures.Add($"GEO_SEED={seed}, {locality}:\n{run.Setup}\n{string.Join('\n', shortest)}");
            }
        }

        output.WriteLine($"{locality}: {queries} queries, of which {withRows} returned rows and {writes} followed a write");
        Assert.True(failures.Count == 0, string.Join("\n\n", failures));
        Assert.True(withRows > queries / 3, $"Only {withRows} of {queries} queries returned rows.");
    }
}
