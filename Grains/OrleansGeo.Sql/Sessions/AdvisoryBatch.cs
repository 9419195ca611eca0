using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Lets the <see cref="AdvisorySession"/> of a connection follow one batch: its statements, savepoints and transactions.</summary>
internal sealed class AdvisoryBatch(SqlServices sql, RequestState scope, ExecuteSqlBatch request, SessionState state)
{
    // A release that takes longer continues in the background.
    private static readonly TimeSpan s_releaseTime = TimeSpan.FromSeconds(3);

    private readonly GatewayServices _core = sql.Core;
    private readonly SqlSessionLink _link = request.Batch.Session.Link!;

    private NodeId NodeOfBlock => new(state.Session.Block?.Transaction?.Node ?? _core.Host.Self.Id.Value);

    // Null while the session continues.
    private GeoError? Ending
    {
        get
        {
            FindSession();
            return _link.Ending;
        }
    }

    /// <summary>Call it before each action.</summary>
    /// <exception cref="StoreFailedException">The session has ended, and the action is not one of its rollback.</exception>
    public async ValueTask BeforeAsync(SessionAction action)
    {
        await FollowAsync();
        SqlErrors.ThrowIf(action is SessionAction.Parse or SessionAction.Define && !_link.IsClosing ? Ending : null);
    }

    /// <summary>Call it after the last action.</summary>
    public async ValueTask EndAsync()
    {
        await FollowAsync();
        _core.Advisory.Find(_link)?.Idle = SessionSettings.DurationOf(state.Changed, SessionSettings.IdleTimeout) is { } timeout
            ? (_core.Host.Time.GetTimestamp(), timeout)
            : null;
    }

    /// <summary>Returns a LOCK TABLE whose wait counts as one of the session in the search for deadlocks.</summary>
    public SessionQuery WithClaim(SessionQuery locking) =>
        _core.Advisory.Find(_link) is { } session ? With(locking, session.BeginStatement(level: 0)) : locking;

    /// <summary>Executes statements with the locks of the session. One that calls their functions is the only one.</summary>
    public async ValueTask<QueryOutcomes> RunAsync(SessionAction.Run run, StepDispatcher dispatcher)
    {
        var calls = run.Queries is [{ UsesAdvisoryLocks: true }];
        if (Ending is { } ending)
        {
            return new([], ending);
        }

        if (_core.Advisory.Find(_link) is null && run.Queries is [{ TakesAdvisoryLocks: true }])
        {
            _core.Advisory.Add(_link, request.Database);
        }

        if (_core.Advisory.Find(_link) is not { } session)
        {
            return await dispatcher.RunAsync(run);
        }

        var (block, remaining) = (state.Block, scope.Remaining);
        var commitsWrites = run.Commit != CommitCause.None && (block.HasWritten || Array.Exists(run.Queries, static one => one.MayWrite));
        session.RunsOn = NodeOfBlock;
        var isHere = session.RunsOn == _core.Host.Self.Id;

        // A tool for migrations waits for as long as the migration of another takes.
        var mayWaitLong = calls && isHere && !commitsWrites
            && run.Queries[0].Part.Statements[0] is QueryStatement { Query: SelectSyntax { From: null } };
        scope.Deadline.SetRemaining(mayWaitLong ? DefinitionRunner.TimeMax : remaining);
        var claim = session.BeginStatement(calls ? state.BeginAdvisoryStatement() : 0);
        QueryOutcomes outcomes = new([], BlockErrors.CommitUnknown);
        try
        {
            outcomes = await dispatcher.RunAsync(run with { Queries = Array.ConvertAll(run.Queries, query => With(query, claim)) });
        }
        finally
        {
            if (run.Commit != CommitCause.None && outcomes.Error is { Kind: GeoErrorKind.OutcomeUnknown })
            {
                session.ForbidSentCommits();
                var mayHaveDraft = block.HasDraft || Array.Exists(run.Queries, query => query.Part.Truncates);
                session.DelayReleases(mayHaveDraft ? EndDraftsAsync(session.Id) : Task.CompletedTask);
            }

            scope.Deadline.SetRemaining(mayWaitLong ? remaining : scope.Remaining);
            if (outcomes is { Restart: not null, Results.IsEmpty: true })
            {
                session.TakeBackStatement();
            }

            await AwaitAsync(session.EndStatementAsync(keepsLocks: !outcomes.Results.IsEmpty || KeepsLocks(outcomes.Error, isHere)));
        }

        // The client must learn the outcome of its writes. Its connection ends after that.
        var isDecided = commitsWrites && outcomes is { Restart: null, Error: null or { Kind: GeoErrorKind.OutcomeUnknown } };
        return !isDecided && Ending is { } lost ? new([], lost) : outcomes;
    }

    // As in PostgreSQL, a lock of the session outlasts an error of its statement. After a failure of the store, the client cannot know it.
    private static bool KeepsLocks(GeoError? error, bool isHere) => error is null or { Code: SqlErrors.Code }
        || LockErrors.IsDeadlock(error) || LockErrors.IsUnavailable(error) || (isHere && SqlErrors.State(error) == SqlStates.QueryCanceled);

    private static SessionQuery With(SessionQuery query, SqlAdvisoryClaim claim) =>
        query with { Sql = query.Sql with { Connection = query.Sql.Connection! with { Advisory = claim } } };

    // A session whose locks are lost is ended, and so is a link with locks that this node had before a restart.
    private AdvisorySession? FindSession()
    {
        if (_core.Advisory.Find(_link) is { } session)
        {
            return _core.Advisory.Check(session) ? session : null;
        }

        if (_link.HasAdvisoryLocks)
        {
            _link.End(AdvisoryErrors.Lost);
        }

        return null;
    }

    // Without rows, a draft is published after its confirmation, and no intent makes the next holder wait for that.
    private async Task EndDraftsAsync(long session)
    {
        while (await _core.RefreshSystemAsync(_core.Host.NewRequest(s_releaseTime)) is not null)
        {
            await Task.Delay(s_releaseTime, _core.Host.Time);
        }

        foreach (var id in _core.View.Drafts.Values.Where(draft => draft.AdvisorySession == session).Select(static draft => draft.Id))
        {
            while (_core.View.Drafts.ContainsKey(id))
            {
                await sql.Drafts.Recovery.EndAsync(id);
            }
        }
    }

    // Releases the locks of the transactions and savepoints that have ended.
    private async ValueTask FollowAsync()
    {
        var hasDiscarded = state.TakeHasDiscarded();
        if (FindSession() is not { } session)
        {
            return;
        }

        (session.Idle, session.RunsOn) = (null, NodeOfBlock);
        await AwaitAsync(hasDiscarded || _link.IsClosing ? session.ReleaseAllAsync() : session.ReturnToAsync(state.AdvisoryLevel));
        if (session.IsEmpty && (state.Session.Block is null || _link.IsClosing))
        {
            await _core.Advisory.EndAsync(session, reason: null);
        }
    }

    // A terminated connection has little time for its last answers. Only its rollback waits.
    private Task AwaitAsync(Task release) => release.IsCompleted ? release
        : _link is { Ending: not null, IsClosing: false } ? Task.CompletedTask
        : Task.WhenAny(release, Task.Delay(s_releaseTime, _core.Host.Time));
}
