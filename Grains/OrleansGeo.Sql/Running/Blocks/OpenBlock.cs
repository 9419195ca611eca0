using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>The transaction of a connection or of a <see cref="RequestBlock"/>. A <see cref="StepRun"/> executes its statements.</summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="database">The database.</param>
/// <param name="began">Its age: of two transactions that need the same rows, the earlier one goes first.</param>
internal sealed class OpenBlock(SqlServices sql, string database, HlcTimestamp began)
{
    /// <summary>Test builds only: the writes after a savepoint stay when the block returns to it.</summary>
    public const string BugKeepsWritesAfterSavepoint = "sql.keeps-writes-after-savepoint";

    /// <summary>Test builds only: the locks after a savepoint stay when the block returns to it.</summary>
    public const string BugKeepsLocksAfterSavepoint = "locks.outlast-savepoint";

    private AdvisoryClient? _advisory;

    public string Database => database;

    public HlcTimestamp Began => began;

    /// <summary>The settings of its latest statement, with the changes that the statement has made.</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; private set; } = SqlSession.NoSettings;

    public TransactionState State { get; } = NewTransactions.Begin(sql.Core, database, mayAssume: false);

    public LockHolder Holder => field ??= new(sql.Core, began) { Tables = State.Tables };

    /// <summary>Its changes of the schema and its locked tables; null until the first.</summary>
    public CatalogDraft? Draft { get; private set; }

    /// <summary>The temporary objects of its session; null while that has no temporary schema.</summary>
    public ITemporaryTables? Temporary { get; private set; }

    /// <summary>The catalog as its statements see it.</summary>
    public SystemView View => Draft?.View ?? Temporary?.View ?? sql.Core.View;

    /// <summary>True once its draft knows of all changes of the catalog that returned before it began.</summary>
    public bool HasCurrentCatalog { get; private set; }

    /// <summary>Completes when the tables of its draft are free again, or when that is left to a later recovery.</summary>
    public Task DraftEnded { get; private set; } = Task.CompletedTask;

    public StatementLocks Locks => field ??= new(sql.Core, sql.Rows, State, Holder);

    /// <summary>How long its next statement may wait for one lock if lock_timeout is not set; null for no limit.</summary>
    public TimeSpan? WaitMax { get; set => Holder.Timeout = field = value; }

    /// <summary>The result of now() in statements without a connection.</summary>
    public HlcTimestamp? Now { get; init; }

    /// <summary>The stream of a large result calls this while the client reads it, so that the client does not count as idle.</summary>
    public Action? OnUsed { get; set; }

    /// <inheritdoc cref="SqlCommit.HasTriedToChange"/>
    public bool HasTriedToChange { get; set; }

    /// <summary>True while no statement has used a table, exported the snapshot, or set the mode of a constraint.</summary>
    public bool IsEmpty => State.Tables.All.Count == 0 && Draft is null && !Snapshot.IsExported
        && ReferenceEquals(State.Writes.Deferred, DeferredChecks.None);

    /// <summary>True also under snapshot isolation, which locks and writes in the same way.</summary>
    public bool IsReadCommitted => Snapshot.Queries is not null || SessionSettings.IsReadCommitted(Settings);

    public BlockSnapshot Snapshot => field ??= new(sql, this);

    public TransactionUse Use => field ??= new(sql.Core.TableUsage, database);

    /// <summary>The COPY that waits for more data, or null. The client does not count as idle during a COPY.</summary>
    public OpenCopy? Copy { get; set; }

    public TimeSpan IdleTimeout => Copy is null ? IdleTimeoutOf(Settings) : GeoLimits.IdleTimeoutMax;

    public static TimeSpan IdleTimeoutOf(ImmutableSortedDictionary<string, string> settings) =>
        SessionSettings.DurationOf(settings, SessionSettings.IdleTimeout) is { } set && set < GeoLimits.IdleTimeoutMax
            ? set
            : GeoLimits.IdleTimeoutMax;

    /// <summary>Returns the access of one run of a statement to its transaction. TRUNCATE also removes rows after the snapshot.</summary>
    /// <param name="run">The statement.</param>
    /// <param name="lockedRows">See <see cref="TransactionAccess.LockedRows"/>.</param>
    public TransactionAccess Continue(PartRun run, HashSet<Key>? lockedRows) => new(run, State)
    {
        Locks = Locks,
        LockedRows = lockedRows,
        Snapshot = Snapshot.Queries is null || !run.Prepared.Plan.Truncated.IsEmpty ? null : new(run, Snapshot, State),
    };

