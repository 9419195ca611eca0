namespace OrleansGeo;

/// <summary>The failure that a database or table must survive without data loss or outage.</summary>
public enum SurvivalGoal : byte
{
    /// <summary>The failure of any one zone.</summary>
    Zone = 1,

    /// <summary>The failure of any one region.</summary>
    Region = 2,
}

/// <summary>Whether regions without a voter have replicas for local stale reads.</summary>
public enum PlacementPolicy : byte
{
    /// <summary>They have replicas.</summary>
    Default = 1,

    /// <summary>They have none: all replicas are in the home region. Requires <see cref="SurvivalGoal.Zone"/>.</summary>
    Restricted = 2,
}

/// <summary>The definition of a column.</summary>
/// <param name="Name">1 to 63 bytes of UTF-8, without U+0000. Case counts.</param>
/// <param name="Type">The type of the values.</param>
/// <param name="Nullable">Whether the column can be null. Columns of the primary key cannot.</param>
/// <param name="Default">
/// The value for rows written without one, and for existing rows when the column is added; null if there is none.
/// </param>
/// <param name="DefaultFunction">
/// An expression of SQL without columns that generates a value for each row, such as <c>now()</c> or <c>gen_random_uuid()</c>; or null. A
/// request that is repeated with its idempotency key generates the same key.
/// </param>
[Encoded]
public sealed record ColumnSpec(string Name, DatumType Type, bool Nullable = true, Datum? Default = null, string? DefaultFunction = null)
{
    /// <summary>
    /// The declared type of SQL, such as <c>numeric(8,2)</c>, whose limits and rounding hold for every write. Null for the widest type.
    /// </summary>
    [Since(2)]
    public string? SqlType { get; init => (field, DefinedType) = (value, null); }

    /// <summary>Its comment of SQL, or null.</summary>
    [StoredSince(3)]
    internal string? Comment { get; init; }

    /// <summary>The counter that numbers the rows that are written without a value; null if the column has none.</summary>
    [Since(2)]
    public ColumnSequence? Sequence { get; init; }

    /// <summary>Whether <c>SELECT *</c> leaves the column out. Other interfaces show it like any column.</summary>
    [Since(2)]
    public bool Hidden { get; init; }

    /// <summary>Grows whenever the column gets a new or restarted sequence, which must not continue an earlier counter.</summary>
    internal int SequenceGeneration { get; init; }

    /// <summary>The first value of this generation, if it comes from a restart; null for the start of the sequence.</summary>
    internal long? SequenceRestart { get; init; }

    /// <summary>Null unless its table is a sequence of CREATE SEQUENCE.</summary>
    [StoredSince(3)]
    internal SequenceLimits? SequenceLimits { get; init; }

    /// <summary>
    /// The id of the sequence of CREATE SEQUENCE that <see cref="DefaultFunction"/> calls. Null for other defaults, and until the catalog
    /// has resolved the name in a new one.
    /// </summary>
    [StoredSince(3)]
    internal long? UsedSequence { get; init; }

    /// <summary>The id of the first sequence that is dropped with the column, or null.</summary>
    [StoredSince(3)]
    internal long? OwnedSequence { get; init; }

    /// <summary>The name of <see cref="Sequence"/> in SQL; null for <c>table_column_seq</c>.</summary>
    [StoredSince(3)]
    internal string? SequenceName { get; init; }

    /// <summary>The expression of SQL from which every write computes the value; null unless the column is generated.</summary>
    [StoredSince(3)]
    internal string? GeneratedAs { get; init; }

    /// <summary>The type of SQL that ALTER SEQUENCE has given to its sequence; null while that has the type of the column.</summary>
    [StoredSince(3)]
    internal string? SequenceType { get; init; }

    /// <summary>
    /// The tree of <see cref="GeneratedAs"/> or <see cref="DefaultFunction"/>, or that from which <see cref="Default"/> was computed. It
    /// lacks the cast to the type of the column.
    /// </summary>
    [StoredSince(4)]
    internal ExpressionTree? Tree { get; init; }

