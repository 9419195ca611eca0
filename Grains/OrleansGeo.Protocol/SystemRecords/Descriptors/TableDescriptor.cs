namespace OrleansGeo.Protocol;

/// <summary>
/// A table as the catalog stores it and the engine uses it. <b>The order of its properties is the stored format.</b> Clients get a
/// <see cref="TableInfo"/> instead, which explains the properties that both have. See docs/adr/0056.
/// </summary>
internal sealed record TableDescriptor(
    long Id, string Database, TableSpec Spec, ImmutableArray<int> ColumnIds, int SchemaVersion, string HomeRegion,
    SurvivalGoal EffectiveGoal)
{
    public ImmutableArray<TablePartition> Partitions { get; init; } = [new(Id, HomeRegion)];

    public ImmutableArray<IndexState> IndexStates { get; init; } = [];

    public int MinSchemaVersion { get; init; }

    public TableLocality? Becomes { get; init; }

    public ImmutableArray<EarlierDescriptor> Earlier { get; init; } = [];

    public ImmutableArray<ColumnValue> AddedDefaults { get; init; } = [];

    public ImmutableArray<ColumnHistory> ColumnHistories { get; init; } = [];

    public ImmutableArray<string> FormerNames { get; init; } = [];

    public int HighestDroppedColumnId { get; init; }

    /// <summary>The id of the expiry column in the stored record, which stays when the column is renamed; zero if none is stored.</summary>
    public int StoredExpiryColumnId { get; init; }

    /// <summary>The checks that hold for new writes, while operations test the existing rows.</summary>
    public ImmutableArray<PendingCheck> PendingChecks { get; init; } = [];

    /// <summary>The type that new values of a column must fit too, while an operation tests the existing rows; otherwise null.</summary>
    public PendingType? PendingType { get; init; }

    /// <summary>The foreign keys that refer to this table. The records of their own tables define them.</summary>
    public ImmutableArray<Referrer> Referrers { get; init; } = [];

    /// <summary>For a dropped table, the foreign keys of other tables that its drop removed.</summary>
    [StoredSince(3)]
    public ImmutableArray<RemovedForeignKey> RemovedForeignKeys { get; init; } = [];

    /// <summary>When the table was dropped, if the later drop of its database has rewritten its record; else null.</summary>
    [StoredSince(3)]
    public HlcTimestamp? DroppedAt { get; init; }

    /// <summary>Null unless an open transaction changes the table.</summary>
    [StoredSince(3)]
    public TableHold? Hold { get; init; }

    /// <summary>Null unless the table has replaced another one, because its rows were rewritten or truncated.</summary>
    [StoredSince(3)]
    public TableLineage? Lineage { get; init; }

    /// <summary>For a dropped table, the id of the table that has replaced it; zero if there is none.</summary>
    [StoredSince(3)]
    public long Successor { get; init; }

    /// <summary>The commit of a new table whose rows were stored before it, and so have older versions; else zero.</summary>
    [StoredSince(3)]
    public HlcTimestamp LoadedAt { get; init; }

    /// <summary>The ids of the hidden columns that were dropped. They leave no gaps in the numbers of columns that SQL shows.</summary>
    [StoredSince(3)]
    public ImmutableArray<int> DroppedHiddenIds { get; init; } = [];

    /// <summary>For a temporary object, the checksums of <see cref="TemporaryUses"/>. No record in the catalog has any.</summary>
    [StoredSince(4)]
    public ImmutableArray<long> UsedDefinitions { get; init; } = [];

    /// <summary>The tables whose place it has taken through restores, the newest first.</summary>
    [StoredSince(4)]
    public ImmutableArray<TableOrigin> Origins { get; init; } = [];

    /// <summary>No transaction may read its rows below this timestamp.</summary>
    public HlcTimestamp FilledAt => Lineage?.FilledAt ?? LoadedAt;

    /// <summary>The id that stays the same when the table is replaced.</summary>
    public long Identity => Lineage?.Identity ?? Id;

    /// <summary>The schema version that requests carry. A job may change the record of a closed table, which must not open it.</summary>
    public int VersionInRequests => Hold is { IsClosed: true } hold ? Math.Min(SchemaVersion, hold.Fence - 1) : SchemaVersion;

    /// <summary>True while an operation tests the existing rows for a new constraint.</summary>
    public bool IsBeingValidated =>
        !PendingChecks.IsEmpty || PendingType is not null || ColumnHistories.Any(static column => column.NullCheck is not null)
        || Spec.ForeignKeys.Any(static key => key.IsTentative);

    /// <summary>Returns the table without the constraints that are not yet known to hold.</summary>
    public TableDescriptor WithoutValidations() => this with
    {
        ColumnHistories = [.. ColumnHistories.Select(static history => history with { NullCheck = null })],
        PendingChecks = [],
        PendingType = null,
    };

    /// <summary>Where rows were at earlier timestamps, oldest first.</summary>
    public ImmutableArray<FormerLayout> FormerLayouts { get; init; } = [];

    /// <summary>
    /// The region to which rows move while the table has <see cref="Becomes"/>; null for that of the partition with the id of the table.
    /// </summary>
    public string? GatherRegion { get; init; }

    /// <summary>Returns the partition to which rows move while the table has <see cref="Becomes"/>.</summary>
    public TablePartition GatherPartition() => PartitionIn(GatherRegion ?? HomeOf(Id)!)!;

    /// <summary>True if another partition has the same region. Only one of them accepts new rows.</summary>
    public bool SharesRegion(TablePartition partition) =>
        partition.Region.Length > 0 && Partitions.Any(other => other.Id != partition.Id && other.Region == partition.Region);

    /// <summary>Returns the last region of a partition that has none any more; null for other partitions, or if it is not known.</summary>
    public string? FormerHomeOf(long partition) => HomeOf(partition) is not { Length: 0 } ? null
        : FormerLayouts.SelectMany(static layout => layout.Partitions).LastOrDefault(former => former.Id == partition)?.Region;

    /// <summary>Returns the position of the column of <see cref="TableSpec.Expiry"/>; -1 if there is none.</summary>
    public int ExpiryPosition() => Spec.Expiry?.Column is not { } name ? -1
        : StoredExpiryColumnId != 0 ? ColumnIds.IndexOf(StoredExpiryColumnId) : IndexOf(name);

    public TablePartition? PartitionIn(string region) => Partitions.InRegion(region);

    public TablePartition? OpenIn(string region) =>
        PartitionIn(region) is { TakesRows: true } partition && (Becomes is null || partition == GatherPartition()) ? partition : null;

    public string? HomeOf(long partition) => Partitions.HomeOf(partition);

    /// <summary>Returns the region of the partition that has a stored key; null if the key is of another table.</summary>
    public string? HomeOf(Key stored) => HomeOf(TableKeys.TableOf(stored.Span));

    public int NextColumnId() => Math.Max(ColumnIds.Max(), HighestDroppedColumnId) + 1;

    public ColumnHistory? HistoryOf(int position) => ColumnHistories.WithId(ColumnIds[position]);

    public int IndexOf(string column) => Spec.PositionOf(column, ColumnIds, ColumnHistories);

    public bool IsKey(string column) => Spec.PrimaryKey.Contains(column, StringComparer.Ordinal);
}

