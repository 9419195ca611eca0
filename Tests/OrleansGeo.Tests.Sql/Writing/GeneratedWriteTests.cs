using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>Compares the results and effects of generated writes with the plain execution of the bound plan, and with PostgreSQL.</summary>
public sealed class GeneratedWriteTests(PostgresTranscriptTests.Server server) : IClassFixture<PostgresTranscriptTests.Server>
{
    [Fact]
    public Task The_optimiser_does_not_change_writes() => CompareWithPlainExecutionAsync(seeds: 3);

    [Fact]
    [Long]
    public Task The_optimiser_does_not_change_many_writes() => CompareWithPlainExecutionAsync(seeds: 100);

    [Fact]
    [Long]
    public async Task Writes_equal_those_of_PostgreSQL()
    {
        var script = $"{RandomWrites.Script(isForStore: false)}; SET statement_timeout = '5s'; SET synchronous_commit = off";
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), script);
        var isNewer = await database.RunAsync("SELECT 1 WHERE current_setting('server_version_num')::integer >= 170000");
        await CompareAsync(seeds: 100, database.RunAsync, hasNewerMerge: isNewer.Contains("1"));
    }

    private static Task CompareWithPlainExecutionAsync(int seeds)
    {
        var plain = RandomWrites.CreateEngine();
        (plain.Options, plain.YieldsMax) = (new() { Optimizes = false }, 200);
        return CompareAsync(seeds, sql => TranscriptTests.RunAsync(plain, sql), hasNewerMerge: true);
    }

    private static async Task CompareAsync(int seeds, Func<string, Task<List<string>>> reference, bool hasNewerMerge)
    {
        var comparison = new WriteComparison(reference) { HasNewerMerge = hasNewerMerge };
        foreach (var seed in TestSeeds.Take(seeds))
        {
            var (random, engine) = (new Prng(seed), RandomWrites.CreateEngine());
            await comparison.CompareAsync(random, RunAsync, () => $"GEO_SEED={seed}");

            Task<List<string>> RunAsync(string sql, bool discards)
            {
                (engine.Tables.ReturnsSupersets, engine.Tables.IsAsynchronous, engine.Tables.BatchRowsMax) =
                    (random.Chance(0.5), random.Chance(0.1), random.Chance(0.3) ? 1 + random.Below(3) : 1024);
                engine.Sink.Discards = discards;
                return TranscriptTests.RunAsync(engine, sql);
            }
        }

        comparison.AssertEqual();
    }
}
