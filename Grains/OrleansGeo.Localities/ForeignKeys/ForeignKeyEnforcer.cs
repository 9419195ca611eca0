namespace OrleansGeo.Localities;

/// <summary>
/// Enforces foreign keys for the unchecked writes of a transaction, on every path. It first executes the actions, level by level, and then
/// checks the result, unless the triggers of a statement need a <see cref="KeyQueue"/>. It leaves the checks of deferred keys to
/// <see cref="CheckDeferredAsync"/>. <see cref="RowFollowing"/> first places the rows of the writes, and then those of each action.
/// <para>
/// <b>No race leaves an orphan.</b> The commit of a new child requires that its parent exists at the commit timestamp
/// (<see cref="RequiredParents"/>). That is a read, so a deletion of the parent commits later. The deletion has scanned the span of the
/// children, which its commit checks again, and so it meets the child. Usually <see cref="ParentLocks"/> let one of them wait instead.
/// </para>
/// </summary>
internal sealed class ForeignKeyEnforcer(GatewayServices core, TransactionReads transactionReads, RowReads rowReads)
{
    private const int RowsOnThreadMax = KeySteps.RowsOnThreadMax;

    private readonly KeySteps _steps = new(core, transactionReads, rowReads);

    /// <summary>Fires the triggers of actions, and its owner finishes it. If it is null, the first such action begins a run.</summary>
    public ITriggerRun? Triggers { get; init; }

    /// <summary>True if actions fire no triggers, as for a TRUNCATE, which has no children left.</summary>
    public bool SkipsTriggers { get; init; }

    /// <summary>Chooses the keys whose parents may be deleted without an action or a check. They must not be published as valid.</summary>
    public Predicate<ForeignKey>? Ignores { get; init; }

    /// <summary>Applies the writes of a step with the actions that they cause; or applies none, and returns the error.</summary>
    public async Task<GeoError?> WriteAsync(
        RequestState scope, TransactionState transaction, StepWrite[] writes, string caller, bool mayDefer)
    {
        var (before, isMade) = (transaction.Writes, false);
        try
        {
            var error = (await _steps.Writer.WriteAsync(scope, transaction, writes, caller))?.Error;
            if (error is null && await EnforceAsync(scope, transaction, caller, mayDefer: mayDefer) is { } fault)
            {
                error = fault.Cause is { } cause ? TransactionRefusals.Write(cause, fault.Whole) : fault.Error;
            }

            isMade = error is null;
            return error;
        }
        finally
        {
            transaction.Writes = isMade ? transaction.Writes : before;
        }
    }

    /// <summary>Does the same for writes that fire triggers. The caller must make the deferred checks before its commit.</summary>
    public async Task<ForeignKeyFault?> WriteWithTriggersAsync(
        RequestState scope, TransactionState transaction, (StepWrite Step, RowWrite Given)[] writes, string caller)
    {
        var (before, isMade, triggers) = (transaction.Mark, false, core.BeginTriggers(scope, transaction));
        var writer = new TriggeredWriter(_steps, scope, transaction, triggers, caller);
        var enforcer = new ForeignKeyEnforcer(core, transactionReads, rowReads) { Triggers = triggers };
        try
        {
            var fault = await writer.WriteAsync(writes)
                ?? await enforcer.EnforceAsync(scope, transaction, caller, mayDefer: true)
                ?? await writer.FinishAsync([.. writes.Select(static one => one.Step)]);
            isMade = fault is null;
            return fault;
        }
        finally
        {
            transaction.ReturnTo(isMade ? transaction.Mark : before);
        }
    }

    /// <summary>Returns null if the foreign keys hold. Otherwise the caller must undo the unchecked writes, or never commit.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    /// <param name="isStatement">Whether the writes are those of one statement of SQL, which has PostgreSQL's order of actions.</param>
    /// <param name="mayDefer">Whether <see cref="CheckDeferredAsync"/> follows before the commit.</param>
    public async Task<ForeignKeyFault?> EnforceAsync(
        RequestState scope, TransactionState transaction, string caller, bool isStatement = false, bool mayDefer = false)
    {
        if (transaction.Writes.Unchecked.IsEmpty)
        {
            return null;
        }

        if (await _steps.Following.RunAsync(scope, transaction) is { } misplaced)
        {
            return misplaced;
        }

        if (isStatement && Triggers is { } triggers && new KeyQueue(core, _steps, scope, transaction, triggers, caller) is var queue
            && !await queue.ExchangesValuesAsync())
        {
            return await queue.RunAsync();
        }

        var deferred = mayDefer ? transaction.Writes.Deferred : null;
        if (NearCascade.TryBegin(scope.View, transaction.Writes, core.Host.Self.Region) is { } near)
        {
            var before = transaction.Mark;
            var fault = await RunAsync(scope, transaction, caller, isStatement, deferred, near);
            if (fault is { Cause: null })
            {
                return fault;
            }

            (var isComplete, GeoError? error) = (!near.IsAbandoned, null);
            if (!near.IsAbandoned && !PlantedBug.Is(NearCascade.BugSkipsOtherRegions))
            {
                (isComplete, error) = await _steps.Children.ScanOtherRegionsAsync(scope, transaction, near);
            }

            if (isComplete || error is { Kind: not GeoErrorKind.TooLarge })
            {
                return error is null ? fault : new(error);
            }

            transaction.ReturnTo(before);
        }

        return await RunAsync(scope, transaction, caller, isStatement, deferred, near: null);
    }

