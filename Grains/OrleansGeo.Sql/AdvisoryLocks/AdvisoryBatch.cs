using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Lets the <see cref="AdvisorySession"/> of a connection follow one batch: its statements, savepoints and transactions.</summary>
internal sealed class AdvisoryBatch(GatewayServices core, RequestState scope, ExecuteSqlBatch request, SessionState state)
{
    // A release that takes longer continues in the background.
    private static readonly TimeSpan s_releaseTime = TimeSpan.FromSeconds(3);

    private readonly SqlSessionLink _link = request.Batch.Session.Link!;

    // Null while the session continues.
    private GeoError? Ending
    {
        get
        {
            // A link with locks that this node does not know was made before a restart.
            if (_link.HasAdvisoryLocks && !(core.Advisory.Find(_link) is { } session && core.Advisory.Check(session)))
            {
                _link.End(AdvisoryErrors.Lost);
            }

            return _link.Ending;
        }
    }

    /// <summary>Call it before each action.</summary>
    /// <exception cref="StoreFailedException">The session has ended, and the action is not one of its rollback.</exception>
    public async ValueTask BeforeAsync(SessionAction action)
    {
        await FollowAsync();
        StepErrors.Require(action is SessionAction.Parse or SessionAction.Define && !_link.IsClosed ? Ending : null);
    }

    /// <summary>Call it after the last action.</summary>
    public async ValueTask EndAsync()
    {
        await FollowAsync();
        core.Advisory.Find(_link)?.Idle = SessionSettings.DurationOf(state.Changed, SessionSettings.IdleTimeout) is { } timeout
            ? (core.Host.Time.GetTimestamp(), timeout)
            : null;
    }

    /// <summary>Returns a LOCK TABLE whose wait counts as one of the session in the search for deadlocks.</summary>
    public SessionQuery WithClaim(SessionQuery locking) =>
        core.Advisory.Find(_link) is { } session ? With(locking, session.BeginStatement(level: 0)) : locking;

    /// <summary>Executes statements with the locks of the session. One that calls their functions is the only one.</summary>
    public async ValueTask<QueryOutcomes> RunAsync(SessionAction.Run run, SessionTransaction transaction)
    {
        var calls = run.Queries is [{ Part.CallsAdvisoryFunctions: true }];
        if (Ending is { } ending)
        {
            return new([], ending);
        }

        if ((core.Advisory.Find(_link) ?? await BeginAsync(run)) is not { } session)
        {
            return await transaction.RunAsync(run);
        }

        var (block, remaining) = (state.Block, scope.Remaining);
        var commitsWrites = run.Commit != CommitCause.None && (block.HasWritten || Array.Exists(run.Queries, static query => query.Writes));
        var isHere = session.RunsOn == core.Host.Self.Id;

        // A tool for migrations waits for as long as the migration of another takes.
        var mayWaitLong = calls && isHere && !commitsWrites
            && run.Queries[0].Part.Statements[0] is QueryStatement { Query: SelectSyntax { From: null } };
        scope.SetRemaining(mayWaitLong ? DefinitionRunner.TimeMax : remaining);
        var claim = session.BeginStatement(calls ? state.BeginAdvisoryStatement() : 0);
        QueryOutcomes outcomes = new([], BlockErrors.CommitUnknown);
        try
        {
            outcomes = await transaction.RunAsync(run with { Queries = Array.ConvertAll(run.Queries, query => With(query, claim)) });
        }
        finally
        {
            if (run.Commit != CommitCause.None && outcomes.Error is { Kind: GeoErrorKind.OutcomeUnknown })
            {
                session.ForbidSentCommits();
            }

            scope.SetRemaining(mayWaitLong ? remaining : scope.Remaining);
            await AwaitAsync(session.EndStatementAsync(keepsLocks: !outcomes.Results.IsEmpty || KeepsLocks(outcomes.Error, isHere)));
        }

        // The client must learn what has become of its writes. Its connection ends after that.
        var isDecided = commitsWrites && outcomes.Error is null or { Kind: GeoErrorKind.OutcomeUnknown };
        return !isDecided && Ending is { } lost ? new([], lost) : outcomes;
    }

    // As in PostgreSQL, a lock of the session outlasts an error of its statement. After a failure of the store, the client cannot know it.
    private static bool KeepsLocks(GeoError? error, bool isHere) => error is null or { Code: SqlErrors.Code }
        || LockErrors.IsDeadlock(error) || LockErrors.IsUnavailable(error) || (isHere && SqlErrors.State(error) == SqlStates.QueryCanceled);

    private static SessionQuery With(SessionQuery query, SqlAdvisoryClaim claim) =>
        query with { Sql = query.Sql with { Connection = query.Sql.Connection! with { Advisory = claim } } };

    // Releases the locks of the transactions and savepoints that have ended.
    private async ValueTask FollowAsync()
    {
        var hasDiscarded = state.TakeHasDiscarded();
        if (Ending is not null || core.Advisory.Find(_link) is not { } session)
        {
            return;
        }

        (session.Idle, session.RunsOn) = (null, new(state.Session.Block?.Transaction?.Node ?? core.Host.Self.Id.Value));
        await AwaitAsync(hasDiscarded || _link.IsClosed ? session.ReleaseAllAsync() : session.ReturnToAsync(state.AdvisoryLevel));
        if (session.IsEmpty && (state.Session.Block is null || _link.IsClosed))
        {
            await core.Advisory.EndAsync(session, reason: null);
        }
    }

    // Returns null if the statements take no lock, and until all nodes are upgraded.
    private async ValueTask<AdvisorySession?> BeginAsync(SessionAction.Run run)
    {
        if (run.Queries is not [{ Part.AdvisoryUse: AdvisoryUse.Takes }])
        {
            return null;
        }

        await core.RequireVersionAsync(scope, ClusterVersion.Third, "a statement takes an advisory lock", "sql");
        return core.View.Version < ClusterVersion.Third ? null : core.Advisory.Add(_link, request.Database);
    }

    private Task AwaitAsync(Task release) =>
        release.IsCompleted ? release : Task.WhenAny(release, Task.Delay(s_releaseTime, core.Host.Time));
}
