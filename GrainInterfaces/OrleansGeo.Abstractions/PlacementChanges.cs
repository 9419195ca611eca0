namespace OrleansGeo;

/// <summary>
/// A change of the placement or survival goal of a database. Closed. It applies immediately to new data. Existing data is moved in the
/// background while it is in use.
/// </summary>
[Encoded]
public abstract record DatabaseChange
{
    private DatabaseChange()
    {
    }

    /// <summary>Sets the given values and leaves the others unchanged.</summary>
    /// <param name="PrimaryRegion">
    /// The new primary region, which must be a region of the database. Tables whose home is the primary region move there.
    /// </param>
    /// <param name="Survive">The survival goal of tables without their own goal.</param>
    /// <param name="Placement">Whether regions without a voter keep replicas.</param>
    /// <param name="SecondaryRegion">The region that takes over leases first when the primary region fails, or that there is none.</param>
    /// <param name="WitnessRegion">The region that only votes and stores no data, or that there is none.</param>
    [Encoded(1)]
    public sealed record Set(
        string? PrimaryRegion = null,
        SurvivalGoal? Survive = null,
        PlacementPolicy? Placement = null,
        RegionRole? SecondaryRegion = null,
        RegionRole? WitnessRegion = null) : DatabaseChange;

    /// <summary>Adds a region, which must have nodes. Does nothing if the database has the region already.</summary>
    [Encoded(2)]
    public sealed record AddRegion(string Region) : DatabaseChange;

    /// <summary>Drops a region, which must not be the home of any data.</summary>
    /// <param name="Region">The region.</param>
    /// <param name="Force">True if the region failed permanently. Data whose home it was moves to the primary region.</param>
    [Encoded(3)]
    public sealed record DropRegion(string Region, bool Force = false) : DatabaseChange;

    /// <summary>Creates a super region, or changes its regions.</summary>
    [Encoded(4)]
    public sealed record SetSuperRegion([EncodedAs("OneSuperRegion")] SuperRegion Group) : DatabaseChange;

    /// <summary>Drops a super region, but not its regions.</summary>
    [Encoded(5)]
    public sealed record DropSuperRegion(string Name) : DatabaseChange;

    /// <summary>
    /// Replaces ranges that lost a majority of their voters permanently by new ones, built from surviving replicas. The lost voters were on
    /// nodes that do not answer and are decommissioned, or in a region that was dropped by force. With this change the operator accepts the
    /// loss of data that only the lost replicas had.
    /// </summary>
    /// <param name="Empty">True to replace ranges without any surviving replica by empty ones; false to leave them as they are.</param>
    [Encoded(6)]
    public sealed record StartAnew(bool Empty = false) : DatabaseChange;
}

/// <summary>The region with a role; null if there is none.</summary>
[Encoded]
public sealed record RegionRole(string? Region);

/// <summary>
/// A change of the placement or survival goal of a table. Null members stay unchanged. Its data is moved in the background while it is in
/// use.
/// </summary>
/// <param name="Locality">The new locality of the table.</param>
/// <param name="Survive">The table's own survival goal, or that it has none.</param>
/// <param name="Failover">
/// The regions that take over the lease when the home region fails, best first; empty for no order of its own.
/// </param>
[Encoded]
public sealed record TableMove(TableLocality? Locality = null, OwnGoal? Survive = null, ImmutableArray<string>? Failover = null);

/// <summary>A table's own survival goal; null if that of the database applies.</summary>
[Encoded]
public sealed record OwnGoal(SurvivalGoal? Goal);