/// <summary>An earlier state of a table, and the time after which no node used it; zero while a node may still use it.</summary>
internal sealed record EarlierDescriptor(TableDescriptor Table, HlcTimestamp LeftAt);

/// <summary>The partitions of a table that was regional by row, before one of them lost its region or got another one.</summary>
/// <param name="Until">The last timestamp at which the partitions had these regions.</param>
/// <param name="RegionColumnId">The column that held the region.</param>
/// <param name="Partitions">The partitions that had a region.</param>
[Encoded]
internal sealed record FormerLayout(HlcTimestamp Until, int RegionColumnId, ImmutableArray<TablePartition> Partitions);

/// <summary>A check that is being added, and the id of the operation that tests the rows.</summary>
[Encoded]
internal sealed record PendingCheck(string Operation, CheckSpec Check);

/// <summary>The future declared type of a column, and the id of the operation that tests the rows.</summary>
[Encoded]
internal sealed record PendingType(string Operation, int ColumnId, string SqlType)
{
    /// <inheritdoc cref="ColumnSpec.DefinedType"/>
    [StoredSince(4)]
    internal TypeCopy? DefinedType { get; init; }

    /// <summary>Returns the column with this type.</summary>
    public ColumnSpec ApplyTo(ColumnSpec column) => column with { SqlType = SqlType, DefinedType = DefinedType };
}

/// <summary>A table with a foreign key to the table that has this entry, and the ids of the referenced columns.</summary>
[Encoded]
internal sealed record Referrer(long Table, ImmutableArray<int> ColumnIds)
{
    /// <inheritdoc cref="ForeignKeySpec.IsFollowing"/>
    [StoredSince(4)]
    internal bool IsFollowing { get; init; }
}
