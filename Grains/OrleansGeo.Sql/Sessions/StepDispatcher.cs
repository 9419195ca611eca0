using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Sql.Running;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Executes the queries and writes of a connection. A statement that is a whole transaction runs like a request of REST. Others are steps
/// of an <see cref="OpenBlock"/>. One node executes all steps of a block; the first statement selects it by the rows that it needs.
/// <para>
/// <b>Unknown outcomes.</b> A commit is sent once, and to one node. Without an answer it is 40003. Any other step without an answer has
/// committed nothing, so it is 40001.
/// </para>
/// </summary>
internal sealed class StepDispatcher(SessionServices sql, RequestState scope, ExecuteSqlBatch request, SessionState state)
{
    private static readonly TimeSpan s_rollbackTimeout = TimeSpan.FromSeconds(1);

    private readonly GatewayServices _core = sql.Core;

    // See SessionAction.Run.
    private bool _mayStream;

    // Null unless the running step is a large write.
    private SqlLargeWrite? _large;

    // Set instead of sending a step to another node.
    private StatementRestart? _predicted;

    private TimeSpan? StatementTimeout => SessionSettings.StatementTimeoutOf(state.Changed);

    private RemoteSteps Remote => new(_core);

    private bool MayPause => request.Batch.MayPause;

    private bool StaysHere => sql.Temporary.KeepsHere(scope);

    /// <summary>Returns the timestamp that later statements of a session must see after a request.</summary>
    public static HlcTimestamp SeenBy(GatewayServices core, RequestState part, bool hasWritten) =>
        hasWritten ? HlcTimestamp.Later(part.Seen, core.Host.Clock) : part.Seen;

    /// <summary>Executes statements in the block, and then perhaps commits it.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<QueryOutcomes> RunAsync(SessionAction.Run run)
    {
        (_mayStream, _predicted, scope.Whole.Sequences) = (run.MayStream, null, null);
        var running = run.Queries switch
        {
            [{ CopyPiece: { } piece }] => RunLargeAsync(run.Queries, new(IsOptional: false, piece.Piece, piece.HasMore)),
            [{ Large: { } large }] => RunLargeAsync(run.Queries, large),
            [{ IsDefinition: true }] => DefineAndAuditAsync(run.Queries),
            _ => RunQueriesAsync(run),
        };
        var outcomes = await running;
        var restart = _predicted ?? (outcomes.Results.Length < run.Queries.Length
            ? RestartOf(run.Queries[outcomes.Results.Length], outcomes.Error)
            : null);
        return restart is not null ? new(outcomes.Results, null) { Restart = restart }
            : outcomes.Error is { } error ? outcomes with { Taken = TakenBefore(error, run.Queries.Skip(outcomes.Results.Length)) }
            : outcomes;
    }

    // The statements may have committed on a node that has not answered. And a node of the previous release reports no values.
    private SqlSequenceValues? TakenBefore(GeoError error, IEnumerable<SessionQuery> failed) =>
        (error.Kind == GeoErrorKind.OutcomeUnknown || _core.View.Version < ClusterVersion.Fourth)
        && failed.Any(static query => query.MayTakeValues)
            ? SqlSequenceValues.Unknown
            : CurrentValues.TakenBefore(error, scope.Whole);

