namespace OrleansGeo.Placement;

/// <summary>
/// The requirements of the ranges of one partition of a table. They follow only from the records of the database and the table, so changing
/// these records moves the data.
/// </summary>
/// <param name="HomeRegion">The region in which reads and writes should be cheapest.</param>
/// <param name="Regions">Regions that may hold replicas, including the home region.</param>
/// <param name="Goal">The survival goal.</param>
/// <param name="Policy">Whether regions without a voter also hold a replica.</param>
/// <param name="SecondaryRegion">The region that takes the leases if the home region is lost. It has two voters. Null if none is
/// named.</param>
/// <param name="WitnessRegion">A region outside <paramref name="Regions"/> that only votes; null if none is named.</param>
internal sealed record RangeNeeds(
    string HomeRegion,
    ImmutableArray<string> Regions,
    SurvivalGoal Goal,
    PlacementPolicy Policy = PlacementPolicy.Default,
    string? SecondaryRegion = null,
    string? WitnessRegion = null)
{
    /// <summary>Test builds only: replicas are placed in regions outside their super region.</summary>
    public const string BugLeavesSuperRegion = "placement.leaves-super-region";

    /// <summary>Regions that take over first if the home is lost, in this order. Voters outside the home are placed there first.</summary>
    public ImmutableArray<string> Failover { get; init; } = [];

    /// <summary>True if every region should serve strong reads.</summary>
    public bool IsGlobal { get; init; }

    /// <summary>The requirements of ranges with the given home region and goal.</summary>
    public static RangeNeeds Of(DatabaseSpec database, string home, SurvivalGoal goal)
    {
        // If the home is the secondary region itself, there is no other secondary region. Its leases go to the nearest region.
        var group = database.SuperRegions.FirstOrDefault(group => group.Regions.Contains(home));
        var regions = group is null || PlantedBug.Is(BugLeavesSuperRegion) ? database.Regions : group.Regions;
        var isRegionGoal = goal == SurvivalGoal.Region;
        var hasSecondary = isRegionGoal && database.SecondaryRegion is { } secondary && secondary != home && regions.Contains(secondary);
        return new(
            home,
            regions,
            goal,
            database.Placement,
            hasSecondary ? database.SecondaryRegion : null,
            isRegionGoal ? database.WitnessRegion : null);
    }

    /// <summary>Structural equality.</summary>
    public bool Equals(RangeNeeds? other) => other is not null
        && (HomeRegion, Goal, Policy, SecondaryRegion, WitnessRegion, IsGlobal)
            == (other.HomeRegion, other.Goal, other.Policy, other.SecondaryRegion, other.WitnessRegion, other.IsGlobal)
        && Regions.AsSpan().SequenceEqual(other.Regions.AsSpan()) && Failover.AsSpan().SequenceEqual(other.Failover.AsSpan());

    public override int GetHashCode() => HashCode.Combine(HomeRegion, Regions.Length, Goal, Policy, SecondaryRegion, WitnessRegion);
}
