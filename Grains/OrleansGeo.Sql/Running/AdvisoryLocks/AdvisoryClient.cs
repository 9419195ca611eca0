using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The way from a transaction to the advisory locks of its session, on the node that executes the transaction. That node also does the
/// waiting, so that a wait for such a lock is one of the transaction's <see cref="LockHolder"/> in the search for deadlocks.
/// </summary>
internal sealed class AdvisoryClient : IDisposable
{
    /// <summary>Test builds only: a commit does not ask whether its session still has its advisory locks.</summary>
    public const string BugCommitsUnconfirmed = "advisory.commits-unconfirmed";

    private static readonly TimeSpan s_lockTimeout = TimeSpan.FromSeconds(20);

    // Readers wait for the intents of a commit while it asks.
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(3);

    private readonly GatewayServices _core;
    private readonly Func<RowLock?> _proxy;
    private SqlAdvisoryClaim _claim;
    private int _part;

    public AdvisoryClient(GatewayServices core, SqlAdvisoryClaim claim, LockHolder holder)
    {
        (_core, _claim, Holder) = (core, claim, holder);
        _proxy = () => Holder.Waiter is { } waiter ? new(LockHolders.TransactionKey, waiter) : null;
        BeginStatement(claim);
    }

    /// <summary>The row locks of the transaction.</summary>
    public LockHolder Holder { get; set; }

    /// <inheritdoc cref="AdvisorySession.Id"/>
    public long Session => _claim.Session;

    /// <summary>True if the statement has made a call, which must be taken back before it runs again.</summary>
    public bool HasCalled { get; private set; }

    public void BeginStatement(SqlAdvisoryClaim claim)
    {
        Dispose();
        (_claim, _part, HasCalled) = (claim, _part + 1, false);
        _core.Locks.Proxies[AdvisorySessions.ProxyOf(claim.Session)] = _proxy;
        _core.Advisory.NoteRunsOn(claim, _core.Host.Self.Id);
    }

    public void Dispose()
    {
        var name = AdvisorySessions.ProxyOf(_claim.Session);
        if (ReferenceEquals(_core.Locks.Proxies.GetValueOrDefault(name), _proxy))
        {
            _core.Locks.Proxies.Remove(name);
        }
    }

    /// <inheritdoc cref="TransactionState.Fence"/>
    public async Task<GeoError?> ConfirmAsync(RequestState scope)
    {
        if (PlantedBug.Is(BugCommitsUnconfirmed))
        {
            return null;
        }

        return (await AskAsync(scope, new(AdvisoryAction.Confirm))).Error;
    }

    /// <summary>Makes a call, and waits if it asks for that. Returns <see cref="RangeOutcome.AdvisoryAnswer.IsDone"/>.</summary>
    /// <exception cref="StoreFailedException">The call has failed, or may not wait any longer.</exception>
    public async Task<bool> CallAsync(RequestState scope, AdvisoryCall call, TimeSpan? waitMax = null)
    {
        (HasCalled, Holder.Origin) = (true, scope.Whole.Origin);
        call = call with { Part = _part };
        var isDone = true;
        if (call.Wait == AdvisoryWait.None)
        {
            isDone = Require(await AskAsync(scope, call)).IsDone;
        }
        else
        {
            try
            {
                await WaitAsync(scope, call, waitMax);
            }
            finally
            {
                Holder.EndWaiting();
                Holder.IsRepeatable = false;
            }
        }

        // The statement was cancelled before it got the lock, so its client will not release it.
        if (isDone && scope.IsOver && call is { Action: AdvisoryAction.Lock, IsOfTransaction: false })
        {
            await AskAsync(_core.Host.NewRequest(s_callTimeout), call with { Action = AdvisoryAction.Unlock });
            throw new StoreFailedException(SqlErrors.OutOfTime);
        }

        return isDone;
    }

