using System.Runtime.CompilerServices;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>A step, as the node of its transaction executes it.</summary>
/// <param name="Request">The step.</param>
/// <param name="Parts">Its statements, if they are parsed already.</param>
/// <param name="MayLeave">True if it may end with a <see cref="RowsElsewhereException"/>.</param>
internal sealed record BlockStep(StepSqlBlock Request, ScriptPart[]? Parts, bool MayLeave)
{
    /// <summary>True if a session of this node has sent it, which can restart a statement without a round trip.</summary>
    public bool IsOfLocalSession { get; init; }

    /// <summary>Null unless it begins an optimistic transaction: the arguments of <see cref="RecentCommits.Begin"/>.</summary>
    public (HlcTimestamp SeenAt, HlcTimestamp CommittedAt, bool IsReadOnly)? Optimistic { get; init; }
}

/// <summary>The transaction of a connection or of a <see cref="RequestBlock"/>. It executes one step at a time.</summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="database">The database.</param>
/// <param name="began">Its age: of two transactions that need the same rows, the earlier one goes first.</param>
internal sealed class OpenBlock(SqlServices sql, string database, HlcTimestamp began)
{
    /// <summary>Test builds only: the writes after a savepoint stay when the block returns to it.</summary>
    public const string BugKeepsWritesAfterSavepoint = "sql.keeps-writes-after-savepoint";

    /// <summary>Test builds only: the locks after a savepoint stay when the block returns to it.</summary>
    public const string BugKeepsLocksAfterSavepoint = "locks.outlast-savepoint";

    /// <summary>Test builds only: a block that has only locked rows commits without a check of its locks.</summary>
    public const string BugLocksCountAsReads = "locks.count-as-reads";

    private static readonly SqlText s_checkAll = new("SET CONSTRAINTS ALL IMMEDIATE", []);
    private static readonly ScriptPart s_checkAllPart = Script.ParsePart(s_checkAll.Text)[0];

    private HlcTimestamp _committedAt;
    private AdvisoryClient? _advisory;

    public string Database => database;

    /// <summary>The settings of its latest statement, with the changes that the statement has made.</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; private set; } = SqlSession.NoSettings;

    public OpenTransaction State { get; } = SqlTransaction.Begin(sql.Core, database, mayAssume: false);

    public LockHolder Holder => field ??= new(sql.Core, began) { Tables = State.Tables };

    /// <summary>Its changes of the schema and its locked tables; null until the first.</summary>
    public CatalogDraft? Draft { get; private set; }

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

    private HlcTimestamp NewestCommit => HlcTimestamp.Later(_committedAt, State.Nearby?.Kept.NewestShown ?? HlcTimestamp.Zero);

    public static TimeSpan IdleTimeoutOf(ImmutableSortedDictionary<string, string> settings) =>
        SessionSettings.DurationOf(settings, SessionSettings.IdleTimeout) is { } set && set < GeoLimits.IdleTimeoutMax
            ? set
            : GeoLimits.IdleTimeoutMax;

    /// <summary>Executes the statements of a step until one fails, and then its end.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="step">The step.</param>
    /// <param name="refusal">The error of its first statement if it must not be executed; else null.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<SqlStepAnswer> StepAsync(RequestState scope, BlockStep step, GeoError? refusal)
    {
        var (request, results, bytes) = (step.Request, ImmutableArray.CreateBuilder<SqlResult>(step.Request.Statements.Length), 0L);
        (scope.Began, Holder.IsRepeatable) = (began, request.Step is { Number: 0, End: not SqlStepEnd.None });
        Holder.Origin = scope.Origin;
        var random = State.RandomKeys ??= new();
        random.AreResultsHeld = request.Step.End == SqlStepEnd.Commit;
        BeginIfOptimistic(step);
        if (!request.Step.Savepoints.IsEmpty || State.Savepoints.Count > 0)
        {
            ApplySavepoints(request.Step);
        }

        var (error, changes, isPaused) = (refusal ?? await CatchUpAsync(scope, request), ImmutableArray<AuditName>.Empty, false);
        var (runsAgain, changedSettings) = (false, ImmutableArray<SqlSettingChange>.Empty);
        for (var i = 0; i < request.Statements.Length && error is null && !isPaused; i++)
        {
            var statement = BeginStatement(scope, step, i, bytes, changedSettings);
            scope.Draft = Draft;
            (var result, error) = await statement.RunAsync(step.Parts?[i]);
            (bytes, changes, runsAgain) = (bytes + statement.ResultBytes, changes.AddRange(statement.Changes), statement.WillRunAgain);
            if (result is not null)
            {
                results.Add(result);
                changedSettings = FollowSettings(changedSettings, result.Settings);
                isPaused = request.Step.MayPause && LargeResult.PausesStep(result, bytes, isLast: i == request.Statements.Length - 1);
            }
        }

        if (error is null && !isPaused && Draft is not null
            && request is { Step.End: SqlStepEnd.Commit } or { Statements.IsEmpty: true, Step.MayOutlastCall: true })
        {
            error = await RemoveDroppedKeysAsync(scope, Draft);
        }

        if (error is not null || isPaused)
        {
            random.NoteAllShown();
        }

        // The block can continue only at a savepoint, so other transactions need not wait for its client.
        if (error is not null && State.Savepoints is [.., var last] && !runsAgain)
        {
            RollBackTo(last.Name);
        }

        if (error is not null || isPaused || request.Step.End == SqlStepEnd.None)
        {
            return AnswerOf(request.Step, results.DrainToImmutable(), error, changes);
        }

        if (request.Step.End != SqlStepEnd.Discard)
        {
            error = await EndAsync(scope);
        }

        // A commit with an unknown outcome may still be on its way, so its random keys must stay secret.
        var isSecret = error is { Kind: GeoErrorKind.OutcomeUnknown } && random.HasSecrets;
        return new(isSecret ? [] : results.DrainToImmutable(), error, IsOpen: false)
        {
            ReadAt = State.ReadAt ?? HlcTimestamp.Zero,
            CommittedAt = NewestCommit,
            Changes = changes,
        };
    }

