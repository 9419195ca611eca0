using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes the queries and writes of a connection. A statement that is a whole transaction runs like a request of REST. Others are steps
/// of an <see cref="OpenBlock"/>. One node executes all steps of a block; the first statement selects it by the rows that it needs.
/// <para>
/// <b>Unknown outcomes.</b> A commit is sent once, and to one node. Without an answer it is 40003. Any other step without an answer has
/// committed nothing, so it is 40001.
/// </para>
/// </summary>
internal sealed class SessionTransaction(SqlServices sql, RequestState scope, ExecuteSqlBatch request, SessionState state)
{
    /// <summary>Test builds only: a commit without an answer is reported as rolled back.</summary>
    public const string BugLostCommitIsRollback = "sql.lost-commit-is-rollback";

    private static readonly TimeSpan s_rollbackTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longStepCall = TimeSpan.FromSeconds(5);

    private readonly GatewayServices _core = sql.Core;

    // See SessionAction.Run.
    private bool _mayStream;

    // Null unless the running step is a large write.
    private SqlLargeWrite? _large;

    private TimeSpan? StatementTimeout => SessionSettings.StatementTimeoutOf(state.Changed);

    private bool MayPause => request.Batch.MayPause;

    /// <summary>Returns the timestamp that later statements of a session must see after a request.</summary>
    public static HlcTimestamp SeenBy(GatewayServices core, RequestState part, bool hasWritten) =>
        hasWritten ? HlcTimestamp.Later(part.Seen, core.Host.Clock) : part.Seen;

    /// <summary>Executes statements in the block, and then perhaps commits it.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<QueryOutcomes> RunAsync(SessionAction.Run run)
    {
        var (queries, commits, isLast) = (run.Queries, run.Commit != CommitCause.None, run.Commit == CommitCause.EndOfBatch);
        _mayStream = run.MayStream;
        if (queries is [{ IsDefinition: true }])
        {
            return await DefineAndAuditAsync(queries);
        }

        if (queries is [{ CopyPiece: { } piece } copy])
        {
            return await new LargeWriteSteps(this).CopyAsync(copy, piece);
        }

        // A step of its own has the time of a change of the schema.
        if (state.Block.HasDroppedKeys && (commits || Array.Exists(queries, static query => query.MayWrite))
            && (await DefineInBlockAsync([])).Error is { } unfinished)
        {
            return new([], unfinished);
        }

        if (commits && state.Block.TableLocks is { Held.IsEmpty: false } locks
            && await sql.TableLocks.ConfirmAsync(scope, locks) is { } lost)
        {
            return new([], lost);
        }

        if (commits && queries.Length == 0 && TryDiscardLater())
        {
            state.NoteQueries(hasQueried: false, scope.RoundTrips);
            return new([], null);
        }

        var (wasOptimistic, hadDraft, commitsWrites) = (state.Block.IsOptimistic, state.Block.HasDraft, commits && Writes(queries));
        var isAlone = (commits || state.SystemTime is not null) && state.Block.Transaction is null && queries is [var only]
            && !LocksTables(only) && !(commitsWrites && sql.Temporary.MayEmptyTables(state, request.Database));
        using var prolonging = new Prolonging(scope, request.Batch.MayRunLong, StatementTimeout);
        var part = isLast && StatementTimeout is null ? scope : BeginPart();
        QueryOutcomes outcomes;
        if (isAlone && await TryAloneAsync(part, queries[0]) is { } alone)
        {
            outcomes = alone;
        }
        else if (await TryReadGlobalAsync(part, queries, commits) is { } near)
        {
            outcomes = near;
        }
        else
        {
            var isWhole = commits && state.Block.Transaction is null;
            var answer = await (isWhole ? RepeatWholeAsync(part, queries) : StepAsync(part, queries, commits));
            outcomes = new(answer.Results, answer.Error) { IsPaused = HasPaused(answer, run) };
        }

        scope.Join(part == scope ? [] : [part]);
        if (!wasOptimistic && !state.Block.IsOptimistic)
        {
            state.NoteSeen(SeenBy(_core, part, commitsWrites));
        }

        if (outcomes.Error is { } failure)
        {
            NoteFailure(failure, hadDraft);
        }

        state.NoteQueries(hasQueried: queries.Length > 0 && !isLast, scope.RoundTrips);
        return LargeWriteSteps.IsAsked(queries, outcomes)
            ? await new LargeWriteSteps(this).ContinueAsync(run, outcomes)
            : outcomes;
    }

