namespace OrleansGeo.Sql;

/// <summary>Whether a session is between BEGIN and the end of its transaction.</summary>
internal enum SqlSessionStatus
{
    Idle,
    InBlock,

    /// <summary>A statement of the block has failed. Only ROLLBACK and COMMIT are accepted.</summary>
    Failed,
}

/// <summary>
/// The state of a connection between two batches. The caller keeps it, and sends it with the next batch. So nodes keep only open
/// transactions.
/// </summary>
/// <param name="User">The name that <c>current_user</c> returns. It gives no rights.</param>
/// <param name="StartSettings">The settings with which the connection has begun. RESET returns to them.</param>
[Encoded]
internal sealed record SqlSession(string User, ImmutableSortedDictionary<string, string> StartSettings)
{
    public static ImmutableSortedDictionary<string, string> NoSettings { get; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The settings that SET has changed.</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; init; } = NoSettings;

    /// <summary>The transaction that has begun and not ended; null if there is none.</summary>
    public SqlBlock? Block { get; init; }

    /// <summary>The round trips between regions of the last batch that read or wrote rows.</summary>
    public int RoundTrips { get; init; }

    /// <summary>The position in the log of the catalog that has the last change of the schema by this session.</summary>
    public long CatalogIndex { get; init; }

    /// <summary>The values that it has got from sequences; null for none. No rollback changes them.</summary>
    [NotEncoded]
    public SqlSequenceValues? Sequences { get; init; }

    /// <summary>Its link to the node of its connection. Null on another node, which only describes statements for it.</summary>
    [NotEncoded]
    public SqlSessionLink? Link { get; init; }

    /// <summary>The lowest timestamp at which its next optimistic block may read.</summary>
    [NotEncoded]
    public HlcTimestamp SeenAt { get; init; }

    /// <summary>The timestamp of the newest optimistic commit that it has made or seen.</summary>
    [NotEncoded]
    public HlcTimestamp CommittedAt { get; init; }

    /// <summary>True from the failure of an optimistic block until a block commits. Blocks take locks meanwhile.</summary>
    [NotEncoded]
    public bool NeedsLocks { get; init; }

    /// <summary>The result of the last merge of its settings; null if there was none.</summary>
    [NotEncoded]
    public MergedSettings? Merged { get; init; }

    /// <summary>False if its block certainly sees the same tables as other sessions.</summary>
    public bool MayHaveDraft => Block is { Transaction: not null, HasDraft: true };

    public SqlSessionStatus Status => Block switch
    {
        { IsExplicit: true, HasFailed: true } => SqlSessionStatus.Failed,
        { IsExplicit: true } => SqlSessionStatus.InBlock,
        _ => SqlSessionStatus.Idle,
    };
}

/// <summary>The settings of the start, of SET and of SET LOCAL, and the result of all three.</summary>
internal sealed record MergedSettings(object Start, object Set, object Local, ImmutableSortedDictionary<string, string> All);

/// <summary>The statements from BEGIN to COMMIT, or those of a batch without BEGIN.</summary>
/// <param name="BeganUnixMs">The whole milliseconds of now().</param>
/// <param name="SettingsBefore">The settings to which a rollback returns.</param>
[Encoded]
internal sealed record SqlBlock(long BeganUnixMs, ImmutableSortedDictionary<string, string> SettingsBefore)
{
    /// <summary>True after BEGIN.</summary>
    public bool IsExplicit { get; init; }

    public bool HasFailed { get; init; }

    /// <summary>True once a statement has read or written rows.</summary>
    public bool HasQueried { get; init; }

    /// <summary>True if a change of the schema has committed, which a rollback cannot undo.</summary>
    public bool HasDefined { get; init; }

    /// <summary>The settings of SET LOCAL and SET TRANSACTION, which end with the block.</summary>
    public ImmutableSortedDictionary<string, string> LocalSettings { get; init; } = SqlSession.NoSettings;

    /// <summary>Its open transaction; null until a statement needs one.</summary>
    public SqlBlockHandle? Transaction { get; init; }

    /// <summary>True if a statement that writes was sent to the open transaction.</summary>
    public bool HasWritten { get; init; }

    /// <summary>The <see cref="SqlStepAnswer.HasOnlyRead"/> of the last step.</summary>
    [Since(3)]
    public bool HasOnlyRead { get; init; }