    /// <summary>
    /// Its enum or domain. <see cref="SqlType"/> then only shows that type, and a new one removes this copy. Null for a built-in type, and
    /// for a type that was last changed before cluster version 4.
    /// </summary>
    [StoredSince(4)]
    internal TypeCopy? DefinedType { get; init; }

    /// <summary>
    /// The limits of an identity; null if they follow from its type and start. The least and the greatest long stand for those of the type.
    /// </summary>
    [StoredSince(4)]
    internal SequenceLimits? IdentityLimits { get; init; }

    /// <summary>The comment on the sequence of an identity, or null.</summary>
    [StoredSince(4)]
    internal string? SequenceComment { get; init; }

    /// <summary>The sequences that it owns besides <see cref="OwnedSequence"/>, or null.</summary>
    [StoredSince(4)]
    internal SequenceIds? OtherSequences { get; init; }

    /// <summary>The ids of all sequences that are dropped with the column.</summary>
    internal ImmutableArray<long> OwnedSequences => OwnedSequence is { } first ? [first, .. OtherSequences?.Items ?? []] : [];

    /// <summary>The id of the sequence that it both owns and has as its default, such as a detached serial; or null.</summary>
    internal long? OwnDefaultSequence => UsedSequence is { } used && OwnedSequences.Contains(used) ? used : null;

    /// <summary>The form in which values for the column are read from a text.</summary>
    internal ValueForm Form => ValueForms.Of(SqlType);

    /// <summary>Whether a valid <see cref="SqlType"/> has a collation.</summary>
    internal bool HasCollation => SqlType?.Contains(" COLLATE ", StringComparison.Ordinal) == true;

    /// <summary>Whether the default is a random UUID, which follows from the request id and which no other row has.</summary>
    internal bool HasRandomUuid => Type == DatumType.Uuid && DefaultFunction == RandomUuid;

    internal const string RandomUuid = "gen_random_uuid()";

    /// <summary>Returns the column with other <see cref="OwnedSequences"/>.</summary>
    internal ColumnSpec Owning(ImmutableArray<long> sequences) => this with
    {
        OwnedSequence = sequences.IsEmpty ? null : sequences[0],
        OtherSequences = sequences.Length > 1 ? new(sequences[1..]) : null,
    };
}