    /// <summary>Returns the access of one run of a statement to its transaction. TRUNCATE also removes rows after the snapshot.</summary>
    /// <param name="run">The statement.</param>
    /// <param name="lockedRows">See <see cref="SqlTransaction.LockedRows"/>.</param>
    public SqlTransaction Continue(PartRun run, HashSet<Key>? lockedRows) => new(run, State)
    {
        Locks = Locks,
        LockedRows = lockedRows,
        Snapshot = Snapshot.Queries is null || !run.Prepared.Plan.Truncated.IsEmpty ? null : new(run, Snapshot, State),
    };

    /// <summary>Returns its draft, and begins one if it has none.</summary>
    /// <exception cref="StoreFailedException">The catalog could not be read, or lacks the database.</exception>
    public async Task<CatalogDraft> DraftAsync(RequestState scope)
    {
        // A later statement may miss a change of another session. Its holds or the commit then find that out.
        if (Draft is null)
        {
            var core = sql.Core;
            StepErrors.Require(await core.RefreshSystemAsync(scope) ?? await TableWait.AwaitPublicationAsync(core, scope, database));
            var record = core.View.Databases.GetValueOrDefault(database)
                ?? throw new StoreFailedException(CatalogReader.NoDatabase(database));
            scope.Draft = Draft = new(core, record, State, Holder);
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
        if (!PlantedBug.Is(BugKeepsWritesAfterSavepoint) && State.TryRollBackTo(savepoint) && !PlantedBug.Is(BugKeepsLocksAfterSavepoint))
        {
            Locks.Transaction.ReleaseAfter(State.Savepoints[^1].Locks);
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
        State.Clear();
        Snapshot.Queries?.Clear();
        DraftEnded = Draft is null ? DraftEnded : sql.Drafts.Recovery.EndAsync(Draft.Record.Id);
    }

    // The session sent all statements of the step before it knew of the settings that the functions of the earlier ones have changed.
    private OpenTransactionRunner BeginStatement(
        RequestState scope, BlockStep step, int position, long earlierBytes, ImmutableArray<SqlSettingChange> changedSettings)
    {
        var (sent, text, isLast) = (step.Request.Step, step.Request.Statements[position], position == step.Request.Statements.Length - 1);
        if (!changedSettings.IsEmpty && text.Connection is { } connection)
        {
            text = text with { Connection = connection with { Settings = SessionContext.Apply(connection.Settings, changedSettings) } };
        }

        TakeSettings(text.Connection?.Settings ?? Settings);
        return new(sql, this, scope, text)
        {
            MayLeave = step.MayLeave && State.Tables.All.All(static table => table.Spec.Locality is TableLocality.Global),
            MayStream = sent.MayPause || (sent.MayStream && isLast),
            EarlierBytes = earlierBytes,
            Large = sent.Large,
            MayDefine = sent.MayOutlastCall || text.Connection is null,
            Granted = step.IsOfLocalSession ? PartRequest.GrantedTo(step.Parts![position], text.Connection!, isLast) : null,
        };
    }

    private ImmutableArray<SqlSettingChange> FollowSettings(
        ImmutableArray<SqlSettingChange> earlier, ImmutableArray<SqlSettingChange> later)
    {
        if (!later.IsEmpty)
        {
            TakeSettings(SessionContext.Apply(Settings, later));
        }

        return earlier.AddRange(later);
    }

    private void TakeSettings(ImmutableSortedDictionary<string, string> settings)
    {
        Settings = settings;
        if (IsEmpty && SessionSettings.IsSnapshotIsolation(Settings))
        {
            Snapshot.Isolate();
        }

        Holder.Timeout = SessionSettings.DurationOf(Settings, SessionSettings.LockTimeout) ?? WaitMax;
    }

    private void BeginIfOptimistic(BlockStep step)
    {
        if (step.Optimistic is var (seenAt, committedAt, isReadOnly))
        {
            var (at, kept) = sql.RecentCommits.Begin(seenAt, committedAt, isReadOnly);
            (State.ReadAt, State.Nearby) = (at, new(sql.Core, sql.Rows, kept));
        }
    }

    private SqlStepAnswer AnswerOf(SqlStep step, ImmutableArray<SqlResult> results, GeoError? error, ImmutableArray<AuditName> changes) =>
        new(results, Draft is null || step.Large is not null ? error : BlockErrors.InDraft(error), IsOpen: step.Number > 0 || !IsEmpty)
        {
            HasOnlyRead = State.Writes.Count == 0 && Draft is null && (Holder.Count == 0 || PlantedBug.Is(BugLocksCountAsReads)),
            ReadAt = State.ReadAt ?? HlcTimestamp.Zero,
            CommittedAt = NewestCommit,
            WrittenTables = step.From == sql.Core.Host.Self.Id.Value ? [] : WrittenTables(),
            HasDraft = Draft is not null,
            HasDroppedKeys = Draft is not null && DraftRun.WithDroppedKeys(Draft).Any(),
            Changes = changes,
        };

    // Learns of the changes of the schema and of the reads that the connection has made elsewhere.
    private async ValueTask<GeoError?> CatchUpAsync(RequestState scope, StepSqlBlock request)
    {
        if (request is { Statements.IsEmpty: true, Step.GlobalReads: null })
        {
            return null;
        }

        return await sql.Core.AwaitViewAsync(scope, new(request.Step.CatalogIndex))
            ?? (request.Step.GlobalReads is { } reads ? await new GlobalReads(sql, scope).AddToAsync(State, reads) : null);
    }

    private ImmutableArray<long> WrittenTables() =>
    [
        .. State.Tables.All.Where(table => table.Partitions.Any(one => State.Writes.CountIn(TableKeys.Span(one.Id)) > 0))
            .Select(static table => table.Id),
    ];

    // A savepoint that this node does not know yet is the state before this step: the steps since then have never arrived.
    private void ApplySavepoints(SqlStep step)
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
        State.Savepoints.RemoveAll(one => !names.Contains(one.Name));
        foreach (var name in names.Where(name => !State.Savepoints.Exists(one => one.Name == name)))
        {
            State.TryAddSavepoint(name, Locks.Transaction.Count);
        }
    }

    private async Task<GeoError?> RemoveDroppedKeysAsync(RequestState scope, CatalogDraft draft)
    {
        try
        {
            scope.Draft = draft;
            await new DraftRun(sql, draft).RemoveDroppedKeysAsync(scope);
            return null;
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, "") is { } error)
        {
            return error;
        }
    }