    /// <summary>Makes the deferred checks of some keys. Returns null if they hold; otherwise they stay pending.</summary>
    public async Task<ForeignKeyFault?> CheckDeferredAsync(RequestState scope, TransactionState transaction, Predicate<ForeignKey> isDue)
    {
        var (view, writes) = (scope.View, transaction.Writes);
        var due = writes.Deferred.Pending.FindAll(one => isDue(one.Key));
        if (due.IsEmpty)
        {
            return null;
        }

        if (await core.RunAsync(due.Sum(static one => one.Count) > RowsOnThreadMax, () => DueChecks.Of(view, transaction, due))
            is not var (losses, wanted))
        {
            return new(GatewayServices.Outdated);
        }

        ForeignKeyFault? orphan = null;
        for (var i = 0; i < losses.Count && orphan is null; i++)
        {
            losses[i].Key.AddTo(scope);
            orphan = await _steps.FindChildAsync(scope, transaction, losses[i].Key, losses[i].Parents);
        }

        // As in PostgreSQL, the error is that of the earlier write.
        var fault = orphan;
        if (orphan is not { Cause: null })
        {
            var earlier = orphan is null ? wanted : wanted.FindAll(one => one.Cause < orphan.Cause);
            fault = await _steps.Parents.RequireAsync(scope, transaction, earlier) ?? orphan
                ?? await new LocalChildrenWatch(core, _steps, scope, transaction).CheckDeferredAsync(wanted);
        }

        transaction.Writes = fault is null ? transaction.Writes.With(writes.Deferred.Without(isDue)) : writes;
        return fault?.Violated is { } violated && due.Exists(one => one.IsOfDisabledTriggers && ForeignKeyName.Of(one.Key) == violated)
            ? fault.DespiteDisabledTriggers()
            : fault;
    }

    private async Task<ForeignKeyFault?> RunAsync(
        RequestState scope, TransactionState transaction, string caller, bool isStatement, DeferredChecks? deferred, NearCascade? near)
    {
        var written = await _steps.TakeEffectsAsync(transaction, writes => RowEffect.Of(writes, isStatement));
        var (effects, losses) = (written.ToList(), new List<(ForeignKey Key, LostParent[] Parents)>());
        var (moved, order) = (new MovedChildren(effects, effects.Count), new ActionOrder(transaction, written, deferred));

        // Two keys may change one row in turn. Its children must follow both changes, so the writes of each action are a step of their own.
        var steps = new Queue<(RowEffect[] Effects, int Depth)>([(written, 0)]);
        var triggers = Triggers;
        while (steps.TryDequeue(out var step))
        {
            if (step.Depth > GeoLimits.CascadeDepthMax)
            {
                return ForeignKeyFault.TooDeep(step.Effects[0].Cause);
            }

            // Replicas of this node answer at once. Without a pause, all steps would be one piece of work.
            if (step.Depth > 0)
            {
                await Task.Yield();
            }

            var view = scope.View;
            var isLarge = step.Effects.Length > RowsOnThreadMax;
            var lost = await core.RunAsync(isLarge, () => LostParent.Of(view, step.Effects));
            foreach (var (key, parents) in Ignores is null ? lost : lost.FindAll(one => !Ignores(one.Key)))
            {
                losses.Add((key, parents));
                if (await KeySteps.LockAsync(scope, transaction, key, parents) is { } unlocked)
                {
                    return unlocked;
                }

                // A trigger must not run in an attempt that may be undone.
                var fired = SkipsTriggers || scope.Options.SkipsTriggers || !key.FiresTriggers(parents) ? null
                    : triggers ??= core.BeginTriggers(scope, transaction);
                near?.IsAbandoned |= fired is not null;
                if ((await ActAsync(scope, transaction, (key, parents), moved, order, caller, near, fired)
                    ?? await _steps.Following.RunAsync(scope, transaction)) is { } refused)
                {
                    return refused;
                }

                if (!transaction.Writes.Unchecked.IsEmpty)
                {
                    var made = await _steps.TakeEffectsAsync(transaction, writes => order.End(RowEffect.Of(writes, isStatement: true)));
                    effects.AddRange(made);
                    steps.Enqueue((made, step.Depth + 1));
                }
            }
        }

        // The statements of triggers may have deferred further checks.
        deferred = deferred is null ? null : transaction.Writes.Deferred;
        var violation = await FindOrphanAsync(scope, transaction, losses, effects, deferred)
            ?? await RequireParentsAsync(scope, transaction, losses, effects, deferred);
        if (violation is not null || triggers == Triggers)
        {
            return violation;
        }

        return TriggerErrors.FaultOf(await triggers!.FinishAsync(), written[0].Cause);
    }