    // A statement that asks again for what it was given fails with its error.
    private static StatementRestart? RestartOf(SessionQuery query, GeoError? error) => StatementRestart.Of(error) switch
    {
        { Large: not null } large =>
            query is { Large: null, CopyPiece: null } && LargeWriteRules.MayApply(query.Sql, query.Part) ? large : null,
        { Needs: var needs } restart when (needs & ~query.Part.Needs) != StatementNeeds.None => restart,
        _ => null,
    };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<QueryOutcomes> RunQueriesAsync(SessionAction.Run run)
    {
        var (queries, commits, isLast) = (run.Queries, run.Commit != CommitCause.None, run.Commit == CommitCause.EndOfBatch);

        // A step of its own has the time of a change of the schema.
        if (state.Block.HasDroppedKeys && (commits || Array.Exists(queries, static query => query.MayWrite))
            && (await DefineInBlockAsync([])).Error is { } unfinished)
        {
            return new([], unfinished);
        }

        if (commits && queries.Length == 0 && TryDiscardLater())
        {
            state.NoteQueries(hasQueried: false, scope.Cost.RoundTrips);
            return new([], null);
        }

        var (wasOptimistic, hadDraft, commitsWrites) = (state.Block.IsOptimistic, state.Block.HasDraft, commits && Writes(queries));
        var isAlone = (commits || state.SystemTime is not null) && state.Block.Transaction is null && queries is [var only]
            && !LocksTables(only) && (!StaysHere || state.ReadsPast(only.Part));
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
            var stepping = isWhole ? RepeatWholeAsync(part, queries) : StepAsync(part, queries, commits);
            var answer = await stepping;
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

        state.NoteQueries(hasQueried: queries.Length > 0 && !isLast, scope.Cost.RoundTrips);
        return outcomes;
    }

    // A large write is a step of its own, with the time of a change of the schema. A COPY pauses the batch until its last piece.
    private async ValueTask<QueryOutcomes> RunLargeAsync(SessionQuery[] write, SqlLargeWrite large)
    {
        // Only a pause keeps the commit behind a result in pieces.
        (_large, _mayStream) = (large, false);
        var outcomes = await DefineAndAuditAsync(write);
        _large = null;
        return outcomes with { IsPaused = outcomes.IsPaused || (large.HasMore && outcomes is { Error: null, Results.IsEmpty: false }) };
    }