    private Task<GeoError?> EndAsync(RequestState scope) =>
        State.Writes.Deferred.Pending.IsEmpty && TemporarySchema.Of(Settings) is null ? CommitAsync(scope) : CheckAndCommitAsync(scope);

    // As a statement, the checks wait for locks, and begin again after a conflict.
    private async Task<GeoError?> CheckAndCommitAsync(RequestState scope)
    {
        scope.Draft = Draft;
        var violation = State.Writes.Deferred.Pending.IsEmpty ? null
            : (await new OpenTransactionRunner(sql, this, scope, s_checkAll).RunAsync(s_checkAllPart)).Error;
        return violation ?? await CommitActions.RunAsync(sql, this, scope) ?? await CommitAsync(scope);
    }

    private async Task<GeoError?> CommitAsync(RequestState scope)
    {
        scope.Holder = Holder;
        var meter = new WorkMeter(sql.Core, scope);
        var commit = new SqlCommit(sql.Core, sql.Rows, scope, State) { Locks = Locks.Transaction, HasTriedToChange = HasTriedToChange };
        HlcTimestamp at;
        GeoError? error;
        if (Draft is null)
        {
            (at, _, error) = await commit.RunAsync(RequestName.None, anchor: null);
        }
        else
        {
            (at, error) = await new DraftRun(sql, Draft).CommitAsync(scope, commit);
        }

        if (error is null)
        {
            meter.CountCommit(Use);
        }

        scope.AddTimestamp(at);
        _committedAt = error is null && State.Writes.Count > 0 ? at : HlcTimestamp.Zero;

        // Without the kept writes, the next transaction of the session must read at the timestamp of this commit.
        if (State.Nearby is not null && _committedAt > State.ReadAt && !sql.RecentCommits.TryKeep(State, at))
        {
            State.ReadAt = at;
        }

        return error is null ? null
            : error.Kind == GeoErrorKind.OutcomeUnknown ? BlockErrors.CommitUnknown
            : GatewayServices.IsOutdated(error) ? OpenTransactionErrors.TableChanged
            : SqlErrors.OfRefusal(error);
    }
}