    // A lock that may have been taken is released, so its outcome is never unknown to the client.
    private static RangeOutcome.AdvisoryAnswer Require(RangeOutcome.AdvisoryAnswer answer) => answer.Error switch
    {
        null => answer,
        { Kind: GeoErrorKind.OutcomeUnknown or GeoErrorKind.DeadlineExceeded } late when late != SqlErrors.OutOfTime =>
            throw new StoreFailedException(SqlErrors.WithState(
                GatewayServices.Deadline("the range of advisory locks did not answer in time; no lock was taken"),
                SqlStates.CannotConnectNow)),
        var unexpected when SqlErrors.State(unexpected) == SqlStates.FeatureNotSupported =>
            throw StatementRestart.For(StatementNeeds.TakesLocks, unexpected),
        var error => throw new StoreFailedException(error),
    };

    private async Task WaitAsync(RequestState scope, AdvisoryCall call, TimeSpan? waitMax)
    {
        var began = _core.Host.Time.GetTimestamp();
        var search = Task.FromResult<AdvisoryEntry?>(null);
        for (var isFirst = true; ; isFirst = false)
        {
            var waitMs = LockWaits.NextMs(isFirst, waitMax - _core.Host.Time.GetElapsedTime(began));
            var answer = Require(await AskAsync(scope, call with { WaitMs = waitMs }));
            if (answer.IsDone)
            {
                return;
            }

            if (_core.Host.Time.GetElapsedTime(began) >= waitMax)
            {
                throw new StoreFailedException(LockErrors.AdvisoryTimedOut(call.Lock));
            }

            // The search runs during the next wait, so that a lock that is granted meanwhile is used at once.
            AdvisoryEntry? inCycle = null;
            if (search.IsCompleted && await search is { } found && answer.Blockers.Contains(found))
            {
                inCycle = found;
            }

            if (inCycle is { IsGranted: true })
            {
                throw new StoreFailedException(LockErrors.AdvisoryDeadlock(call.Lock));
            }

            call = call with { Wait = inCycle is null ? AdvisoryWait.Queue : AdvisoryWait.Overtake };
            search = search.IsCompleted && !answer.Blockers.IsEmpty ? SearchAsync(call.Lock, answer.Blockers) : search;
        }
    }

    // Follows any one of the blockers, and returns it if this transaction is the victim of a deadlock with it.
    private async Task<AdvisoryEntry?> SearchAsync(AdvisoryId id, ImmutableArray<AdvisoryEntry> blockers)
    {
        var blocker = blockers[_core.Host.Prng.Below(blockers.Length)];
        var awaited = new RowLock(AdvisoryKeys.Awaited(id), blocker.Owner);

        // A waiter that only other waiters keep back is the preferred victim, because it can overtake them instead of failing.
        Holder.IsRepeatable = !blocker.IsGranted;
        Holder.NoteWaiting([awaited], LockStrength.Update);
        var isVictim = await _core.Locks.IsVictimAsync(Holder, awaited, _core.Host.Self.Id);
        return isVictim ? blocker : null;
    }

    private async Task<RangeOutcome.AdvisoryAnswer> AskAsync(RequestState scope, AdvisoryCall call)
    {
        if (scope.IsOver)
        {
            return new(IsDone: false, SqlErrors.OutOfTime);
        }

        var (node, request) = (new NodeId(_claim.Node), new RangeOperation.CallAdvisorySession(_claim, call));
        var timeout = scope.Fork(call.Action == AdvisoryAction.Lock ? s_lockTimeout : s_callTimeout).Remaining;
        var sent = await _core.Host.CallAsync(node, SystemKeys.RangeId, request, timeout, scope.Cancellation);
        var answer = sent.Outcome as RangeOutcome.AdvisoryAnswer;
        scope.Cost.AddHops(sent.Path);
        scope.Cost.AddHops(answer?.Path);
        return answer ?? new(IsDone: false, scope.IsOver ? SqlErrors.OutOfTime : AdvisoryErrors.Unconfirmed);
    }
}
