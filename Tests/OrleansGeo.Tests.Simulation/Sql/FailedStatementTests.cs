using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>The error of a request with several statements says which of them has failed.</summary>
public sealed class FailedStatementTests
{
    private const string Insert = "INSERT INTO items (id, n) VALUES";
    private const string Divide = "SELECT 1 / n FROM items";

    private readonly ScenarioHost _host = new(880_211, syncMicros: 200);

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void Number_counts_from_the_beginning_of_the_text_in_every_region_and_in_a_retry(int node)
    {
        _host.CreateItems("regional");
        _host.Query(1, $"{Insert} (1, 0)").Text();
        (string Text, string? Number)[] requests =
        [
            (Divide, null),
            ($"{Divide}; SELECT 1", "1"),
            ($"{Insert} (2, 1); {Divide}", "2"),
            ($"{Insert} (2, 1); {Insert} (1, 1); SELECT 1", "2"),
            ($"BEGIN; SELECT 1; COMMIT; BEGIN; {Insert} (2, 1); {Divide}; COMMIT", "6"),
            ($"BEGIN; SELECT 1; COMMIT; {Divide}", "4"),
            ($"SELECT 1; CREATE TABLE t (a int); {Divide}", "3"),
        ];
        foreach (var (index, (text, number)) in requests.Index())
        {
            var options = SqlHost.Patient with { IdempotencyKey = $"request-{index}" };
            Assert.Equal((text, number, number), (text, NumberIn(text, options), NumberIn(text, options)));
        }

        string? NumberIn(string text, RequestOptions options) =>
            _host.Ask(node, store => store.ExecuteSqlAsync(SqlHost.Database, new(text, []), ReadBound.Strong, options, default))
                .Error!.Facts!.GetValueOrDefault(SqlFacts.Statement);
    }
}
