using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests rows as values and random bytes in requests of REST, which no script of a connection shows.</summary>
[Long]
public sealed class ComputedValueTests
{
    private readonly ScenarioHost _host = new(880_072, syncMicros: 200);

    [Fact]
    public void The_text_of_nested_rows_counts_towards_the_limit_of_a_result()
    {
        const string Select = """
            WITH RECURSIVE r (i, x) AS (SELECT 1, NULL::record UNION ALL SELECT i + 1, ROW(x, 'a b'::text) FROM r WHERE i < 21)
            SELECT x FROM r, generate_series(1, 10) WHERE i = 21
            """;
        Assert.Equal("54000", _host.Query(1, Select).State());
    }

    [Theory]
    [InlineData("encode(gen_random_bytes(16), 'hex')", 2)]
    [InlineData("gen_random_uuid()::text || ''", 1)]
    public void Only_a_new_random_default_depends_on_the_secret_of_the_cluster(string expression, int distinct)
    {
        Ok(_host.Define($"CREATE TABLE tokens (id int PRIMARY KEY, token text DEFAULT {expression})"));
        var defaults = RowLayout.Of(_host.NodeOf(new(1)).System.FindTable(new(SqlHost.Database, "tokens"))!.Info).Defaults;
        var values = new byte[] { 1, 1, 2 }.Select(secret => defaults.Evaluate(1, new(default, "", Seed: 7) { Secret = new[] { secret } }));
        Assert.Equal(distinct, values.Select(static value => value.AsString()).Distinct().Count());
    }
}
