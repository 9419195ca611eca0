using OrleansGeo.Descriptions;

namespace OrleansGeo.Placement;

/// <summary>A range and its voters.</summary>
/// <param name="Id">The id of the range.</param>
/// <param name="Table">The readable name of the range's table.</param>
/// <param name="Goal">The survival goal of the range.</param>
/// <param name="Voters">Its voters.</param>
/// <param name="Outgoing">The outgoing voters while the range changes its voters; otherwise empty.</param>
internal sealed record SurvivalRange(
    RangeId Id, string Table, SurvivalGoal Goal, IReadOnlyList<VoterPlace> Voters, IReadOnlyList<VoterPlace> Outgoing)
{
    /// <summary>The number of ranges that this record stands for, itself included.</summary>
    public int Count { get; init; } = 1;

    /// <summary>True if its witness truncated entries that too few other voters hold.</summary>
    public bool IsWitnessLogTruncated { get; init; }

    /// <summary>The facts of <see cref="Table"/>.</summary>
    public RangeOwner Owner { get; init; } = new(RangeOwnerKind.System);
}

/// <summary>
/// Finds which failures some ranges survive. A range keeps its data and continues to serve while a majority of its voters is left. Voters
/// that could not acknowledge a write now count as missing. Pure.
/// </summary>
internal static class SurvivalCheck
{
    /// <summary>Checks the loss of every node, zone and region that has voters of a range, one at a time.</summary>
    /// <param name="name">The name of the group of ranges, for the report.</param>
    /// <param name="ranges">The ranges.</param>
    /// <param name="regions">All regions of the cluster.</param>
    /// <param name="nameOf">Returns the name of a node.</param>
    public static SurvivalReport Evaluate(
        string name, IEnumerable<SurvivalRange> ranges, IEnumerable<string> regions, Func<NodeId, string> nameOf)
    {
        var blocked = new SortedDictionary<Loss, Blocked>();
        foreach (var range in ranges)
        {
            foreach (var loss in LossesOf(range))
            {
                if (Reason(range, loss) is { } reason)
                {
                    var known = blocked.GetValueOrDefault(loss, new(0, range, reason, false));
                    blocked[loss] = known with
                    {
                        Ranges = known.Ranges + range.Count,
                        BreaksGoal = known.BreaksGoal || IsMeantToSurvive(range, loss),
                    };
                }
            }
        }

        var isStopped = blocked.ContainsKey(Loss.Nothing);
        ImmutableArray<string> free = isStopped ? [] : [.. regions.Where(region => !blocked.ContainsKey(Loss.OfRegion(region)))];
        return new(
            name,
            !isStopped && !blocked.Keys.Any(static loss => loss.Kind == LossKind.Node),
            !isStopped && !blocked.Keys.Any(static loss => loss.Kind == LossKind.Zone),
            !isStopped && !blocked.Keys.Any(static loss => loss.Kind == LossKind.Region),
            free,
            !blocked.Values.Any(static blocked => blocked.BreaksGoal),
            [.. blocked.OrderByDescending(static pair => pair.Value.BreaksGoal).ThenBy(static pair => pair.Key)
                .Take(GeoLimits.ShortfallsMax)
                .Select(pair => Describe(pair.Key.Named(nameOf), pair.Value))]);
    }

    private static SurvivalShortfall Describe(SurvivalLoss loss, Blocked blocked) =>
        new(loss.Format(), blocked.Ranges, blocked.First.Table, blocked.First.Id.Value, blocked.BreaksGoal, blocked.Reason)
        {
            Lost = loss,
            Owner = blocked.First.Owner,
        };

    // A range that has already stopped is not checked further.
    private static SortedSet<Loss> LossesOf(SurvivalRange range)
    {
        if (Reason(range, Loss.Nothing) is not null)
        {
            return [Loss.Nothing];
        }

        var losses = new SortedSet<Loss>();
        foreach (var voter in range.Voters.Concat(range.Outgoing))
        {
            losses.Add(new(LossKind.Node, string.Empty, string.Empty, voter.Node));
            losses.Add(new(LossKind.Zone, voter.Region, voter.Zone, NodeId.None));
            losses.Add(Loss.OfRegion(voter.Region));
        }

        return losses;
    }

    private static string? Reason(SurvivalRange range, Loss loss) =>
        range.IsWitnessLogTruncated && loss.Kind == LossKind.Region ? RangePlanner.WitnessLogTruncated
        : Reason(range.Voters, loss) ?? (range.Outgoing.Count == 0 ? null : Reason(range.Outgoing, loss));

    private static string? Reason(IReadOnlyList<VoterPlace> voters, Loss loss)
    {
        var left = voters.Count(voter => voter.Live && !loss.Takes(voter));
        var needed = (voters.Count / 2) + 1;
        return left >= needed ? null
            : loss.Kind == LossKind.Nothing
                ? $"{left} of {voters.Count} voters are left, and {needed} are needed: the range serves nothing until more return. "
                    + "If they will not return, drop their region by force, or decommission them and recover the lost ranges"
            : $"{left} of {voters.Count} voters would be left, and {needed} are needed";
    }

    private static bool IsMeantToSurvive(SurvivalRange range, Loss loss) =>
        loss.Kind != LossKind.Region || range.Goal == SurvivalGoal.Region;

    private readonly record struct Blocked(int Ranges, SurvivalRange First, string Reason, bool BreaksGoal);

    private readonly record struct Loss(LossKind Kind, string Region, string Zone, NodeId Node) : IComparable<Loss>
    {
        public static Loss Nothing { get; } = new(LossKind.Nothing, string.Empty, string.Empty, NodeId.None);

        public static Loss OfRegion(string region) => new(LossKind.Region, region, string.Empty, NodeId.None);

        public bool Takes(VoterPlace voter) => Kind switch
        {
            LossKind.Node => voter.Node == Node,
            LossKind.Zone => voter.Region == Region && voter.Zone == Zone,
            LossKind.Region => voter.Region == Region,
            _ => false,
        };

        public SurvivalLoss Named(Func<NodeId, string> nameOf) => Kind switch
        {
            LossKind.Node => new(Kind, nameOf(Node)),
            LossKind.Zone => new(Kind, Zone, Region),
            LossKind.Region => new(Kind, Region),
            _ => SurvivalLoss.Nothing,
        };

        public int CompareTo(Loss other)
        {
            var order = Kind.CompareTo(other.Kind);
            order = order != 0 ? order : string.CompareOrdinal(Region, other.Region);
            order = order != 0 ? order : string.CompareOrdinal(Zone, other.Zone);
            return order != 0 ? order : Node.CompareTo(other.Node);
        }
    }
}