    // All children are found before the first is changed, because one parent may have taken the values of another.
    private async Task<ForeignKeyFault?> ActAsync(
        RequestState scope, TransactionState transaction, (ForeignKey Key, LostParent[] Parents) loss, MovedChildren moved,
        ActionOrder order, string caller, NearCascade? near, ITriggerRun? triggers)
    {
        var (key, lost) = loss;
        var parents = Array.FindAll(lost, parent => parent.ChangesChildren(key));
        if (parents.Length == 0)
        {
            return null;
        }

        var (actions, rowsMax) = (new ChildActions(key, caller), near is null ? transaction.Limits.RowsMax : NearCascade.RowsMax);
        var (children, error) = await _steps.Children.FindAsync(
            scope, transaction, key, parents, rowsMax + 1, actions.NeedsWholeRows(parents), near: near);
        near?.IsAbandoned |= children.Count > rowsMax;
        if ((error ?? (children.Count > rowsMax || near is { IsAbandoned: true } ? KeySteps.TooManyRows(transaction) : null))
            is { } unread)
        {
            return ForeignKeyFault.Of(key, unread, parents[0].Cause);
        }

        if (children.Count > 0 && Array.Exists(lost, static parent => parent.Next is not null))
        {
            await core.RunAsync(transaction.Writes.Count > RowsOnThreadMax, () => moved.RemoveFrom(children, key, lost));
        }

        var isLarge = children.Count > RowsOnThreadMax || (children.Count > 0 && transaction.Writes.Count > RowsOnThreadMax);
        if (await core.RunAsync(isLarge, () => order.Begin(key, children) ?? actions.Add(children)) is { } invalid)
        {
            return invalid;
        }

        return await _steps.WriteAsync(scope, transaction, (key, parents), actions, caller, triggers);
    }

    private async Task<ForeignKeyFault?> FindOrphanAsync(
        RequestState scope, TransactionState transaction, List<(ForeignKey Key, LostParent[] Parents)> losses, List<RowEffect> effects,
        DeferredChecks? deferred)
    {
        var kept = new List<(ForeignKey Key, LostParent[] Parents)>();
        foreach (var (key, lost) in losses)
        {
            var parents = await core.RunAsync(
                lost.Length > RowsOnThreadMax,
                () => Array.FindAll(lost, parent => deferred?.Defers(key, parent) != true && parent.MustHaveNoChildren(transaction, key)));
            if (parents.Length == 0)
            {
                continue;
            }

            if (await _steps.FindChildAsync(scope, transaction, key, parents) is { } fault)
            {
                return fault;
            }

            kept.Add((key, parents));
        }

        if (kept.Count == 0)
        {
            return null;
        }

        return await core.RunAsync(effects.Count > RowsOnThreadMax, () => ActionOrder.FindLateAction(kept, effects));
    }

    // It also notes the deferred checks of both directions.
    private async Task<ForeignKeyFault?> RequireParentsAsync(
        RequestState scope, TransactionState transaction, List<(ForeignKey Key, LostParent[] Parents)> losses, List<RowEffect> effects,
        DeferredChecks? deferred)
    {
        var view = scope.View;
        var (wanted, next) = await core.RunAsync(
            effects.Count > RowsOnThreadMax,
            () => (WantedParent.Of(view, effects, deferred),
                deferred is null ? transaction.Writes.Deferred : deferred.WithLosses(losses).WithChildren(view, effects)));
        if (wanted is null || next is null)
        {
            return new(GatewayServices.Outdated);
        }

        transaction.Writes = transaction.Writes.With(next);
        var fault = await _steps.Parents.RequireAsync(scope, transaction, wanted);
        if (fault is not null || deferred is not null)
        {
            return fault;
        }

        // This caller has checked the deferred keys at once.
        var watch = new LocalChildrenWatch(core, _steps, scope, transaction);
        return await watch.CheckDeferredAsync(wanted.Where(parent => watch.IsDeferred(parent.Key)));
    }
}