    /// <summary>Ends the open transaction, if there is one. If its node does not answer, it is asked again in the background.</summary>
    public async Task RollBackAsync()
    {
        if (!TryDiscardLater() && state.Block.Transaction is { } handle)
        {
            sql.Audit(state.Block.HasDraft ? [new("rollbackTransaction", request.Database)] : [], error: null, scope);

            // The batch may have been cancelled, or have used all its time.
            var options = scope.Options with { Timeout = s_rollbackTimeout };
            var own = new RequestState(_core.Host, options, scope.Whole.Session, CancellationToken.None);
            var discard = StepOf(handle, [], SqlStepEnd.Discard);
            if ((await SendAsync(own, new(handle.Node), discard, [])).IsOpen)
            {
                sql.Discards.TryRepeat(new(handle.Node), discard);
            }

            scope.Cost.AddHops(own.Cost.Path);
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
        scope.Deadline.SetRemaining(DefinitionRunner.TimeMax);
        try
        {
            return await LimitedAsync(work);
        }
        finally
        {
            scope.Deadline.SetRemaining(remaining);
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

    private async ValueTask<QueryOutcomes> DefineAndAuditAsync(SessionQuery[] definition)
    {
        var step = await DefineInBlockAsync(definition);
        sql.Audit(StatementRestart.Of(step.Error) is { Large: null } ? [] : step.Changes, step.Error, scope);
        state.NoteQueries(hasQueried: true, scope.Cost.RoundTrips);
        return new(step.Results, step.Error) { IsPaused = step is { Error: null, Results: [var result] } && LargeResult.HasRest(result) };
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
        var alone = new PartRequest(part, new(request.Database, query.Sql, bound), query.Part, RequestName.None)
        {
            Granted = PartRequest.GrantedTo(query.Part, query.Sql.Connection!, isLast: true),
        };
        var done = await AutocommitRunner.RunAsync(sql, alone);
        if (done.IsOk)
        {
            part.AddTimestamp(done.Meta.ReadTimestamp ?? HlcTimestamp.Zero);
            return new QueryOutcomes(done.Value.Items, null);
        }

        var mayBeLarge = (_mayStream || MayPause) && !query.UsesAdvisoryLocks
            && SqlErrors.State(done.Error) == SqlStates.LimitExceeded && StatementRestart.LargeWriteOf(done.Error) is null;
        PreparedPart? prepared = null;
        if (mayBeLarge)
        {
            prepared = await TryPrepareAsync(alone);
        }

        if (prepared is { Plan.NeedsPresent: false } && LargeResult.CanRunTwice(prepared.Plan))
        {
            var first = await sql.Streams.BeginAsync(alone, prepared, StatementTimeout, block: null);

            // A stream is a request of its own. The clock is above its timestamp.
            part.AddTimestamp(_core.Host.Clock);
            return new QueryOutcomes(first.IsOk ? [first.Value] : [], first.Error) { IsPaused = first.IsOk && !_mayStream };
        }

        // A block would read the present.
        return MayPause && prepared is { Bound: ReadBound.StrongRead, Queries: [{ ReturnsRows: true }] } ? null
            : new QueryOutcomes([], SqlErrors.InText(done.Error, query.Sql.Text, query.Part.Offset));
    }

    private async Task<PreparedPart?> TryPrepareAsync(PartRequest alone)
    {
        try
        {
            return await StatementRunner.BindAsync(sql, alone);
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
            part.Deadline.EndProlonging(part.Whole.Postponed);
        }

        var answer = await StepAsync(part, queries, commits: true);
        if (answer.Error is not { } error || !SqlErrors.IsRollback(error) || part.IsOver
            || (HasClaim(queries) && (LockErrors.IsDeadlock(error) || queries[0].UsesAdvisoryLocks)))
        {
            return answer;
        }

        await RollBackAsync();
        state.ForgetTransaction();
        return null;
    }

    private ValueTask<SqlStepAnswer> RepeatWholeAsync(RequestState part, SessionQuery[] queries) =>
        TransactionRetries.RunAsync(_core, part, this, (self, round) => self.TryWholeAsync(part, queries, round));

    // Null unless this node can answer the queries of a block that another node has.
    private async ValueTask<QueryOutcomes?> TryReadGlobalAsync(RequestState part, SessionQuery[] queries, bool commits)
    {
        if (!commits && queries is [{ UsesAdvisoryLocks: false }, ..]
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
        SqlStepAnswer answer;
        if (state.Block.Transaction is not { } handle)
        {
            (answer, handle) = await BeginAsync(part, queries, end);
        }
        else if (handle.Node == _core.Host.Self.Id.Value || await MaySendAsync(part, queries))
        {
            answer = await SendAsync(part, new(handle.Node), StepOf(handle, queries, end), queries);
        }
        else
        {
            return new([], null, IsOpen: true);
        }

        part.AddTimestamp(state.Block.IsOptimistic ? HlcTimestamp.Zero : HlcTimestamp.Later(answer.ReadAt, answer.CommittedAt));
        var hadDraft = state.Block.HasDraft;
        state.NoteStep(handle, answer, writes, handle.Node == _core.Host.Self.Id.Value ? null : _core.Host.Time.GetTimestamp());
        if (commits)
        {
            TemporarySessions.FollowCommit(scope, state, request.Database, answer, hadDraft);
        }

        return answer;
    }

    private async ValueTask<bool> MaySendAsync(RequestState part, SessionQuery[] queries) =>
        (_predicted = await PredictedNeeds.FindAsync(sql, part, request.Database, queries, state.Session.MayHaveDraft)) is null;

    private bool Writes(SessionQuery[] queries) => state.Block.HasWritten || Array.Exists(queries, static query => query.MayWrite);

    private async ValueTask<(SqlStepAnswer Answer, SqlBlockHandle Handle)> BeginAsync(
        RequestState part, SessionQuery[] queries, SqlStepEnd end)
    {
        TemporarySessions.CleanUp(scope, state.Session);
        var handle = new SqlBlockHandle(_core.Host.Self.Id.Value, _core.RandomId());
        var step = StepOf(handle, queries, end);
        var first = new BlockStep(step, PartsOf(queries), MayLeave: !step.Step.MayOutlastCall && !StaysHere) { IsOfLocalSession = true };
        if (end == SqlStepEnd.None && !first.Request.Step.MayOutlastCall && !Array.Exists(queries, static one => one.Part.Truncates)
            && !HasClaim(queries) && !StaysHere && state.TryBeginOptimistic())
        {
            first = first with { MayLeave = false, Optimistic = (state.Session.SeenAt, state.Session.CommittedAt, state.IsReadOnly) };
        }

        RequestHome home;
        try
        {
            return (await StepRun.RunInTurnAsync(sql, part, first), handle);
        }
        catch (RowsElsewhereException elsewhere)
        {
            home = elsewhere.Home;
        }

        if (!await MaySendAsync(part, queries))
        {
            return (new([], null, IsOpen: false), handle);
        }

        var there = new SqlBlockHandle(home.Node.Value, _core.RandomId());
        _core.Advisory.NoteRunsOn(queries[0].Sql.Connection?.Advisory, home.Node);
        var sent = await Remote.AskAsync(part, home.Node, StepOf(there, queries, end));
        if (sent.Value is { IsRunning: true })
        {
            return (await Remote.SendAsync(part, home.Node, RemoteSteps.Prolong(part, StepOf(there, queries, end))), there);
        }

        if (sent.IsOk || part.IsOver || sent.Error.Kind == GeoErrorKind.OutcomeUnknown)
        {
            return (Remote.AnswerOf(part, home.Node, sent), there);
        }

        // The other node may still execute the step, but it cannot commit it. It ends the transaction with this message.
        _core.Router.Forget(home.Range, home.Node);
        sql.Discards.TryRepeat(home.Node, StepOf(there, [], SqlStepEnd.Discard));
        handle = handle with { Id = _core.RandomId() };
        return (await StepRun.RunInTurnAsync(sql, part, LocalStepOf(StepOf(handle, queries, end), queries)), handle);
    }

    private bool LocksTables(SessionQuery query) =>
        state.Block.IsExplicit && query.Part.Truncates && query.Sql.Connection!.Settings is var settings
        && (SessionSettings.IsReadCommitted(settings) || SessionSettings.IsSnapshotIsolation(settings));

    // A repetition keeps the advisory locks of the session, so it would meet a deadlock again. And stale rows would defeat the locks.
    private static bool HasClaim(SessionQuery[] queries) => queries is [{ Sql.Connection.Advisory: not null }, ..];

    private static ScriptPart[] PartsOf(SessionQuery[] queries) => Array.ConvertAll(queries, static query => query.Part);

    private static BlockStep LocalStepOf(StepSqlBlock step, SessionQuery[] queries) =>
        new(step, PartsOf(queries), MayLeave: false) { IsOfLocalSession = true };

    private StepSqlBlock StepOf(SqlBlockHandle handle, SessionQuery[] queries, SqlStepEnd end) => new(
        request.Database,
        queries is [] && end is SqlStepEnd.Commit or SqlStepEnd.None
            ? CommitSettings.StatementsOf(state.Session.User, state.Changed)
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
            MayRunLong = scope.Deadline.MayProlong && end == SqlStepEnd.None && !Array.Exists(queries, static query => query.MayWrite),
            Large = _large,
            Caller = request.Batch.Caller,
            CallerOpenMax = request.Batch.CallerOpenMax,
        });

    private ValueTask<SqlStepAnswer> SendAsync(RequestState part, NodeId node, StepSqlBlock step, SessionQuery[] queries) =>
        node == _core.Host.Self.Id ? StepRun.RunInTurnAsync(sql, part, LocalStepOf(step, queries))
        : Remote.SendAsync(part, node, step);
}