    /// <summary>Executes a large write as a step of its own, with the time of a change of the schema.</summary>
    public async Task<QueryOutcomes> RunLargeAsync(SessionQuery query, SqlLargeWrite large)
    {
        // Only a pause keeps the commit behind a result in pieces.
        (_large, _mayStream) = (large, false);
        var outcomes = await DefineAndAuditAsync([query]);
        _large = null;
        return outcomes;
    }

    /// <summary>Ends the open transaction, if there is one. If its node does not answer, it is asked again in the background.</summary>
    public async Task RollBackAsync()
    {
        if (!TryDiscardLater() && state.Block.Transaction is { } handle)
        {
            sql.Audit(state.Block.HasDraft ? [new("rollbackTransaction", request.Database)] : [], error: null, scope);

            // The batch may have been cancelled, or have used all its time.
            var own =
                new RequestState(_core.Host, scope.Options with { Timeout = s_rollbackTimeout }, scope.Session, CancellationToken.None);
            var discard = StepOf(handle, [], SqlStepEnd.Discard);
            if ((await SendAsync(own, new(handle.Node), discard, [])).IsOpen)
            {
                sql.Discards.TryRepeat(new(handle.Node), discard);
            }

            scope.AddHops(own.Path);
            state.NoteRollback();
        }
    }

    /// <summary>Runs work as a request of its own, within the setting statement_timeout.</summary>
    public async Task<T> LimitedAsync<T>(Func<RequestState, Task<T>> work)
    {
        var part = BeginPart();
        try
        {
            return await work(part);
        }
        finally
        {
            scope.Join([part]);
        }
    }

    /// <summary>
    /// Runs a change of the schema, which may wait for the build of a large index. Its time does not count for the batch.
    /// </summary>
    public async Task<T> DefineAsync<T>(Func<RequestState, Task<T>> work)
    {
        var remaining = scope.Remaining;
        scope.SetRemaining(DefinitionRunner.TimeMax);
        try
        {
            return await LimitedAsync(work);
        }
        finally
        {
            scope.SetRemaining(remaining);
        }
    }

    private void NoteFailure(GeoError failure, bool hadDraft)
    {
        if (hadDraft && (!state.Block.HasDraft || failure.Kind == GeoErrorKind.OutcomeUnknown))
        {
            sql.Audit([new("commitTransaction", request.Database)], failure, scope);
        }

        if (failure.Kind == GeoErrorKind.OutcomeUnknown)
        {
            state.NoteUnknownOutcome(_core.Host.Clock);
        }
    }

    private async Task<QueryOutcomes> DefineAndAuditAsync(SessionQuery[] definition)
    {
        var step = await DefineInBlockAsync(definition);
        sql.Audit(step.Changes, step.Error, scope);
        state.NoteQueries(hasQueried: true, scope.RoundTrips);
        return new(step.Results, step.Error);
    }

    // All that such a transaction has read was valid at one timestamp, so its end needs no answer from another node.
    private bool TryDiscardLater()
    {
        var isSent = state.Block is { Transaction: { } handle, HasOnlyRead: true } && handle.Node != _core.Host.Self.Id.Value
            && sql.Discards.TryRepeat(new(handle.Node), StepOf(handle, [], SqlStepEnd.Discard));
        if (isSent)
        {
            state.NoteRollback();
        }

        return isSent;
    }

    private Task<SqlStepAnswer> DefineInBlockAsync(SessionQuery[] queries) =>
        DefineAsync(part => StepAsync(part, queries, commits: false).AsTask());

    private RequestState BeginPart()
    {
        var part = scope.Fork(StatementTimeout ?? scope.Remaining);
        part.RestartAge();
        return part;
    }

