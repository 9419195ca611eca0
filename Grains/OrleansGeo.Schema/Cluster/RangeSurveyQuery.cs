using OrleansGeo.Reports;

namespace OrleansGeo.Schema.Cluster;

/// <summary>
/// Counts the ranges by their problems. Heartbeats show which ranges have enough voters, but not that a range answers. So some ranges are
/// also asked for a strong read: the system range, then those without a known live leader, then the others in turn.
/// </summary>
internal sealed class RangeSurveyQuery(GatewayServices core)
{
    private const int AskedMax = 256;

    // Other work of the node runs after this many ranges.
    private const int RangesPerStep = 128;

    private int _turn;

    public async Task<RangeSurvey> SurveyAsync(RequestState scope)
    {
        var placement = new PlacementCheck(core.View, PlacementNodes.Of(core.View, core.Host.StatusOf));
        var ranges = new List<(RangeDescriptor Range, RangeTrouble? Trouble)>();
        foreach (var range in core.Router.All(core.View).ToArray())
        {
            ranges.Add((range, TroubleOf(range, placement)));
            if (ranges.Count % RangesPerStep == 0)
            {
                await Task.Yield();
            }
        }

        var asked = ChooseAsked(ranges);
        var ends = await Task.WhenAll(
            asked.Select(at => core.AskAsync(scope.Fork(), ranges[at].Range.Span.Start, new RangeOperation.Get([], null))));
        foreach (var (at, _) in asked.Zip(ends).Where(static call => call.Second.Error is not null))
        {
            ranges[at] = (ranges[at].Range, LossOf(ranges[at].Range) ?? RangeTrouble.NoAnswer);
        }

        var groups = ranges.Where(static one => one.Trouble is not null).GroupBy(static one => one.Trouble!.Value, static one => one.Range);
        return new(
            HlcTimestamp.FromMillis(core.Host.Time.GetUtcNow().ToUnixTimeMilliseconds()), ranges.Count, asked.Length,
            ends.Count(static end => end.Error is null),
            [.. groups.OrderBy(static group => group.Key).Select(Describe)]);
    }

    // Returns positions in the list.
    private int[] ChooseAsked(List<(RangeDescriptor Range, RangeTrouble? Trouble)> ranges)
    {
        var first = _turn = (_turn + AskedMax) % Math.Max(1, ranges.Count);
        return
        [
            .. Enumerable.Range(0, ranges.Count).Select(at => (first + at) % ranges.Count)
                .Where(at => ranges[at].Trouble is not (RangeTrouble.NoQuorum or RangeTrouble.Unreachable))
                .OrderBy(at => ranges[at].Range.Id == SystemKeys.RangeId ? 0 : HasLiveLeader(ranges[at].Range) ? 2 : 1).Take(AskedMax),
        ];
    }

    private bool HasLiveLeader(RangeDescriptor range) =>
        core.LeaseholderHint(range.Id) is { IsSome: true } leader && core.Host.IsLive(leader);

    private RangeTrouble? TroubleOf(RangeDescriptor range, PlacementCheck placement) => LossOf(range) ?? (
        LacksFitMajority(range, range.Configuration.Voters) || LacksFitMajority(range, range.Configuration.OutgoingVoters)
            ? RangeTrouble.NoWrites
        : UnfitMembers(range).Any() ? RangeTrouble.UnderReplicated
        : core.Availability.Shortfall(range) is not null ? RangeTrouble.GoalUnmet
        : placement.Difference(range) is not null ? RangeTrouble.Misplaced
        : null);

    // A node that is cut off alone does not hear its own region either. So only the majority can know that a quorum is lost.
    private RangeTrouble? LossOf(RangeDescriptor range) => core.Availability.LossOf(range.Configuration) == RangeLoss.None ? null
        : core.Availability.HearsMajorityOfCluster() ? RangeTrouble.NoQuorum : RangeTrouble.Unreachable;

    private bool LacksFitMajority(RangeDescriptor range, ImmutableArray<NodeId> voters) =>
        !voters.IsEmpty && voters.Count(voter => core.Host.IsFit(range.Id, voter)) <= voters.Length / 2;

    private IEnumerable<NodeId> UnfitMembers(RangeDescriptor range) =>
        core.View.StayingMembers(range).Where(member => !core.Host.IsFit(range.Id, member));

    private TroubledRanges Describe(IGrouping<RangeTrouble, RangeDescriptor> ranges) => new(
        ranges.Key, ranges.Count(), ranges.Any(static range => range.Id == SystemKeys.RangeId),
        [
            .. ranges.GroupBy(static range => range.PartitionId).GroupBy(same => core.View.OwnerNameOf(same.First()))
                .OrderByDescending(static table => table.Sum(Enumerable.Count)).ThenBy(static table => table.Key, StringComparer.Ordinal)
                .Select(static table => table.Key),
        ],
        [.. ranges.SelectMany(UnfitMembers).Distinct().Where(core.Host.IsLive).Order().Select(core.View.NameOf)]);
}
