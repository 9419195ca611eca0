using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes statements that write or lock, again and again until they commit without a conflict, fail, or the deadline passes. The attempts
/// keep the age of the request, so the oldest of several writers of a row goes first. An attempt locks its rows if its plan asks for that,
/// if an earlier one has taken locks or has found a child in its way, or if two have lost. The locks then stay for the next attempts.
/// <para>
/// <b>Exactly once.</b> The commit of a named request also records its results, beside a key that follows from the name and the text
/// (<see cref="RequestRecords"/>). A repetition runs the statements again, but its commit finds that record instead of writing. It may
/// also fail, for example on the row that the first has inserted. So an error is committed too, without any change of rows: it counts
/// only if no other attempt was first.
/// </para>
/// </summary>
internal sealed class WriteAttempts(PartRun run)
{
    /// <summary>Test builds only: the error of a named request is reported without asking for its record.</summary>
    public const string BugFailsUnrecorded = "sql.fails-unrecorded";

    /// <summary>Test builds only: the next attempt relies on a lock that the last one has offered.</summary>
    public const string BugKeepsOffer = "pipelines.keeps-offer";

    private const int RoundsWithoutLocks = 2;

    private readonly LockHolder _holder = new(run.Core, run.Scope.Began)
    {
        // A repetition would not release the advisory locks of its session, which may be in the cycle.
        IsRepeatable = run.Request.Advisory is null,
        IsOneRequest = true,
        Timeout = SessionSettings.DurationOf(run.Request.Settings, SessionSettings.LockTimeout),
    };

    // Statements that write nothing have nothing to record.
    private readonly RequestName _name = run.Anchor is null ? RequestName.None : run.Request.Name;

    private readonly MoveAttempts? _move = MoveAttempts.Of(run);

    // Only a commit shows that an assumption was right.
    private bool _mayAssume = !run.Request.Part.IsRolledBack && !run.Prepared.Plan.CallsUseRows && !run.NeedsTransaction;
    private bool _needsLocks;
    private GeoError? _conflict;
    private SnapshotTimestamp? _snapshot;

    /// <summary>If set, a statement that is not serializable ignores newer versions once it has also lost with locks.</summary>
    public SnapshotTimestamps? Snapshots { get; init; }

    private ImmutableSortedDictionary<string, string> Settings => run.Request.Settings;

    // A single statement that runs again after a conflict has snapshot isolation already at READ COMMITTED.
    private bool ForgetsQueries => SessionSettings.IsReadCommitted(Settings) || SessionSettings.IsSnapshotIsolation(Settings);

    // See ConcurrentInserts. A conflict of the commit would come too late for it.
    private bool RefusesNewMatches => run.Prepared.Plan.InsertsByMerge && ForgetsQueries;

    /// <summary>Returns the results, or the error that the statements have caused.</summary>
    /// <exception cref="StoreFailedException">The store could not execute the statements in time.</exception>
    public async Task<GeoResult<SqlResults>> RunAsync()
    {
        var plan = run.Prepared.Plan;
        if (_name.IsSome && await FindRecordAsync(plan) is { } known)
        {
            return known;
        }

        run.Scope.Holder = _holder;
        run.Request.Advisory?.Holder = _holder;
        try
        {
            var result = await TransactionRetries.RunAsync(run.Core, run.Scope, this, static (self, round) => self.TryAsync(round));
            _move?.Result = result;
            return result;
        }
        catch (StoreFailedException failure) when (failure.Error.Kind == GeoErrorKind.StorageFull && _name.IsSome)
        {
            // A sequence has refused before the commit could find the record.
            return await run.Sql.Records.FindAsync(run.Request, run.Anchor!) ?? run.Scope.Fail<SqlResults>(failure.Error);
        }
        finally
        {
            run.Scope.Holder = null;
            _holder.ReleaseAll();
            await (_move?.DisposeAsync() ?? default);
        }
    }

    /// <summary>Records <see cref="RequestRecords.BlockMark"/> unless another attempt was first. Returns what the record holds.</summary>
    public async Task<GeoResult<SqlResults>> MarkAsBlockAsync() =>
        await run.Sql.Records.FindEarlierAsync(run.Request, run.Anchor!)
        ?? await TransactionRetries.RunAsync(run.Core, run.Scope, this, static (self, _) => self.TryMarkAsync());

    // A setval takes effect before the commit finds a record.
    private Task<GeoResult<SqlResults>?> FindRecordAsync(PartPlan plan) =>
        plan.SetsSequences || plan.Routines?.Effects.HasFlag(CodeEffects.SetsSequences) == true
            ? run.Sql.Records.FindAsync(run.Request, run.Anchor!)
            : run.Sql.Records.FindEarlierAsync(run.Request, run.Anchor!);

