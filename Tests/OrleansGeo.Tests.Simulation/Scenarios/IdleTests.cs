using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Idle ranges send no messages. The traffic between nodes does not grow with the number of ranges.</summary>
public sealed class IdleTests(ITestOutputHelper output)
{
    private const int Tables = 200;
    private const long IdleMs = 60_000;

    [Fact]
    public void Idle_ranges_send_no_consensus_messages()
    {
        var host = new ScenarioHost(31, syncMicros: 200);
        var few = Listen(host);
        for (var i = 0; i < Tables; i++)
        {
            host.CreateTable(new("geo", $"t{i}"), i % 2 == 0 ? SurvivalGoal.Zone : SurvivalGoal.Region);
        }

        Assert.True(host.NodeOf(new(1)).ReplicasHere().Count > Tables / 2);
        host.RunFor(5_000);
        var many = Listen(host);
        output.WriteLine($"with 3 ranges: {few}");
        output.WriteLine($"with {Tables + 3} ranges: {many}");
        Assert.Empty(many.ConsensusRanges);

        // 72 ordered pairs of nodes, each with one heartbeat and its answer every 300 ms.
        Assert.InRange(many.Heartbeats, 0, 72 * 2 * ((IdleMs / 300) + 1));
        Assert.InRange(many.Heartbeats, few.Heartbeats * 0.98, few.Heartbeats * 1.02);

        // A node that leads any range sends one update to each of its 8 peers every 100 ms.
        Assert.InRange(many.ClosedUpdates, 0, many.Publishers.Count * 8 * ((IdleMs / 100) + 1));
        Assert.InRange(many.Envelopes - many.ClosedUpdates, 0, (few.Envelopes - few.ClosedUpdates) * 1.02);
    }

    [Fact]
    public void Nodes_that_lead_no_range_publish_no_closed_timestamps()
    {
        var host = new ScenarioHost(31, syncMicros: 200);
        host.RunFor(5_000);
        var leaders = host.Nodes.Where(node => host.NodeOf(node).Replicas.Values.Any(static replica => replica.Leads));
        Assert.Equal(leaders, Listen(host).Publishers);
    }

    private static Traffic Listen(ScenarioHost host)
    {
        var traffic = new Traffic();
        host.Cluster.Net.Observer = traffic.Count;
        var bytes = host.Cluster.Net.SentBytes;
        host.RunFor(IdleMs);
        host.Cluster.Net.Observer = null;
        traffic.Bytes = host.Cluster.Net.SentBytes - bytes;
        return traffic;
    }

    private sealed class Traffic
    {
        public SortedSet<RangeId> ConsensusRanges { get; } = [];

        public SortedSet<NodeId> Publishers { get; } = [];

        public long Heartbeats { get; private set; }

        public long Envelopes { get; private set; }

        public long ClosedUpdates { get; private set; }

        public long Bytes { get; set; }

        // The system range removes its own expired request records once a minute. All other ranges are idle.
        public void Count(Envelope envelope)
        {
            Envelopes++;
            Heartbeats += envelope.Liveness.Count;
            if (envelope.Messages.Any(static message => message is ClosedUpdate))
            {
                Publishers.Add(envelope.From);
                ClosedUpdates++;
            }

            foreach (var message in envelope.Consensus)
            {
                if (message.Range != SystemKeys.RangeId)
                {
                    ConsensusRanges.Add(message.Range);
                }
            }
        }

        public override string ToString() =>
            $"{Envelopes} envelopes, {Heartbeats} heartbeats, {Bytes} bytes, consensus of {ConsensusRanges.Count} ranges, in {IdleMs} ms";
    }
}
