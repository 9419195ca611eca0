using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>Runs scripts on a connection, which keeps its settings, and compares each statement with PostgreSQL's result.</summary>
[Long]
public sealed class ConnectionScriptTests
{
    public static TheoryData<string> Names =>
        [.. ScriptFiles.Names("Connections"), "Schemas/namespaces.sql", "Schemas/do.sql", "Schemas/deferred.sql"];

    // The connection is far from the tables, so other nodes execute its statements.
    [Theory]
    [MemberData(nameof(Names))]
    public Task A_script_gives_the_results_of_PostgreSQL(string name)
    {
        var host = new ScenarioHost(880_021, syncMicros: 200);
        var connection = new SimSqlConnection(host.StoreOf(new(LockStory.Europe))!, SqlHost.Database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
        return ScriptFiles.Read(name).CheckAsync(
            entry =>
            {
                var answer = Send(entry.Sql);
                _ = answer.Error is null ? null : Send("ROLLBACK");
                return Task.FromResult(AnswerOf(answer).Print(entry));
            },
            static entry => entry.Expected);

        SimSqlAnswer Send(string text) => host.Ask(LockStory.Europe, _ => connection.QueryAsync(text));
    }

    private static ScriptAnswer AnswerOf(SimSqlAnswer answer)
    {
        var rows = new Queue<string?[]>(answer.Rows);
        var results = answer.Results.Select(result => new StatementResult(
            [.. result.Columns.Select(static column => (column.Name, column.Type))],
            [.. (result.Encoded?.Messages ?? []).Select(_ => rows.Dequeue())],
            result.Command == "SHOW" ? "SHOW" : $"{result.Command}{(result.Command == "INSERT" ? " 0" : "")} {result.RowCount}".TrimEnd()));
        return new([.. results]) { Error = answer.Error is { } error ? $"{answer.State} {error.Detail}" : null };
    }
}