    // Only a query that has met a limit runs again as a stream, because that is neither forwarded nor repeated after a conflict.
    // Returns null if the statement needs a block, which keeps its locks and its writes until the client has all rows.
    private async ValueTask<QueryOutcomes?> TryAloneAsync(RequestState part, SessionQuery query)
    {
        var bound = state.SystemTime is { } at ? new ReadBound.At(at) : ReadBound.Strong;
        var alone = new PartRequest(part, new(request.Database, query.Sql, bound), query.Part, RequestName.None);
        var done = await sql.Transactions.RunAsync(alone);
        if (done.IsOk)
        {
            part.AddTimestamp(done.Meta.ReadTimestamp ?? HlcTimestamp.Zero);
            return new QueryOutcomes(done.Value.Items, null);
        }

        var mayBeLarge = (_mayStream || MayPause) && !query.Part.CallsAdvisoryFunctions
            && SqlErrors.State(done.Error) == SqlStates.LimitExceeded && LargeWriteRules.AskedBy(done.Error) is null;
        var prepared = mayBeLarge ? await TryPrepareAsync(alone) : null;
        if (prepared is { Plan: { NeedsPresent: false, Routines: null } })
        {
            var first = await sql.Streams.BeginAsync(alone, prepared, StatementTimeout, block: null);

            // A stream is a request of its own. The clock is above its timestamp.
            part.AddTimestamp(_core.Host.Clock);
            return new QueryOutcomes(first.IsOk ? [first.Value] : [], first.Error) { IsPaused = first.IsOk && !_mayStream };
        }

        return MayPause && prepared is { Queries: [{ ReturnsRows: true }] } ? null
            : new QueryOutcomes([], SqlErrors.InText(done.Error, query.Sql.Text, query.Part.Offset));
    }

    private async Task<PreparedPart?> TryPrepareAsync(PartRequest alone)
    {
        try
        {
            return await sql.Preparer.PrepareAsync(alone);
        }
        catch (Exception failure) when (failure is SqlException or StoreFailedException)
        {
            return null;
        }
    }

    // The batch need not pause if the step has left nothing out, and at most a rollback follows.
    private bool HasPaused(SqlStepAnswer answer, SessionAction.Run run) => MayPause && answer is { Error: null, Results: [.., var last] }
        && (answer.Results.Length < run.Queries.Length
            || (LargeResult.HasRest(last) && run is not { MayStream: true, Commit: CommitCause.None }));

    // The client has seen nothing of this transaction, so it need not see its conflicts.
    private async ValueTask<SqlStepAnswer?> TryWholeAsync(RequestState part, SessionQuery[] queries, int round)
    {
        if (round > PartRequest.ProlongedRetriesMax)
        {
            part.EndProlonging(part.Whole.Postponed);
        }

        var answer = await StepAsync(part, queries, commits: true);
        if (answer.Error is not { } error || !SqlErrors.IsRollback(error) || part.IsOver
            || (HasClaim(queries) && (LockErrors.IsDeadlock(error) || queries[0].Part.CallsAdvisoryFunctions)))
        {
            return answer;
        }

        await RollBackAsync();
        state.ForgetTransaction();
        return null;
    }

    private ValueTask<SqlStepAnswer> RepeatWholeAsync(RequestState part, SessionQuery[] queries) =>
        sql.Transactions.RepeatAsync(part, this, (self, round) => self.TryWholeAsync(part, queries, round));