    /// <summary>The <see cref="SqlStepAnswer.HasDraft"/> of the last step.</summary>
    [NotEncoded]
    public bool HasDraft { get; init; }

    /// <summary>The <see cref="SqlStepAnswer.HasDroppedKeys"/> of the last step.</summary>
    [NotEncoded]
    public bool HasDroppedKeys { get; init; }

    /// <summary>True if its open transaction reads nearby and takes no locks before its commit.</summary>
    [NotEncoded]
    public bool IsOptimistic { get; init; }

    /// <summary>Null unless its transaction is on another node, and the last step has succeeded.</summary>
    [NotEncoded]
    public SqlRemoteState? Remote { get; init; }

    /// <summary>The reads of global tables that the open transaction must still learn of; null for none.</summary>
    [NotEncoded]
    public SqlReadSet? GlobalReads { get; init; }

    /// <summary>The number of its statements that call functions of advisory locks, without those that were rolled back.</summary>
    [NotEncoded]
    public int AdvisoryLevel { get; init; }

    /// <summary>The number of steps that were sent to the open transaction. A savepoint is the state after so many.</summary>
    public int Steps { get; init; }

    /// <summary>The value of <see cref="Steps"/> whose writes the open transaction must return to before its next statement.</summary>
    public int? RollBackTo { get; init; }

    /// <summary>The savepoints, the oldest first.</summary>
    public ImmutableArray<SqlSavepoint> Savepoints { get; init; } = [];

    /// <summary>Null unless it has executed LOCK TABLE.</summary>
    public SqlTableLocks? TableLocks { get; init; }

    /// <summary>The microseconds of now() after <see cref="BeganUnixMs"/>.</summary>
    [NotEncoded]
    public int BeganMicros { get; init; }

    /// <summary>Returns what a statement of a command needs of its connection.</summary>
    public SqlConnection ConnectionFor(SqlCommand command, string user, ImmutableSortedDictionary<string, string> settings) =>
        new(user, settings, BeganUnixMs, command.ParameterTypes, command.BinaryColumns)
        {
            ResultTypes = command.ResultTypes,
            ArgumentTypes = command.ArgumentTypes,
            NowMicros = BeganMicros,
        };

    /// <summary>
    /// Returns an error with a SQLSTATE as the client must see it. Clients repeat the whole block after a conflict, a limit, a lock or a
    /// lost node. After CREATE or DROP DATABASE at the start of a pipeline, they would then execute that twice.
    /// </summary>
    public GeoError Report(GeoError error, string state) =>
        HasDefined && state is "40001" or "40P01" or ['5', '3', ..] or "55P03" or "55006" or ['5', '7', 'P', ..]
            ? error with
            {
                Detail = $"{error.Detail}; but the change of the schema before it stays",
                Facts = (error.Facts ?? ImmutableSortedDictionary<string, string>.Empty).SetItem(SqlFacts.State, "40003"),
            }
            : error;
}

/// <summary>The locks of tables of a block.</summary>
/// <param name="Owner">A random id of the block.</param>
/// <param name="Asked">The ids of the tables whose locks it may have, and releases at its end.</param>
/// <param name="Held">Those of them whose locks it has got.</param>
[Encoded]
internal sealed record SqlTableLocks(ImmutableArray<byte> Owner, ImmutableArray<long> Asked, ImmutableArray<long> Held);

/// <summary>A savepoint of a block.</summary>
/// <param name="Name">The name, which need not be unique.</param>
/// <param name="Steps">See <see cref="SqlBlock.Steps"/>.</param>
/// <param name="Settings">See <see cref="SqlSession.Settings"/>.</param>
/// <param name="LocalSettings">See <see cref="SqlBlock.LocalSettings"/>.</param>
[Encoded]
internal sealed record SqlSavepoint(
    string Name, int Steps, ImmutableSortedDictionary<string, string> Settings, ImmutableSortedDictionary<string, string> LocalSettings)
{
    /// <summary>Always false. It has a place in the released format.</summary>
    public bool Unused { get; init; }

    /// <inheritdoc cref="SqlBlock.AdvisoryLevel"/>
    [NotEncoded]
    public int AdvisoryLevel { get; init; }
}
