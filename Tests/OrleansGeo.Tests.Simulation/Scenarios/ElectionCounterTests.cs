using OrleansGeo.Consensus;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The metric of elections shows lost leaders, and no planned change.</summary>
public sealed class ElectionCounterTests
{
    [Fact]
    public void Crash_counts_as_an_election_but_splits_and_transfers_do_not()
    {
        var (host, table, options) = (new ScenarioHost(1), ScenarioHost.Zonal, RequestOptions.Default);
        var (range, leader) = (host.RangeOf(table), host.LeaseholderOf(table));
        var next = range.Configuration.Voters.First(node => node != leader);
        var all = host.Nodes.Select(node => host.NodeOf(node).Counters).ToList();
        var (campaigns, elections) = (all.Sum(static node => node.Campaigns), all.Sum(static node => node.Elections));

        Assert.True(host.Ask(1, store => store.SplitRangeAsync(range.Id.Value, ScenarioHost.Key("m"), options, default)).IsOk);
        Assert.True(host.Ask(1, store => store.TransferLeaderAsync(range.Id.Value, $"{next}", options, default)).IsOk);
        Assert.Equal((campaigns + 2, elections), (all.Sum(static node => node.Campaigns), all.Sum(static node => node.Elections)));

        host.Crash([next]);
        host.RunFor(4_000);
        Assert.True(all.Sum(static node => node.Elections) > elections);
    }

    // Busy followers apply a split late, and so vote late.
    [Fact]
    public void Repeated_first_campaign_of_a_new_range_is_not_an_election()
    {
        var (host, table) = (new ScenarioHost(1), ScenarioHost.Zonal);
        var (range, all) = (host.RangeOf(table).Id, host.Nodes.Select(node => host.NodeOf(node).Counters).ToList());
        var (campaigns, elections) = (all.Sum(static node => node.Campaigns), all.Sum(static node => node.Elections));
        host.Cluster.Net.Delays = message =>
            message is Message { Kind: MessageKind.VoteReply } && all.Sum(static node => node.Campaigns) == campaigns + 1 ? 700_000 : 0;

        Assert.True(host.Ask(1, store => store.SplitRangeAsync(range.Value, ScenarioHost.Key("m"), RequestOptions.Default, default)).IsOk);
        Assert.True(host.Write(1, table, "z", "v").IsOk);
        Assert.Equal((campaigns + 2, elections), (all.Sum(static node => node.Campaigns), all.Sum(static node => node.Elections)));
    }
}