    private ValueTask<GeoResult<SqlResults>?> TryMarkAsync() => run.Scope.IsOver
        ? new(run.Scope.Fail<SqlResults>(SqlErrors.OutOfTime))
        : new(CommitAsync(new(run, mayAssume: false), new(null, RequestRecords.BlockMark, []), resultBytes: 0));

    private async ValueTask<GeoResult<SqlResults>?> TryAsync(int round)
    {
        if (run.Scope.IsOver)
        {
            // Planning may have taken all the time. Then nothing has conflicted.
            return run.Scope.Fail<SqlResults>(round == 0 ? SqlErrors.OutOfTime : ConflictsUntilDeadline());
        }

        if (_move is { IsLarge: true })
        {
            _holder.ReleaseAll();
            if (await _move.PrepareAsync() is { } unprepared)
            {
                return run.Scope.Fail<SqlResults>(unprepared);
            }

            // The other writers are paused, so locks would only cost round trips. The name lets its own write pass.
            _holder.KeepName();
            round = _move.IsPrepared ? 0 : round;
        }

        if (round == RoundsWithoutLocks + 1 && Snapshots is not null && ForgetsQueries)
        {
            _snapshot = await Snapshots.TryFindAsync(run.Scope, run.Request.Whole.Database, SnapshotReach.Whole);
        }

        var takesLocks = run.Prepared.Plan is { LocksRows: true } or { LocksFirst: true } or { Routines.Writes: true }
            || run.NeedsTransaction || round >= RoundsWithoutLocks || _holder.Count > 0 || _needsLocks || RefusesNewMatches;
        if (await AttemptAsync(takesLocks) is { } ended)
        {
            return ended;
        }

        if (_holder.HasOffered && !PlantedBug.Is(BugKeepsOffer))
        {
            _holder.ReleaseAll();
        }

        _mayAssume = false;
        var unremoved = await run.Rows.Removal.RemoveFoundAsync(run.Scope);
        return unremoved is null ? null : run.Scope.Fail<SqlResults>(unremoved);
    }

    private GeoError ConflictsUntilDeadline() =>
        ConflictHints.AddTo(ConflictHints.WithCause(SqlErrors.ConflictsUntilDeadline, _conflict), Settings);

    // Null if another attempt is needed.
    private async Task<GeoResult<SqlResults>?> AttemptAsync(bool takesLocks)
    {
        var state = NewTransactions.Begin(run.Core, run.Request.Whole.Database, _mayAssume && !RefusesNewMatches);
        (state.EndsWithRequest, state.LargeMove) = (true, _move?.Begin());
        if (_snapshot is { } snapshot)
        {
            // The clock is above all that the earlier attempts have met.
            state.ReadAt = HlcTimestamp.Later(HlcTimestamp.Later(snapshot.At, run.Core.Host.Clock), run.Prepared.Plan.FilledAt);
            state.FirstReads.Pinned = BlockSnapshot.PinnableOf(run.Core.View, run.Prepared.Plan.Tables, snapshot).ToHashSet();
        }

        // The copy of a tenant is on this node.
        var here = _move is { IsPrepared: true } ? run with { MayLeave = false } : run;
        var transaction = new TransactionAccess(here, state) { Locks = takesLocks ? new(run.Core, run.Rows, state, _holder) : null };
        var locking = transaction.Locks?.Transaction;
        locking?.BeginStatement(ForgetsQueries);
        locking?.AdoptLocks();
        locking?.Follower.IsAllowed = run.Prepared.Plan.UpdatesOneRow && _mayAssume && !_name.IsSome;
        var statements = new RequestRun(here, transaction);
        SqlResults results;
        try
        {
            results = await statements.RunAsync();
            if (locking is { Follower.Followed: not null } && transaction.Writes.Count == 0)
            {
                return await RepeatAfterAsync(locking.Follower);
            }

            if (!transaction.Deferred.Pending.IsEmpty && !run.Request.Part.IsRolledBack)
            {
                await transaction.SetModeAsync(keys: null, isDeferred: false);
            }

            state.FirstReads.Pinned = null;
            await (locking?.EndStatementAsync(hasFailed: false) ?? default);
            SqlErrors.ThrowIf(await (_move?.JoinAsync(state) ?? default));
        }
        catch (StoreFailedException failure) when (LockErrors.IsDeadlock(failure.Error))
        {
            return await GiveWayAsync(failure.Error);
        }
        catch (StoreFailedException failure) when (TransactionAccess.IsConflict(failure.Error))
        {
            _conflict = failure.Error;
            return null;
        }
        catch (Exception failure) when (locking is { Follower.Followed: not null } && run.Request.ErrorOf(failure) is not null)
        {
            return await RepeatAfterAsync(locking.Follower);
        }
        catch (Exception failure) when (run.Request.ErrorOf(failure) is { Code: SqlErrors.Code } error)
        {
            // An open transaction may be about to delete the child. Only an attempt with locks waits for it.
            _needsLocks = !takesLocks && SqlErrors.State(error) == SqlStates.ForeignKeyViolation && ParentLocks.AreTaken
                && run.Prepared.Plan.Queries.Any(static query => query.Command != "INSERT");
            if (_needsLocks)
            {
                return null;
            }

            return await FailAsync(transaction, error);
        }

        if (run.Request.Part.IsRolledBack)
        {
            return transaction.Ok(results);
        }

        return await CommitAsync(transaction, new(results, null, []), statements.ResultBytes);
    }

