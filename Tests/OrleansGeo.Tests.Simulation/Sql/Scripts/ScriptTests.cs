using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>Runs scripts of definitions, writes and queries on a cluster, and compares each statement with PostgreSQL's result.</summary>
public sealed class ScriptTests
{
    private const string Shortest = "Schemas/library.sql";

    public static TheoryData<string> Others => [.. ScriptFiles.Names("Schemas").Except([Shortest])];

    [Fact]
    public Task A_script_gives_the_results_of_PostgreSQL() => CheckAsync(Shortest, node: 1, withKeys: false);

    [Long]
    [Theory]
    [MemberData(nameof(Others))]
    public Task Other_scripts_give_the_results_of_PostgreSQL(string name) => CheckAsync(name, node: 1, withKeys: false);

    [Long]
    [Theory]
    [InlineData(Shortest)]
    [MemberData(nameof(Others))]
    public Task Results_are_the_same_from_another_region_with_idempotency_keys(string name) => CheckAsync(name, node: 7, withKeys: true);

    private static Task CheckAsync(string name, int node, bool withKeys)
    {
        var host = new ScenarioHost(880_021, syncMicros: 200);
        return ScriptFiles.Read(name).CheckAsync(
            entry =>
            {
                var options = SqlHost.Patient with { IdempotencyKey = withKeys ? $"line-{entry.Line}" : null };
                return Task.FromResult(ScriptAnswer.Of(host.Run(entry, node, options)).Print(entry));
            },
            static entry => entry.Expected);
    }
}
