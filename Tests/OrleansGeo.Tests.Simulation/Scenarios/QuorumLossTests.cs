using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Answers of a range that lost its quorum, and of a node that cannot reach one. See docs/consistency.md#failures.</summary>
public sealed class QuorumLossTests
{
    // A loss is detected within D, and the answer takes some more time.
    private const long KnownAfterMs = 1_500 + 300;
    private readonly ScenarioHost _host = new(11);

    [Fact]
    public void A_range_without_quorum_reports_it_quickly_and_recovers_by_itself()
    {
        Accept(_host.Write(4, ScenarioHost.Zonal, "k", "before"));
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Zonal);
        var lost = _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters.Where(voter => voter != leaseholder).ToArray();
        _host.Crash(lost);
        _host.RunFor(KnownAfterMs);
        foreach (var node in _host.Nodes.Except(lost))
        {
            foreach (var ask in new Func<GeoError?>[]
            {
                () => _host.Write(node.Value, ScenarioHost.Zonal, "k", "lost").Error,
                () => _host.Read(node.Value, ScenarioHost.Zonal, "k").Error,
            })
            {
                var (error, ms) = _host.Measure(ask);
                Assert.Equal(GeoErrorKind.QuorumUnavailable, error?.Kind);
                Assert.Equal("quorum-unavailable", error!.Code);
                Assert.InRange(ms, 0, 200);
                Assert.Equal(_host.RangeOf(ScenarioHost.Zonal).Id.Value.ToString(), error.Facts!["range"]);
                Assert.Equal(string.Join(',', lost.Select(id => id.ToString())), error.Facts["nodes"]);
                Assert.Equal(ScenarioHost.Home, error.Facts["regions"]);
                var left = _host.RangeOf(ScenarioHost.Zonal).Configuration.Members().Except(lost);
                Assert.Equal(string.Join(',', left.Select(id => id.ToString())), error.Facts["replicasLeft"]);
            }
        }

        // A table with the region goal keeps its quorum.
        Accept(_host.Write(4, ScenarioHost.Regional, "k", "on"));
        _host.Restart(lost);
        _host.RunUntil(() => _host.Read(4, ScenarioHost.Zonal, "k").IsOk, 10_000, "the range did not come back by itself");
        Assert.Equal("before", _host.Read(7, ScenarioHost.Zonal, "k").Value!.Row["v"].AsString());
        Accept(_host.Write(9, ScenarioHost.Zonal, "k", "after"));
    }

    [Fact]
    public void The_first_node_to_start_does_not_treat_the_others_as_lost()
    {
        _host.Crash(_host.Nodes);
        _host.Restart([new(1)]);
        _host.RunUntil(() => _host.StoreOf(new(1)) is not null, 10_000, "not started");
        _host.Begin(async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _host.Time);
            _host.Restart(_host.Nodes.Skip(1));
        });
        Accept(_host.Write(1, ScenarioHost.Zonal, "k", "v", new(TimeSpan.FromSeconds(30))));
    }

    [Fact]
    public void A_write_has_an_unknown_outcome_when_the_quorum_is_lost()
    {
        var range = _host.RangeOf(ScenarioHost.Zonal).Configuration.Voters;
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Zonal);
        Accept(_host.Write(4, ScenarioHost.Zonal, "k", "before"));
        _host.Crash(range.Where(voter => voter != leaseholder));
        var options = new RequestOptions(TimeSpan.FromSeconds(3), "once");
        var error = _host.Write(4, ScenarioHost.Zonal, "k", "perhaps", options).Error;
        Assert.Equal(GeoErrorKind.OutcomeUnknown, error?.Kind);
        _host.Restart(range.Where(voter => voter != leaseholder));
        _host.RunUntil(() => _host.Read(4, ScenarioHost.Zonal, "k").IsOk, 10_000, "the range did not come back by itself");

        // When the request is repeated with its idempotency key, it takes effect exactly once.
        var again = _host.Write(7, ScenarioHost.Zonal, "k", "perhaps", options with { Timeout = TimeSpan.FromSeconds(5) });
        Accept(again);
        var read = _host.Read(4, ScenarioHost.Zonal, "k");
        Assert.Equal("perhaps", read.Value!.Row["v"].AsString());
        Assert.Equal(again.Value!.Version, read.Value.Version);
    }

    [Theory]
    [InlineData("us-west1")]
    [InlineData("europe-west1")]
    public void A_partitioned_region_reports_unreachable_regions_and_serves_stale_reads(string region)
    {
        foreach (var table in new[] { ScenarioHost.Zonal, ScenarioHost.Regional })
        {
            Accept(_host.Write(1, table, "k", "v"));
        }

        _host.RunFor(1_000);
        var inside = ScenarioHost.NodesOf(region);
        _host.Cluster.Network.Partition(WanSide.Regions(region), CutDirection.Both);
        _host.RunFor(KnownAfterMs);
        foreach (var table in new[] { ScenarioHost.Zonal, ScenarioHost.Regional })
        {
            foreach (var node in inside)
            {
                var (write, writeMs) = _host.Measure(() => _host.Write(node.Value, table, "k", "lost"));
                var (read, readMs) = _host.Measure(() => _host.Read(node.Value, table, "k"));
                Assert.Equal(GeoErrorKind.RegionUnavailable, write.Error?.Kind);
                Assert.Equal(GeoErrorKind.RegionUnavailable, read.Error?.Kind);
                Assert.InRange(writeMs, 0, 200);
                Assert.InRange(readMs, 0, 200);
                Assert.Contains(ScenarioHost.Home, write.Error!.Facts!["regions"], StringComparison.Ordinal);
                var stale = _host.Read(node.Value, table, "k", new ReadBound.Bounded(10_000, LocalOnly: true));
                Assert.Equal("v", stale.Value?.Row["v"].AsString());
            }

            // All other nodes continue.
            Accept(_host.Write(1, table, "k", "v"));
        }

        _host.Cluster.Network.HealAll();
        foreach (var node in inside)
        {
            _host.RunUntil(
                () => _host.Write(node.Value, ScenarioHost.Regional, "k", "v").IsOk, 10_000, "the region did not come back by itself");
        }
    }

    private static void Accept<T>(GeoResult<T> result)
        where T : class => Assert.True(result.IsOk, result.Error?.ToString());
}
