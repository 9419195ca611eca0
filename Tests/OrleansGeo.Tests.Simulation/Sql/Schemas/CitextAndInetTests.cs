using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Constraints;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests what the scripts citext.sql and networks.sql cannot compare with PostgreSQL.</summary>
public sealed class CitextAndInetTests
{
    private static readonly TableRef s_hosts = new(SqlHost.Database, "hosts");

    private readonly ConstraintStory _story = new(880_081);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void Indexes_find_equal_values_and_give_no_order()
    {
        Fill("REGIONAL");
        foreach (var (condition, index) in new[] { ("name = 'ANN'", "hosts_name_key"), ("net = '9/8'", "hosts_net_key") })
        {
            Assert.Equal("9.0.0.1 ann", Host.Query(1, $"SELECT a, name FROM hosts WHERE {condition}").Text());
            Assert.Contains(index, Host.Query(1, $"EXPLAIN SELECT a FROM hosts WHERE {condition}").Text(), StringComparison.Ordinal);
        }

        Assert.Equal("ann; Bob", Host.Query(1, "SELECT name FROM hosts WHERE a > '8.0.0.0' ORDER BY a").Text());
    }

    [Long]
    [Theory]
    [InlineData("REGIONAL")]
    [InlineData("REGIONAL BY ROW")]
    public void REST_follows_the_types(string locality)
    {
        Fill(locality);
        Assert.Equal("23505 hosts_name_key", Describe(_story.Send(s_hosts, Write(WriteKind.Insert, "::1", ("name", "BOB")), 7).Error));
        Assert.Equal("23505 hosts_pkey", Describe(_story.Send(s_hosts, Write(WriteKind.Insert, "9.0.0.1/32"), 7).Error));
        Assert.Equal("22P02 a", Describe(_story.Send(s_hosts, Write(WriteKind.Put, "nine")).Error));
        Assert.Equal("refused: 0A000", _story.SetType(s_hosts, "name", "text"));
        Ok(_story.Send(s_hosts, Write(WriteKind.Merge, "010.0.0.1", ("net", "10"))));
        Assert.Equal("Bob", Names(Where(new ScanCondition("net", ScanOperator.Equal, Value("10/8")))));
        Assert.Equal("Bob", Names(Where(new ScanCondition("a", ScanOperator.Greater, Value("9.0.0.1")))));
        Assert.Equal("ann", Names(Where(new ScanCondition("name", ScanOperator.Equal, Value("ANN")))));
        Assert.Equal("Bob", Names(Where() with { Index = "hosts_name_key", Prefix = [Value("bOB")] }));

        static ScanRequest Where(params ImmutableArray<ScanCondition> conditions) => new([], null, null, conditions, false, 10, null);

        string Names(ScanRequest scan) => string.Join(
            ' ', Ok(Host.Ask(4, store => store.ScanAsync(s_hosts, scan, ReadBound.Strong, Patient, default))).Rows
                .Select(static row => row.Row["name"]));
    }

    [Long]
    [Fact]
    public void A_primary_key_with_citext_serves_UPSERT_and_SHOW_CREATE()
    {
        Host.Expect("notice CREATE TABLE t (k citext PRIMARY KEY, n int)\nok UPSERT INTO t VALUES ('a', 1); UPSERT INTO t VALUES ('A', 2)");

        Assert.Equal("a 2", Host.Define("TABLE t").Text());
        Ok(Host.Define($"DROP TABLE t; {Host.ShowCreate("t")}"));
        Host.Expect("23505 INSERT INTO t VALUES ('a'), ('A')");
    }

    private void Fill(string locality) => Host.Expect($"""
        ok CREATE TABLE hosts (a inet PRIMARY KEY, name citext UNIQUE, net cidr UNIQUE) LOCALITY {locality}
        ok INSERT INTO hosts VALUES ('9.0.0.1', 'ann', '9/8'), ('10.0.0.1', 'Bob', NULL)
        """);
}
