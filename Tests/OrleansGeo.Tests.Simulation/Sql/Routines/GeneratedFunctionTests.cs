using OrleansGeo.Tests.Simulation.Sql.Scripts;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Calls random functions on PostgreSQL 15 and on the store, alone and in transactions.</summary>
[Long]
public sealed class GeneratedFunctionTests(ReferenceServer server) : IClassFixture<ReferenceServer>
{
    private const int Functions = 40;
    private const int Names = 3;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Both_have_the_same_results_errors_and_rows(int seed)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        using var reference = new PostgresSession(database.ConnectionString);
        var (story, prng, successes) = (new LockStory(), new Prng((ulong)seed), 0);
        var connection = story.Connect(seed % 2 == 0 ? 1 : LockStory.Europe);
        var functions = new string[Names];
        Compare(CodeGenerator.Schema);
        for (var i = 0; i < Functions; i++)
        {
            Assert.True(Compare(functions[i % Names] = new CodeGenerator(prng, i % Names).Function()));
            foreach (var begin in new[] { "", "BEGIN;", "BEGIN ISOLATION LEVEL READ COMMITTED;" })
            {
                successes += Compare($"{begin} SELECT * FROM f{i % Names}({prng.Below(9)})") ? 1 : 0;
                Compare("COMMIT");
                Compare("SELECT * FROM t ORDER BY id");
            }
        }

        Assert.True(successes > Functions, $"only {successes} calls succeeded");

        bool Compare(string sql)
        {
            var answer = reference.Run(sql);
            var expected = answer.Error?[..5] ?? string.Join("; ", answer.Results[^1].Rows.Select(static row => string.Join(' ', row)));
            var actual = story.Send(connection, sql);
            Assert.True(expected == actual, $"{sql}\nexpected {expected}\nactual   {actual}\n{string.Join(";\n", functions)}");
            return answer.Error is null;
        }
    }
}