    // Null unless this node can answer the queries of a block that another node has.
    private async ValueTask<QueryOutcomes?> TryReadGlobalAsync(RequestState part, SessionQuery[] queries, bool commits)
    {
        if (!commits && queries is [{ Part.CallsAdvisoryFunctions: false }, ..]
            && state.Block is { Remote: { } remote, Transaction: { } handle }
            && await new GlobalReads(sql, part).TryAnswerAsync(StepOf(handle, queries, SqlStepEnd.None), PartsOf(queries), remote)
                is var (results, reads))
        {
            state.NoteGlobalReads(reads);
            return new(results, null);
        }

        return null;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlStepAnswer> StepAsync(RequestState part, SessionQuery[] queries, bool commits)
    {
        var writes = Writes(queries);
        var end = !commits ? SqlStepEnd.None : writes ? SqlStepEnd.Commit : SqlStepEnd.Confirm;
        var (answer, handle) = state.Block.Transaction is { } open
            ? (await SendAsync(part, new(open.Node), StepOf(open, queries, end), queries), open)
            : await BeginAsync(part, queries, end);
        part.AddTimestamp(state.Block.IsOptimistic ? HlcTimestamp.Zero : HlcTimestamp.Later(answer.ReadAt, answer.CommittedAt));
        state.NoteStep(handle, answer, writes, handle.Node == _core.Host.Self.Id.Value ? null : _core.Host.Time.GetTimestamp());
        return answer;
    }

    private bool Writes(SessionQuery[] queries) => state.Block.HasWritten || Array.Exists(queries, static query => query.MayWrite);

    private async ValueTask<(SqlStepAnswer Answer, SqlBlockHandle Handle)> BeginAsync(
        RequestState part, SessionQuery[] queries, SqlStepEnd end)
    {
        var handle = new SqlBlockHandle(_core.Host.Self.Id.Value, _core.RandomId());
        var step = StepOf(handle, queries, end);
        var first = new BlockStep(step, PartsOf(queries), MayLeave: !step.Step.MayOutlastCall);
        if (end == SqlStepEnd.None && !first.Request.Step.MayOutlastCall && !Array.Exists(queries, static one => one.Part.Truncates)
            && !HasClaim(queries) && state.TryBeginOptimistic())
        {
            first = first with { MayLeave = false, Optimistic = (state.Session.SeenAt, state.Session.CommittedAt, state.IsReadOnly) };
        }

        RequestHome home;
        try
        {
            return (await sql.Blocks.StepAsync(part, first), handle);
        }
        catch (RowsElsewhereException elsewhere)
        {
            home = elsewhere.Home;
        }

        var there = new SqlBlockHandle(home.Node.Value, _core.RandomId());
        _core.Advisory.NoteRunsOn(queries[0].Sql.Connection?.Advisory, home.Node);
        var sent = await AskAsync(part, home.Node, StepOf(there, queries, end));
        if (sent.Value is { IsRunning: true })
        {
            return (await SendToOtherAsync(part, home.Node, Prolong(part, StepOf(there, queries, end))), there);
        }

        if (sent.IsOk || part.IsOver || sent.Error.Kind == GeoErrorKind.OutcomeUnknown)
        {
            return (AnswerOf(part, home.Node, sent), there);
        }

        // The other node may still execute the step, but it cannot commit it. It ends the transaction with this message.
        _core.Router.Forget(home.Range, home.Node);
        sql.Discards.TryRepeat(home.Node, StepOf(there, [], SqlStepEnd.Discard));
        handle = handle with { Id = _core.RandomId() };
        return (await sql.Blocks.StepAsync(part, new(StepOf(handle, queries, end), PartsOf(queries), MayLeave: false)), handle);
    }

    private bool LocksTables(SessionQuery query) =>
        state.Block.IsExplicit && query.Part.Truncates && query.Sql.Connection!.Settings is var settings
        && (SessionSettings.IsReadCommitted(settings) || SessionSettings.IsSnapshotIsolation(settings));

    // A repetition keeps the advisory locks of the session, so it would meet a deadlock again. And stale rows would defeat the locks.
    private static bool HasClaim(SessionQuery[] queries) => queries is [{ Sql.Connection.Advisory: not null }, ..];

    // The other node ends the step if it makes no progress. Returns the request that asks for its answer again.
    private static StepSqlBlock Prolong(RequestState part, StepSqlBlock step)
    {
        part.Prolong();
        return step with { Step = step.Step with { MayOutlastCall = true } };
    }

    private static ScriptPart[] PartsOf(SessionQuery[] queries) => Array.ConvertAll(queries, static query => query.Part);

    private StepSqlBlock StepOf(SqlBlockHandle handle, SessionQuery[] queries, SqlStepEnd end) => new(
        request.Database,
        queries is [] && end is SqlStepEnd.Commit or SqlStepEnd.None
            ? CommitSettings.StatementsOf(state)
            : ImmutableCollectionsMarshal.AsImmutableArray(Array.ConvertAll(queries, static query => query.Sql)),
        new(handle.Id, state.Block.Steps, _core.Host.Self.Id.Value, end)
        {
            RollBackTo = state.Block.RollBackTo,
            Savepoints = ImmutableArray.CreateRange(state.Block.Savepoints, static one => one.Steps),
            CatalogIndex = state.Block.GlobalReads is null ? state.Session.CatalogIndex : _core.View.Applied.Value,
            GlobalReads = state.Block.GlobalReads,

            // An error within the pieces would hide that writes have committed.
            MayStream = _mayStream && end != SqlStepEnd.Commit,
            MayPause = MayPause,
            MayOutlastCall = _large is not null || queries is [{ IsDefinition: true }] || (queries is [] && end == SqlStepEnd.None),
            MayRunLong = scope.MayProlong && end == SqlStepEnd.None && !Array.Exists(queries, static query => query.MayWrite),
            Large = _large,
            Caller = request.Batch.Caller,
            CallerOpenMax = request.Batch.CallerOpenMax,
        });

    private ValueTask<SqlStepAnswer> SendAsync(RequestState part, NodeId node, StepSqlBlock step, SessionQuery[] queries) =>
        node == _core.Host.Self.Id ? sql.Blocks.StepAsync(part, new(step, PartsOf(queries), MayLeave: false))
        : SendToOtherAsync(part, node, step);

    private async ValueTask<SqlStepAnswer> SendToOtherAsync(RequestState part, NodeId node, StepSqlBlock step)
    {
        while (true)
        {
            var call = step.Step.MayOutlastCall ? part.Fork(s_longStepCall) : part;
            var sent = await AskAsync(call, node, step);
            part.Join(call == part ? [] : [call]);

            if (sent.Value is { IsRunning: true } && step.Step.MayRunLong)
            {
                step = Prolong(part, step);
            }

            // The step continues there, also if only its answer is late.
            var isRunning = sent.Value?.IsRunning ?? (call != part && call.IsOver && _core.Host.IsLive(node));
            if (!isRunning || part.IsOver)
            {
                return isRunning ? new([], SqlErrors.OutOfTime, IsOpen: true) : AnswerOf(part, node, sent);
            }
        }
    }

    private Task<GeoResult<SqlStepAnswer>> AskAsync(RequestState part, NodeId node, StepSqlBlock step)
    {
        if (!_core.Host.IsLive(node))
        {
            return Task.FromResult(step.Unanswered("the step was not sent", isSent: false));
        }

        var sent = new StepSqlBlockWithReads(
            step.Database, step.Statements, step.Step, step.Step.GlobalReads, step.Step.MayStream, step.Step.MayPause,
            step.Step.MayOutlastCall, step.Step.Large, step.Step.MayRunLong);
        var timeout = _core.Forwarder.TimeoutFor(part, node);
        return timeout <= TimeSpan.Zero || part.IsOver
            ? Task.FromResult(new GeoResult<SqlStepAnswer>(null, SqlErrors.OutOfTime, ResponseMeta.Local()))
            : PeerStore.AskAsync(_core, part, node, peer =>
                sent.CallAsync(peer, part.Options with { Timeout = timeout, Origin = part.Origin }, part.Cancellation));
    }

    // Without an answer the transaction may still be open, so its handle is kept.
    private SqlStepAnswer AnswerOf(RequestState part, NodeId node, GeoResult<SqlStepAnswer> sent) => sent.Value ?? new(
        [],
        sent.Error!.Kind == GeoErrorKind.OutcomeUnknown && !PlantedBug.Is(BugLostCommitIsRollback) ? BlockErrors.CommitUnknown
        : part.IsOver || sent.Error.Kind == GeoErrorKind.DeadlineExceeded ? SqlErrors.OutOfTime
        : NodeMemory.IsRefusal(sent.Error) ? sent.Error
        : BlockErrors.Lost($"its node {_core.View.NameOf(node)} cannot be reached"),
        IsOpen: true);
}
