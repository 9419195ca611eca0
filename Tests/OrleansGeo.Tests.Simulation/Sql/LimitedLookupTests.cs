using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Joins that need only the first rows of each of many spans read short spans together, and long ones in pages.</summary>
public sealed class LimitedLookupTests
{
    // The planner does not know the length of this series, so it looks the rows up.
    private const string Series = "generate_series(1, (SELECT 120)) g";
    private const string Exists = $"SELECT count(*) FROM {Series} WHERE EXISTS (SELECT FROM t WHERE a = g AND b > g % 4)";
    private const string LastTwo = $"SELECT sum(b) FROM {Series}, LATERAL (SELECT b FROM t WHERE a = g ORDER BY b DESC LIMIT 2) last";

    private readonly ScenarioHost _host = new(730_002, syncMicros: 200);

    public LimitedLookupTests()
    {
        Run("CREATE TABLE t (a int, b int, PRIMARY KEY (a, b))");
        _host.RunFor(3_000);
        Run("INSERT INTO t SELECT a, b FROM generate_series(1, 100) a, generate_series(1, 3) b");
    }

    [Theory]
    [InlineData(Exists, "75")]
    [InlineData(LastTwo, "500")]
    public void Short_spans_share_a_call(string query, string expected)
    {
        var scans = 0;
        _host.Cluster.Net.Delays = message =>
        {
            scans += message is RangeReply { Outcome: RangeOutcome.Scanned } ? 1 : 0;
            return 0;
        };

        // At least two of these nodes must ask the leaseholder.
        Assert.All([1, 2, 3], node => Assert.Equal(expected, _host.Query(node, query).Text()));
        Assert.InRange(scans, 2, 12);
    }

    [Fact]
    public void A_long_span_is_not_read_to_its_end()
    {
        Run("INSERT INTO t SELECT 7, b FROM generate_series(4, 6000) b");

        Assert.Equal(("76", "12494"), (Run(Exists), Run(LastTwo)));
        Assert.Matches(@"^Aggregate[^;]*read: [1-4]?\d{3},", Run($"EXPLAIN ANALYZE {Exists}"));
    }

    [Fact]
    public void A_limit_over_all_spans_reads_only_the_first_ones()
    {
        var values = string.Join(", ", Enumerable.Range(1, 90));
        Assert.Matches(@"^[^;]*read: \d{1,2},", Run($"EXPLAIN ANALYZE SELECT b FROM t WHERE a IN ({values}) LIMIT 1"));
    }

    private string Run(string query) => _host.Query(1, query).Text();
}
