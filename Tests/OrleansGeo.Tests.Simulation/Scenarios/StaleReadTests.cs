using OrleansGeo.Simulation.Checkers;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Stale reads continue everywhere while one replica is left. They wait neither for a new leader nor for the detection of a loss.
/// </summary>
public sealed class StaleReadTests
{
    // An election begins when the support of the old leader has expired.
    private const long TakeoverMs = 1_500;
    private readonly ScenarioHost _host = new(12);

    [Fact]
    public void A_region_that_loses_its_only_replica_serves_stale_reads_immediately()
    {
        Prepare(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var replicas = Replicas(ScenarioHost.Regional);
        var region = new[] { "us-west1", "europe-west1" }.First(name => ScenarioHost.NodesOf(name).Count(replicas.Contains) == 1);
        var inside = ScenarioHost.NodesOf(region);
        _host.Crash([leaseholder, inside.Single(replicas.Contains)]);
        AssertReadsAtOnce(ScenarioHost.Regional, inside.Where(node => !replicas.Contains(node)));
    }

    [Fact]
    public void The_home_region_serves_stale_reads_immediately_when_it_loses_the_leaseholder()
    {
        Prepare(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        _host.Crash([leaseholder]);
        AssertReadsAtOnce(ScenarioHost.Regional, ScenarioHost.NodesOf(ScenarioHost.Home).Where(node => node != leaseholder));
    }

    [Fact]
    public void A_bounded_read_is_served_by_the_last_surviving_replica()
    {
        Prepare(ScenarioHost.Zonal);
        var replicas = Replicas(ScenarioHost.Zonal);
        var last = replicas.Last(node => !ScenarioHost.NodesOf(ScenarioHost.Home).Contains(node));
        _host.Crash(replicas.Where(node => node != last));
        _host.RunFor(2 * TakeoverMs);
        foreach (var node in _host.Nodes.Where(node => node != last && !replicas.Contains(node)))
        {
            var (read, ms) = _host.Measure(() => _host.Read(node.Value, ScenarioHost.Zonal, "k", new ReadBound.Bounded(60_000)));
            Assert.Equal("v", read.Value?.Row["v"].AsString());
            Assert.InRange(ms, 0, 1_000);
        }
    }

    // The new leaseholder writes above all timestamps that the old one could serve. These are ahead of the time by up to the duration of
    // its support. Clocks stand still until then, so "a second ago" is not the current clock minus one second.
    [Fact]
    public void A_stale_read_respects_its_bound_after_a_lease_transfer()
    {
        Prepare(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var next = Replicas(ScenarioHost.Regional).First(node => node != leaseholder);
        var range = _host.RangeOf(ScenarioHost.Regional).Id.Value;
        var options = new RequestOptions(TimeSpan.FromSeconds(10));
        Assert.True(_host.Ask(1, store => store.TransferLeaderAsync(range, $"{next}", options, default)).IsOk);
        Assert.True(_host.Write(leaseholder.Value, ScenarioHost.Regional, "k", "new").IsOk);
        var written = _host.Time.GetTimestamp();
        var reads = new List<(long AgeMs, NodeId Node, string Kind, string? Value)>();
        foreach (var ageMs in Enumerable.Range(10, 50).Select(step => step * 50L))
        {
            _host.RunUntil(() => _host.Time.GetElapsedTime(written).TotalMilliseconds > ageMs, 10_000, "time stands still");
            foreach (var node in _host.Nodes)
            {
                var staleness = ageMs - StalenessChecker.NewsMs;
                foreach (var bound in new ReadBound[] { new ReadBound.Bounded(staleness), new ReadBound.Exact(staleness) })
                {
                    _host.Begin(async () =>
                    {
                        var read = await _host.StoreOf(node)!.ReadRowAsync(
                            ScenarioHost.Regional, ScenarioHost.Key("k"), bound, options, default);
                        reads.Add((ageMs, node, bound.GetType().Name, read.Value?.Row["v"].AsString()));
                    });
                }
            }
        }

        _host.RunFor(2_000);
        Assert.Equal(50 * 2 * _host.Nodes.Count, reads.Count);
        Assert.DoesNotContain(reads, read => read.Value != "new");
    }

    private void Prepare(TableRef table)
    {
        var written = _host.Write(1, table, "k", "v");
        Assert.True(written.IsOk, written.Error?.ToString());
        _host.RunFor(3_000);
        foreach (var node in _host.Nodes)
        {
            // Every node has learned the leaseholder before.
            Assert.True(_host.Read(node.Value, table, "k").IsOk);
        }

        _host.RunFor(3_000);
    }

    private NodeId[] Replicas(TableRef table) => [.. _host.RangeOf(table).Configuration.Members()];

    private void AssertReadsAtOnce(TableRef table, IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes.ToArray())
        {
            var (read, ms) = _host.Measure(() => _host.Read(node.Value, table, "k", new ReadBound.Exact(2_000)));
            Assert.Equal("v", read.Value?.Row["v"].AsString());
            Assert.InRange(ms, 0, TakeoverMs / 2);
        }
    }
}