/// <summary>The definition of a table.</summary>
[Encoded]
public sealed record TableSpec(
    string Name,
    ImmutableArray<ColumnSpec> Columns,
    ImmutableArray<string> PrimaryKey,
    TableLocality Locality,
    SurvivalGoal? Survive = null)
{
    /// <summary>
    /// The regions that take over the lease when the home region fails, best first. If empty, the secondary region takes over, then the
    /// nearest region.
    /// </summary>
    public ImmutableArray<string> Failover { get; init; } = [];

    /// <summary>Secondary indexes, in the order in which they were declared.</summary>
    public ImmutableArray<IndexSpec> Indexes { get; init; } = [];

    /// <summary>
    /// When rows expire; null for never. A store in another process returns it only when it creates the table, because older clients could
    /// not read it. <see cref="IGeoStore.GetExpiryAsync"/> returns it on every store.
    /// </summary>
    [NotEncoded]
    public TableExpiry? Expiry { get; init; }

    /// <summary>
    /// How long old versions of its rows are kept: whole seconds from <see cref="GeoLimits.KeepVersionsMin"/> to
    /// <see cref="GeoLimits.KeepVersionsMax"/>. Null for the setting of the nodes, which is 25 hours by default.
    /// </summary>
    [Since(2)]
    public TimeSpan? KeepVersions { get; init; }

    /// <summary>The conditions that every row must meet, whatever writes it.</summary>
    [Since(2)]
    public ImmutableArray<CheckSpec> Checks { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <summary>
    /// The name of the primary key as a constraint of SQL; null for the name of the table and <c>_pkey</c>. It is empty after SQL has
    /// dropped the constraint; the key still identifies the rows.
    /// </summary>
    [Since(2)]
    public string? PrimaryKeyName { get; init; }

    /// <summary>The references to other tables, including those whose rows are still being tested.</summary>
    [Since(2)]
    public ImmutableArray<ForeignKeySpec> ForeignKeys { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <summary>Returns the name by which errors refer to the primary key.</summary>
    internal string KeyName() => string.IsNullOrEmpty(PrimaryKeyName) ? $"{QualifiedNames.LocalOf(Name)}_pkey" : PrimaryKeyName;

    /// <summary>Its comment of SQL, or null.</summary>
    [StoredSince(3)]
    internal string? Comment { get; init; }

    /// <summary>The comment of the primary key as an index, or null.</summary>
    [StoredSince(3)]
    internal string? KeyIndexComment { get; init; }

    /// <summary>The comment of the primary key as a constraint, or null.</summary>
    [StoredSince(3)]
    internal string? KeyComment { get; init; }

    /// <summary>True for a temporary table with ON COMMIT DELETE ROWS.</summary>
    [StoredSince(3)]
    internal bool IsEmptiedAtCommit { get; init; }

    /// <summary>True for a temporary table with ON COMMIT DROP.</summary>
    [StoredSince(3)]
    internal bool IsDroppedAtCommit { get; init; }

    /// <summary>The object that its record defines.</summary>
    [StoredSince(3)]
    internal RecordKind Kind { get; init; } = RecordKind.Table;

    /// <summary>The other records that it needs.</summary>
    [StoredSince(3)]
    internal ImmutableArray<ObjectUse> Uses { get; init; } = [];

    /// <summary>The definition in a record of <see cref="RecordKind.View"/>.</summary>
    [StoredSince(3)]
    internal ViewSpec? View { get; init; }

    /// <summary>The overloads in a record of <see cref="RecordKind.Routines"/>.</summary>
    [StoredSince(3)]
    internal ImmutableArray<RoutineSpec> Routines { get; init; } = [];

    /// <summary>Its triggers, in the order in which they fire.</summary>
    [StoredSince(3)]
    internal ImmutableArray<TriggerSpec> Triggers { get; init; } = [];

    /// <summary>In the record of a domain, the comments of its checks, by their names.</summary>
    [StoredSince(4)]
    internal ImmutableSortedDictionary<string, string> DomainComments { get; init; } = DatabaseSpec.NoTexts;
}

/// <summary>A partition of a table, with its own keys and ranges.</summary>
/// <param name="Id">The id, which no other table or partition ever reuses.</param>
/// <param name="Region">
/// The home region of its ranges. If the database has dropped that region, the primary region replaces it. Empty if the table is no longer
/// regional by row and has no rows in this partition.
/// </param>
[Encoded]
public sealed record TablePartition(long Id, string Region)
{
    /// <summary>
    /// Whether rows can be added to this partition. This is false until all nodes use the partition, and again once its region is being
    /// dropped. Existing rows can be read and written in either case.
    /// </summary>
    [NotEncoded]
    public bool TakesRows { get; init; } = true;
}

/// <summary>An earlier state of a table.</summary>
/// <param name="Table">The definition at that time.</param>
/// <param name="LeftAt">The time after which no node used this state any more; zero while a node may still use it.</param>
public sealed record EarlierTable(TableInfo Table, HlcTimestamp LeftAt);

/// <summary>A table.</summary>
/// <param name="Id">The id of the table, which is never reused.</param>
/// <param name="Database">The name of the database.</param>
/// <param name="Spec">The definition of the table, including later changes.</param>
/// <param name="ColumnIds">One id for each column of <see cref="TableSpec.Columns"/>, never reused within the table.</param>
/// <param name="SchemaVersion">A number that every change increases.</param>
/// <param name="HomeRegion">
/// The home region according to the locality; for a table that is regional by row, the database's primary region.
/// </param>
/// <param name="EffectiveGoal">
/// The survival goal that applies: that of the table, or else of the database. A global table gets the region goal where it can.
/// </param>
public sealed record TableInfo(
    long Id,
    string Database,
    TableSpec Spec,
    ImmutableArray<int> ColumnIds,
    int SchemaVersion,
    string HomeRegion,
    SurvivalGoal EffectiveGoal)
{
    /// <summary>
    /// The partitions of the table, each with a home region. A table that is regional by row has one for each region of the database. Other
    /// tables have one.
    /// </summary>
    public ImmutableArray<TablePartition> Partitions { get; init; } = [new(Id, HomeRegion)];

    /// <summary>The states of the indexes of <see cref="TableSpec.Indexes"/>, in the same order.</summary>
    public ImmutableArray<IndexState> IndexStates { get; init; } = [];

    /// <summary>
    /// The lowest schema version with which the table's ranges accept requests, or will accept them before the next change of this kind.
    /// Zero if they accept all.
    /// </summary>
    public int MinSchemaVersion { get; init; }

    /// <summary>
    /// The future locality of the table. It applies as soon as all rows are in one partition; until then the table is regional by row. Null
    /// if the locality is not changing.
    /// </summary>
    public TableLocality? Becomes { get; init; }

    /// <summary>
    /// Earlier states of the table, in which the outcomes of requests with an idempotency key were stored in other places. A state is kept
    /// as long as any of its outcomes. Nodes use this list; it is not sent to clients.
    /// </summary>
    public ImmutableArray<EarlierTable> Earlier { get; init; } = [];

    /// <summary>
    /// The value of a column in rows that do not store it, by ascending ids: the default with which a nullable column was added, or the
    /// value that such rows had when the column was changed. Nodes use this list; it is not sent to clients.
    /// </summary>
    public ImmutableArray<ColumnValue> AddedDefaults { get; init; } = [];

    /// <summary>The histories of changed columns. See <see cref="IGeoStore.GetTableHistoryAsync"/>.</summary>
    public ImmutableArray<ColumnHistory> ColumnHistories { get; init; } = [];

    /// <summary>Earlier names of the table that reads and writes may still use. See <see cref="IGeoStore.GetTableHistoryAsync"/>.</summary>
    public ImmutableArray<string> FormerNames { get; init; } = [];

    /// <summary>The highest id of a dropped column; zero if none was dropped. Nodes use it; it is not sent to clients.</summary>
    public int HighestDroppedColumnId { get; init; }

    /// <summary>Returns the id for the next new column. Stored rows may have values under all lower ids.</summary>
    public int NextColumnId() => Math.Max(ColumnIds.Max(), HighestDroppedColumnId) + 1;

    /// <summary>Returns the history of the column at a position; null if it has none.</summary>
    public ColumnHistory? HistoryOf(int position) => ColumnHistories.WithId(ColumnIds[position]);

    /// <summary>The id that stays the same when a rewrite replaces the table. It is not sent to other processes.</summary>
    internal long Identity { get => field == 0 ? Id : field; init; }

    /// <summary>The checks that operations are still testing on the existing rows. They are not sent to other processes.</summary>
    internal ImmutableArray<CheckSpec> PendingChecks { get; init; } = [];

    /// <summary>Returns the partition with this home region; null if there is none. Of two, it is the one that accepts rows.</summary>
    public TablePartition? PartitionIn(string region) => Partitions.InRegion(region);

    /// <summary>
    /// Returns the partition for new rows from a region that do not name another region. Returns null if the region has no partition that
    /// accepts new rows.
    /// </summary>
    public TablePartition? OpenIn(string region) =>
        PartitionIn(region) is { TakesRows: true } partition && (Becomes is null || region == HomeOf(Id)) ? partition : null;

    /// <summary>Returns the home region of a partition; null if the table does not have the partition.</summary>
    public string? HomeOf(long partition) => Partitions.HomeOf(partition);

    /// <summary>Returns the position of a column by its name or a former name, or -1.</summary>
    public int IndexOf(string column) => Spec.PositionOf(column, ColumnIds, ColumnHistories);

    /// <summary>Returns whether a column belongs to the primary key.</summary>
    public bool IsKey(string column) => Spec.PrimaryKey.Contains(column, StringComparer.Ordinal);
}

/// <summary>A change of a table: columns to add after the existing ones. Each must be nullable or have a default value.</summary>
[Encoded]
public sealed record TableChange(ImmutableArray<ColumnSpec> AddColumns);
