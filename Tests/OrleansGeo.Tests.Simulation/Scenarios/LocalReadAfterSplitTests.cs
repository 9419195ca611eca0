using OrleansGeo.Consensus;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Reads that must stay in their region, through a node that has not learned of a split yet.</summary>
public sealed class LocalReadAfterSplitTests
{
    private static readonly TableRef s_table = ScenarioHost.Regional;

    [Fact]
    public void Concurrent_local_reads_all_follow_the_split()
    {
        var host = new ScenarioHost(1);
        var range = host.RangeOf(s_table);
        var gateway = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => !range.Configuration.IsMember(node));
        Ok(host.Write(gateway.Value, s_table, "z", "v"));
        host.RunFor(5_000);
        host.Cluster.Net.Delays = message => message is Message { Kind: MessageKind.Append } append && append.To == gateway ? 5_000_000 : 0;
        var leader = host.LeaseholderOf(s_table).Value;
        Ok(host.Ask(leader, store => store.SplitRangeAsync(range.Id.Value, ScenarioHost.Key("m"), RequestOptions.Default, default)));
        host.RunFor(500);
        Assert.Equal(range.Generation, host.NodeOf(gateway).System.RangesByStart[range.Span.Start].Generation);

        var bound = new ReadBound.Exact(3_000, LocalOnly: true);
        var errors = host.Ask(gateway.Value, async store =>
        {
            var (first, second) = (ReadAsync(store), ReadAsync(store));
            return ((await first).Error?.Code, (await second).Error?.Code);
        });
        Assert.Equal((null, null), errors);

        Task<GeoResult<VersionedRow>> ReadAsync(IGeoStore store) =>
            store.ReadRowAsync(s_table, ScenarioHost.Key("z"), bound, RequestOptions.Default, default);
    }
}