    /// <summary>Returns its draft, and begins one if it has none.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="mayBeTemporary">The caller may change only temporary tables, so it asks no other node if the session has some.</param>
    /// <exception cref="StoreFailedException">The catalog could not be read, or lacks the database.</exception>
    public async Task<CatalogDraft> DraftAsync(RequestState scope, bool mayBeTemporary = false)
    {
        // A later statement may miss a change of another session. Its holds or the commit then find that out.
        var core = sql.Core;
        if (!HasCurrentCatalog && !(mayBeTemporary && Temporary is not null && core.View.Databases.ContainsKey(database)))
        {
            SqlErrors.ThrowIf(await core.RefreshSystemAsync(scope) ?? await TableWait.AwaitPublicationAsync(core, scope, database));
            HasCurrentCatalog = true;
        }

        if (Draft is null)
        {
            var record = core.View.Databases.GetValueOrDefault(database)
                ?? throw new StoreFailedException(CatalogReader.NoDatabase(database));
            scope.Schema.Draft = Draft = new(core, record, State, Holder) { Temporary = Temporary };
            Draft.NoteAdvisorySession(_advisory?.Session ?? 0);
        }

        return Draft;
    }

    /// <summary>Begins a statement with the advisory locks of its session. The commit then depends on them.</summary>
    public AdvisoryClient BeginAdvisory(SqlAdvisoryClaim claim)
    {
        (_advisory ??= new(sql.Core, claim, Holder)).BeginStatement(claim);
        State.Fence = _advisory.ConfirmAsync;
        Draft?.NoteAdvisorySession(claim.Session);
        Holder.IsRepeatable = false;
        return _advisory;
    }

    public void EndAdvisory() => _advisory?.Dispose();

    /// <inheritdoc cref="RegisteredTransaction.UseBelow"/>
    public TableUser? UseBelow(TableFence fence) =>
        State.Tables.Find(fence.Table)?.VersionInRequests < fence.Fence ? new(fence.Table, Holder.Waiter) : null;

    /// <summary>Undoes the statements after a savepoint, if this node knows it.</summary>
    public void RollBackTo(string savepoint)
    {
        if (!PlantedBug.Is(BugKeepsWritesAfterSavepoint) && State.Savepoints.TryRollBackTo(savepoint)
            && !PlantedBug.Is(BugKeepsLocksAfterSavepoint))
        {
            Locks.Transaction.ReleaseAfter(State.Savepoints.All[^1].Locks);
        }

        Draft?.UpdateTransaction();
        Copy = null;
    }

    /// <summary>Called once, when the transaction has ended in any way and no step runs.</summary>
    public void End()
    {
        Holder.ReleaseAll();
        EndAdvisory();
        sql.RecentCommits.End(State.Nearby?.Kept ?? KeptWrites.None);
        (Temporary as RemoteTemporaryTables)?.End();
        State.Clear();
        Snapshot.Queries?.Clear();
        DraftEnded = Draft is null ? DraftEnded : sql.Drafts.Recovery.EndAsync(Draft.Record.Id);
    }

    /// <summary>Applies the settings of a statement. The first statement chooses the isolation.</summary>
    public void TakeSettings(ImmutableSortedDictionary<string, string> settings)
    {
        (Settings, Temporary) = (settings, Temporary ?? sql.TemporaryStores.Find(settings));
        Draft?.Temporary = Temporary;
        if (IsEmpty && SessionSettings.IsSnapshotIsolation(Settings))
        {
            Snapshot.Isolate();
        }

        Holder.Timeout = SessionSettings.DurationOf(Settings, SessionSettings.LockTimeout) ?? WaitMax;
    }

    /// <summary>Follows the savepoints of a step. An unknown one is the present state: the steps since then have never arrived.</summary>
    public void ApplySavepoints(SqlStep step)
    {
        if (step.RollBackTo is { } back)
        {
            RollBackTo($"{back}");
        }

        if (!step.Savepoints.IsEmpty || State.Savepoints.Count > 0)
        {
            KeepSavepoints([.. step.Savepoints.Select(static number => $"{number}")]);
        }
    }

    private void KeepSavepoints(List<string> names)
    {
        State.Savepoints.All.RemoveAll(one => !names.Contains(one.Name));
        foreach (var name in names.Where(name => !State.Savepoints.All.Exists(one => one.Name == name)))
        {
            State.Savepoints.TryAdd(name, Locks.Transaction.Count);
        }
    }
}
