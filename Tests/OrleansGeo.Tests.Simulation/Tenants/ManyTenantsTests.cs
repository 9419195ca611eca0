using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that the work of a request does not depend on the number of other tenants.</summary>
[Long]
public sealed class ManyTenantsTests(ITestOutputHelper output)
{
    private const int Tenants = 100_000;
    private const int AtOnce = 5_000;

    // They leave the rows as they were, apart from the log.
    private static readonly string[] s_requests =
    [
        "SELECT name FROM tenants WHERE id = 2",
        "SELECT id FROM issues WHERE tenant = 2",
        "SELECT number FROM issues WHERE id = 20",
        "SELECT l.name FROM issues i JOIN labels l ON l.issue = i.id WHERE i.tenant = 2",
        "UPDATE issues SET number = 1 WHERE tenant = 2",
        "INSERT INTO log (tenant) VALUES (2)",
        "DELETE FROM log WHERE tenant = 2",
        "INSERT INTO issues VALUES (21, 2, 2)",
        "INSERT INTO labels VALUES (21, 'new')",
        "DELETE FROM issues WHERE tenant = 2 AND id = 21",
        "UPDATE tenants SET region = 'us-east1' WHERE id = 2",
        "UPDATE tenants SET region = 'europe-west1' WHERE id = 2",
    ];

    private readonly TenantStory _story = new();

    [Fact]
    public void Requests_read_no_more_rows_and_need_no_more_round_trips_among_many_tenants()
    {
        Add(Europe, 1_000, 300);
        var few = Measure();

        foreach (var i in Enumerable.Range(0, Tenants / AtOnce))
        {
            Add((i % 3) switch { 0 => Europe, 1 => East, _ => West }, 2_000 + (i * AtOnce), AtOnce);
        }

        Assert.Equal(few, Measure());
    }

    // Each tenant has a row in each table.
    private void Add(int node, int first, int count)
    {
        var numbers = $"FROM generate_series({first}, {first + count - 1}) i";
        _story.Run(node, $"INSERT INTO tenants SELECT i {numbers}");
        _story.Run(node, $"INSERT INTO issues SELECT i, i, 1 {numbers}");
        _story.Run(node, $"INSERT INTO labels SELECT i, 'bug' {numbers}");
        _story.Run(node, $"INSERT INTO log (tenant) SELECT i {numbers}");
    }

    // The first pass lets each node find the tenant and the ranges.
    private List<string> Measure()
    {
        _story.Host.RunFor(30_000);
        Pass();
        var costs = Pass();
        costs.ForEach(output.WriteLine);
        return costs;

        List<string> Pass() => [.. new[] { Europe, West }.SelectMany(static _ => s_requests, CostOf)];
    }

    private string CostOf(int node, string sql)
    {
        _story.Host.RunFor(2_000);
        var answer = _story.Host.Query(node, sql);
        return $"{Ok(answer).Items[0].Work.RowsRead} rows, {answer.Meta.RoundTrips} round trips on node {node}: {sql}";
    }
}
