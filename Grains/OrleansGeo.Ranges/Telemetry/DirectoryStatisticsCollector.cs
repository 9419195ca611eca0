using System.Runtime.InteropServices;
using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Sums up the range directory. There are many ranges but few different placements, so each placement is judged once and counted.
/// </summary>
internal sealed class DirectoryStatisticsCollector(Node node, RangeAvailability availability)
{
    private readonly Dictionary<PlacementGroup, int> _counts = new(PlacementGroup.Comparer);

    public DirectoryStatistics Take()
    {
        _counts.Clear();
        foreach (var (_, range) in node.System.RangesByStart)
        {
            var group = new PlacementGroup(range, availability.GoalOf(range), availability.UnfitVoters(range));
            CollectionsMarshal.GetValueRefOrAddDefault(_counts, group, out _)++;
        }

        var (without, unreachable) = (0, 0);
        var goals = new SortedDictionary<SurvivalGoal, int>(Enum.GetValues<SurvivalGoal>().ToDictionary(static goal => goal, _ => 0));
        var domains = Domains();
        foreach (var (group, count) in _counts)
        {
            var configuration = group.Range.Configuration;
            var loss = availability.LossOf(configuration);
            without += loss == RangeLoss.NoQuorum ? count : 0;
            unreachable += loss == RangeLoss.Unreachable ? count : 0;
            goals[group.Goal] += availability.Shortfall(group.Range) is null ? 0 : count;
            if (loss == RangeLoss.None)
            {
                AddLosses(domains, group.Range, count);
            }
        }

        return new(
            node.System.RangesByStart.Count,
            without,
            unreachable,
            [.. goals],
            [.. domains.Select(static domain => (domain.Key.Region, domain.Key.Zone, domain.Value))]);
    }

    // Includes every region and zone, so that those whose loss does no harm are listed with zero.
    private SortedDictionary<(string Region, string Zone), int> Domains()
    {
        var domains = new SortedDictionary<(string Region, string Zone), int>();
        foreach (var (_, record) in node.System.Nodes)
        {
            domains[(record.Region, DirectoryStatistics.WholeRegion)] = 0;
            domains[(record.Region, record.Zone)] = 0;
        }

        return domains;
    }

    private void AddLosses(SortedDictionary<(string Region, string Zone), int> domains, RangeDescriptor range, int count)
    {
        var configuration = range.Configuration;
        foreach (var domain in domains.Keys.ToArray())
        {
            if (LosesQuorum(range.Id, configuration.Voters, domain)
                || (configuration.IsJoint && LosesQuorum(range.Id, configuration.OutgoingVoters, domain)))
            {
                domains[domain] += count;
            }
        }
    }

    private bool LosesQuorum(RangeId range, ImmutableArray<NodeId> voters, (string Region, string Zone) domain) =>
        voters.Count(voter => node.IsFit(range, voter) && !IsIn(voter, domain)) <= voters.Length / 2;

    private bool IsIn(NodeId voter, (string Region, string Zone) domain) =>
        node.System.Nodes.TryGetValue(voter, out var record)
        && string.Equals(record.Region, domain.Region, StringComparison.Ordinal)
        && (domain.Zone == DirectoryStatistics.WholeRegion || string.Equals(record.Zone, domain.Zone, StringComparison.Ordinal));

    // A survival goal and a set of voters, represented by the first range that has them.
    private readonly record struct PlacementGroup(RangeDescriptor Range, SurvivalGoal Goal, long UnfitVoters)
    {
        public static IEqualityComparer<PlacementGroup> Comparer { get; } = EqualityComparer<PlacementGroup>.Create(
            static (a, b) => a.Goal == b.Goal && a.UnfitVoters == b.UnfitVoters
                && a.Range.Configuration.Voters.AsSpan().SequenceEqual(b.Range.Configuration.Voters.AsSpan())
                && a.Range.Configuration.OutgoingVoters.AsSpan().SequenceEqual(b.Range.Configuration.OutgoingVoters.AsSpan()),
            static group =>
            {
                var hash = (int)group.Goal;
                foreach (var voter in group.Range.Configuration.Voters)
                {
                    hash = (hash * 31) + voter.Value;
                }

                return hash;
            });
    }
}