    // An attempt that has not changed its row has no commit that would check the version which it has followed.
    private async Task<GeoResult<SqlResults>?> RepeatAfterAsync(RowFollower follower)
    {
        await run.Scope.TryWaitAsync(follower.Followed!.Committed);
        return null;
    }

    // Ends an attempt that is the victim of a deadlock.
    private async Task<GeoResult<SqlResults>?> GiveWayAsync(GeoError deadlock)
    {
        _holder.ReleaseAll();
        if (_holder.IsRepeatable || _holder.MayYield)
        {
            return null;
        }

        if (_name.IsSome)
        {
            return await RecordAsync(deadlock);
        }

        return run.Scope.Fail<SqlResults>(deadlock);
    }

    private async Task<GeoResult<SqlResults>?> FailAsync(TransactionAccess failed, GeoError error)
    {
        // After a wrong assumption, the true error is an earlier one.
        if (failed.HasAssumed && error.Kind != GeoErrorKind.TooLarge)
        {
            return null;
        }

        if (await HasValidationEndedAsync())
        {
            return run.Scope.Fail<SqlResults>(GatewayServices.Outdated);
        }

        // A request of REST has no session that would open a transaction for DDL. Its record sends all its attempts to a block.
        var needsBlock = run.Request.Whole.Sql.Connection is null && StatementRestart.Of(error) is { Needs: StatementNeeds.ChangesSchema };
        if (!_name.IsSome || PlantedBug.Is(BugFailsUnrecorded))
        {
            return run.Scope.Fail<SqlResults>(needsBlock ? RequestRecords.BlockMark : error);
        }

        if (needsBlock)
        {
            return await TryMarkAsync();
        }

        return await RecordAsync(error);
    }

    private Task<GeoResult<SqlResults>?> RecordAsync(GeoError error) =>
        CommitAsync(new(run, mayAssume: false), new(null, SqlErrors.AsRecorded(error), []), resultBytes: 0);

    // A constraint whose validation fails is removed again, and the caller may have learned that from another node.
    private async Task<bool> HasValidationEndedAsync() => run.Prepared.Plan.Tables.Any(static table => table.IsBeingValidated)
        && await run.Core.RefreshSystemAsync(run.Scope) is null
        && run.Prepared.Plan.Tables.Any(table => run.Core.View.TableOf(table.Id)?.Info.SchemaVersion != table.SchemaVersion);

    private async Task<GeoResult<SqlResults>?> CommitAsync(TransactionAccess transaction, SqlOutcome outcome, long resultBytes)
    {
        var (name, anchor) = (_name, default(Key?));
        if (name.IsSome)
        {
            // It may be a function or view, which the statements do not use. Its range needs its version too.
            run.Scope.AddTable(run.Anchor!);
            anchor = RequestRecords.AnchorOf(run.Request, run.Anchor!);
            outcome = outcome with { Attempt = run.Core.RandomId() };
            var mayShowRows = !Domicile.Restricts(run.Core, run.Request.Whole.Database)
                || (outcome.Error is null && Domicile.MayBeStoredBeside(run.Core, transaction.KeysSeen, anchor.Value));
            name = name with { Answer = RequestRecords.Encode(outcome, resultBytes, mayShowRows) };
        }

        var (at, answer, error) = await transaction.CommitAsync(name, anchor);
        if (LockErrors.IsUnavailable(error) && name.IsSome && outcome.Error is null)
        {
            return await RecordAsync(RowErrors.OfRefusal(error!));
        }

        if (LockErrors.IsDeadlock(error))
        {
            return await GiveWayAsync(error!);
        }

        if (error is not null)
        {
            _conflict = error;
            return TransactionAccess.IsConflict(error) ? null : run.Scope.Fail<SqlResults>(RowErrors.OfRefusal(error));
        }

        // This attempt may find its own record, which can lack the results.
        var recorded = answer.IsEmpty ? outcome : RequestRecords.Decode(answer);
        return RequestRecords.ResultOf(run.Scope, recorded.Attempt.SequenceEqual(outcome.Attempt) ? outcome : recorded, at);
    }
}
