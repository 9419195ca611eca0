using OrleansGeo.Consensus;

namespace OrleansGeo.Tests.Unit.Consensus;

/// <summary>
/// The schedule of one seed for a range in two regions with a witness: nodes 1 and 2, nodes 3 and 4, and node 5. Regions fail and return,
/// logs are truncated as early as allowed, and the witness changes. Then as many voters as allowed are lost permanently at one moment. The
/// others must continue with every committed entry.
/// </summary>
internal sealed class WitnessSchedule
{
    private static readonly int[][] s_regions = [[1, 2], [3, 4], [5]];
    private readonly Prng _prng;
    private readonly ReplicaCluster _cluster;
    private int _written;

    public WitnessSchedule(ulong seed)
    {
        _prng = new(seed ^ 0x717E55);
        _cluster = new(
            seed,
            5,
            new() { LatencyMin = 300, LatencyMax = _prng.Chance(0.4) ? 60_000 : 4_000, DiskMax = 3_000, Duplicate = 0.02 },
            Configuration.Of(Nodes(1, 2, 3, 4, 5), null, Nodes(5)));
        foreach (var node in _cluster.Nodes)
        {
            node.CampaignDelayMicros = (node.Id.Value - 1) * 20_000;
        }
    }

    public ReplicaCluster Cluster => _cluster;

    /// <summary>Whether a witness led at the end.</summary>
    public bool WitnessLed { get; private set; }

    public void Run()
    {
        var until = (6 + _prng.Below(20)) * 1_000_000L;
        while (_cluster.Now < until)
        {
            _cluster.RunFor(_prng.Below(300_000L));
            Act();
        }

        LoseAndCheck();
    }

    private void Act()
    {
        var leader = _cluster.Nodes.Find(node => node.IsUp && node.Replica!.IsLeader);
        switch (_prng.Below(16))
        {
            case 0 or 1:
                _cluster.Heal();
                Array.ForEach(s_regions[_prng.Below(3)], node => Cut(node));
                break;
            case 2 or 3 or 4:
                _cluster.Heal();
                _cluster.Nodes.Where(node => !node.IsUp).ToList().ForEach(node => node.Start());
                break;
            case 5 when _cluster.Nodes.TrueForAll(node => node.IsUp):
                _cluster[_prng.Below(5) + 1].Crash();
                break;
            case 6:
                leader?.Transfer(_prng.Below(5) + 1);
                break;
            case 7:
                leader?.Reconfigure(AnyConfiguration());
                break;
            case < 11:
                var node = _cluster[_prng.Below(5) + 1];
                node.Compact(node.IsUp ? node.Replica!.AppliedIndex : default);
                break;
            default:
                for (var i = _prng.Below(6); i > 0; i--)
                {
                    leader?.Propose("w" + _written++);
                }

                break;
        }
    }

    // Isolates a whole region.
    private void Cut(int node)
    {
        var region = s_regions.First(region => region.Contains(node));
        foreach (var other in Enumerable.Range(1, 5).Except(region))
        {
            _cluster.Cut(node, other);
        }
    }

    private Configuration AnyConfiguration() => _prng.Below(7) switch
    {
        0 => Configuration.Of(Nodes(1, 2, 3, 4, 5)),
        1 => Configuration.Of(Nodes(1, 2, 3, 4, 5), null, Nodes(4)),
        2 => Configuration.Of(Nodes(1, 3, 5), Nodes(2, 4), Nodes(5)),
        3 => Configuration.Of(Nodes(1, 2, 5), null, Nodes(5)),
        4 => Configuration.Of(Nodes(1, 2, 3), Nodes(4, 5), Nodes(5)),
        5 => Configuration.Of(Nodes(3, 4, 5), Nodes(1, 2)),
        _ => Configuration.Of(Nodes(1, 2, 3, 4, 5), null, Nodes(5)),
    };

    private void LoseAndCheck()
    {
        _cluster.Nodes.Where(node => !node.IsUp).ToList().ForEach(node => node.Start());

        // Any of these configurations may be in effect.
        Configuration[] members = [.. _cluster.Nodes.Select(node => node.Replica!.Configuration).OfType<Configuration>().Distinct()];
        var order = Enumerable.Range(1, 5).ToArray();
        _prng.Shuffle<int>(order);
        var lost = new List<int>();
        foreach (var node in order)
        {
            lost.Add(node);
            if (!Array.TrueForAll(members, one => Survives(one, lost)))
            {
                lost.Remove(node);
            }
        }

        _cluster.Delays = null;
        lost.ForEach(node => _cluster[node].Crash());
        _cluster.Heal();
        var chosen = _cluster.Checks.Chosen;
        _cluster.RunUntil(
            () =>
            {
                WitnessLed |= _cluster.Nodes.Exists(node => node.IsUp && node.Replica!.IsLeader && node.Replica.IsLogOnly);
                return _cluster.Server is { } server && server.Propose("last") == ProposeOutcome.Accepted;
            },
            30_000_000,
            $"the loss of {string.Join(", ", lost)} of {string.Join(" or ", members.Select(Transcribe.Line))} is survived");
        var last = _cluster.Server!.Replica!.LastIndex.Value;
        _cluster.RunUntil(() => _cluster.Checks.Chosen >= last, 20_000_000, "what is written is committed");
        if (last <= chosen)
        {
            throw new ClusterCheckException("committed entries are gone");
        }
    }

    private static bool Survives(Configuration members, List<int> lost) =>
        Has(members.Voters, lost) && (!members.IsJoint || Has(members.OutgoingVoters, lost));

    private static bool Has(IReadOnlyCollection<NodeId> voters, List<int> lost) =>
        voters.Count(voter => !lost.Contains(voter.Value)) > voters.Count / 2;

    private static NodeId[] Nodes(params int[] nodes) => [.. nodes.Select(node => new NodeId(node))];
}
