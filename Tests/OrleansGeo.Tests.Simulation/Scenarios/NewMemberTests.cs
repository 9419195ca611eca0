using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A node is added to a range while it starts.</summary>
public sealed class NewMemberTests
{
    [Fact]
    public void A_member_that_starts_before_its_entry_commits_can_become_a_voter()
    {
        var host = new ScenarioHost(900_300);
        var (range, leader) = (host.RangeOf(ScenarioHost.Zonal), host.LeaseholderOf(ScenarioHost.Zonal));
        var added = host.Nodes.First(node => !range.Configuration.IsMember(node));
        host.Crash([added]);
        host.RunFor(3_000);

        // The node sends heartbeats again after the entry was proposed and before it is committed.
        host.Cluster.Net.Delays = message =>
            message is Message { Kind: MessageKind.AppendReply } reply && reply.Range == range.Id && reply.From != added ? 2_000_000 : 0;
        var change = new RangeOperation.Reconfigure(
            Configuration.Of(range.Configuration.Voters, range.Configuration.NonVoters.Append(added)), range.Generation);
        host.Begin(() => host.Cluster.CallAsync(leader, range.Id, change, TimeSpan.FromSeconds(5)));
        host.Restart([added]);
        var replica = host.NodeOf(leader).Replicas[range.Id];
        host.RunFor(1_500);
        Assert.True(host.NodeOf(leader).IsLive(added) && !replica.Descriptor!.Configuration.IsMember(added));
        host.Cluster.Net.Delays = null;
        while (!replica.Descriptor!.Configuration.IsMember(added))
        {
            host.RunFor(10);
        }

        host.RunFor(100);
        Assert.True(replica.Core.IsReadyToVote(added, host.NodeOf(leader).Clock.Mono()));
    }
}
