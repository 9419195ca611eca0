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
    private const string CreateTenants = "CREATE TABLE tenants (id smallint PRIMARY KEY)";
    private const string InsertTenants = "INSERT INTO tenants SELECT generate_series(-20, 40)";

    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    // The others have identities. See CreateTable.
    private static readonly string[] s_followers = ["q", "s"];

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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Long]
    public async Task Writes_give_the_results_of_PostgreSQL(bool hasTenants)
    {
        var script = $"{RandomWrites.Script(isForStore: true)}; {Settings}"
            + (hasTenants ? $"; {CreateTenants}; {InsertTenants}; {string.Join("; ", s_followers.Select(ReferToTenants))}" : "");
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), script);
        var comparison = new WriteComparison(database.RunAsync);
        foreach (var seed in TestSeeds.Take(hasTenants ? 20 : 60))
        {
            var (random, locality) = (new Prng(seed), TableLocalities.All[(int)(seed % (ulong)TableLocalities.All.Length)]);
            var (store, call, count) = (new SimulatedStore(seed), SqlCall.Plain, 0);
            var tables = RandomWrites.Tables(isForStore: true);
            Array.ForEach(tables, table => store.Prepare(CreateTable(random, hasTenants ? TableLocalities.ByRow : locality, table)));
            store.Prepare(RandomWrites.CreateIndexes);
            if (hasTenants)
            {
                AddTenants(store);
            }

            await comparison.CompareAsync(random, (sql, discards) => Task.FromResult(Run(sql, discards)), Describe);

            string Describe() => $"{string.Join('\n', store.Setup)}\nGEO_SEED={seed}, {call}";

            List<string> Run(string sql, bool discards)
            {
                if (++count % 40 == 0)
                {
                    Array.ForEach(tables, table => store.Split(table.Name));
                }

                if (hasTenants && count % 10 == 0)
                {
                    store.Prepare($"UPDATE tenants SET region = '{random.Pick(s_regions)}' WHERE id = {random.Below(8)}");
                }

                // The name of a sequence must be a literal.
                call = sql.Contains("setval") ? SqlCall.Plain : SqlCall.Draw(random);
                return discards ? store.Run(call, "BEGIN", sql, "ROLLBACK")[1] : store.Run(call, sql)[0];
            }
        }

        comparison.AssertEqual();
    }

    private static string ReferToTenants(string table) => $"ALTER TABLE {table} ADD FOREIGN KEY (a) REFERENCES tenants";

    private static void AddTenants(SimulatedStore store)
    {
        store.Prepare($"{CreateTenants} LOCALITY REGIONAL BY ROW");
        store.Prepare(InsertTenants);
        foreach (var (i, region) in s_regions.Index())
        {
            store.Prepare($"UPDATE tenants SET region = '{region}' WHERE abs(id) % 3 = {i}");
        }

        foreach (var table in s_followers)
        {
            store.Prepare(ReferToTenants(table));
            store.Prepare($"ALTER TABLE {table} SET LOCALITY REGIONAL BY ROW FOLLOWS tenants (a)");
        }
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
