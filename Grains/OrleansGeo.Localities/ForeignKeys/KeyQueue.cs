namespace OrleansGeo.Localities;

/// <summary>
/// Enforces the foreign keys of a statement whose triggers could notice their order. As in PostgreSQL, each changed row has its turn, for
/// its keys and its AFTER triggers, and the rows that an action changes join the queue. A cause is here the position of a row in it. The
/// caller fires the triggers that follow the last key.
/// </summary>
internal sealed class KeyQueue(
    GatewayServices core, KeySteps steps, RequestState scope, TransactionState transaction, ITriggerRun triggers, string caller)
{
    // No statement has so many rows of its own.
    private const int FirstOfActions = 1 << 30;

    private readonly Queue<List<Step>> _waiting = new();

    // The tables in which actions have given rows other parents.
    private readonly HashSet<long> _reassigned = [];
    private int _next = FirstOfActions;

    /// <summary>
    /// True if a parent has taken the values of a later one. PostgreSQL refuses that as a duplicate. Here its children would follow both
    /// in turn, so the actions must work on sets.
    /// </summary>
    public async ValueTask<bool> ExchangesValuesAsync()
    {
        var (view, writes) = (scope.View, transaction.Writes);
        return writes.Unchecked.Count > 1 && await core.RunAsync(
            writes.Unchecked.Count > KeySteps.RowsOnThreadMax,
            () => LostParent.Of(view, RowEffect.Of(writes, isStatement: true)).Exists(static loss => AreExchanged(loss.Key, loss.Parents)));
    }

    /// <summary>Returns null if the foreign keys hold.</summary>
    public async Task<ForeignKeyFault?> RunAsync()
    {
        var fault = await EnqueueAsync(depth: 0);
        while (fault is null && _waiting.TryDequeue(out var group))
        {
            for (var i = 0; i < group.Count && fault is null; i++)
            {
                // Replicas of this node answer at once. Without a pause, all rows would be one piece of work.
                await Task.Yield();
                fault = TriggerErrors.FaultOf(await triggers.FireUntilAsync(group[i].Position), group[i].Position);
                if (group[i] is Loss loss)
                {
                    fault ??= await ReleaseAsync(loss);
                }
                else
                {
                    fault ??= await RequireAsync(((Check)group[i]).Parent);
                }
            }
        }

        return fault;
    }

    private static int PositionOf(LostParent parent) => (int)parent.Turn!.Index;

    private static bool AreExchanged(ForeignKey key, LostParent[] parents)
    {
        var taken = parents.Where(static one => one.Next is not null).ToLookup(static one => RowReferences.NameOf(one.Next), PositionOf);
        return Array.Exists(parents, one => one.ChangesChildren(key)
            && taken[RowReferences.NameOf(one.Values)].Any(position => position < PositionOf(one)));
    }

    // It takes the unchecked writes, notes their deferred checks, and reads for all rows at once.
    private async Task<ForeignKeyFault?> EnqueueAsync(int depth)
    {
        var effects = await steps.TakeEffectsAsync(transaction, static writes => RowEffect.Of(writes, isStatement: true));
        if (effects.Length > 0 && depth > GeoLimits.CascadeDepthMax)
        {
            return ForeignKeyFault.TooDeep(effects[0].Cause);
        }

        var (view, deferred, isLarge) = (scope.View, transaction.Writes.Deferred, effects.Length > KeySteps.RowsOnThreadMax);
        var (losses, wanted, next) = await core.RunAsync(isLarge, () =>
        {
            var lost = LostParent.Of(view, effects);
            List<RowEffect> all = [.. effects];
            return (lost, WantedParent.Of(view, all, deferred), deferred.WithLosses(lost).WithChildren(view, all));
        });
        if (wanted is null || next is null)
        {
            return new(GatewayServices.Outdated);
        }

        transaction.Writes = transaction.Writes.With(next);
        _reassigned.UnionWith(depth == 0 ? [] : wanted.Select(static one => one.Key.Child.Id));
        var keys = new List<(ForeignKey Key, LostParent[] Parents, Search? Ahead)>();
        foreach (var (key, lost) in losses)
        {
            var parents = await core.RunAsync(isLarge, () => Array.FindAll(lost, parent => !deferred.Defers(key, parent)));
            if (await KeySteps.LockAsync(scope, transaction, key, lost) is { } unlocked)
            {
                return unlocked;
            }

            (Search? ahead, GeoError? error) = (null, null);
            if (parents.Length > 1)
            {
                (ahead, error) = await SearchAheadAsync(key, parents);
            }

            if (error is not null)
            {
                return ForeignKeyFault.Of(key, error, parents[0].Cause);
            }

            keys.Add((key, parents, ahead));
        }

        _waiting.Enqueue(await core.RunAsync(isLarge, () => keys
            .SelectMany(one => one.Parents.Select(parent => (Step)new Loss(one.Key, parent, one.Ahead, depth)))
            .Concat(effects.SelectMany(effect => WantedParent.Of(view, [effect], deferred)!).Select(static parent => new Check(parent)))
            .OrderBy(static step => (step.Position, step.Rank)).ToList()));

        // A missing parent counts only in the turn of its child.
        if (wanted.Count > 1 && await steps.Parents.RequireAsync(scope, transaction, wanted) is { IsViolation: false } fault)
        {
            return fault;
        }

        return null;
    }

    // Returns no search if it has not found all children.
    private async Task<(Search? Search, GeoError? Error)> SearchAheadAsync(ForeignKey key, LostParent[] parents)
    {
        var countMax = Array.Exists(parents, parent => parent.ChangesChildren(key)) ? transaction.Limits.RowsMax : 1;
        var (writes, needsWholeRows) = (transaction.Writes, new ChildActions(key, caller).NeedsWholeRows(parents));
        var (children, error) = await steps.Children.FindAsync(scope, transaction, key, parents, countMax, needsWholeRows);
        if (error is not null || children.Count >= countMax)
        {
            return (null, error);
        }

        var search = await core.RunAsync(
            children.Count > KeySteps.RowsOnThreadMax, () => new Search(writes, children.ToLookup(static child => child.Parent)));
        return (search, null);
    }

    // Returns null if the earlier search may be outdated. Only a row whose check is still to come can have become a child of no parent.
    private async ValueTask<List<FoundChild>?> FindKnownAsync(Loss loss)
    {
        var (key, parent, ahead, _) = loss;
        var writes = transaction.Writes;
        if (ahead is null || _reassigned.Contains(key.Child.Id) || writes.Deferred.DefersChildren(key.Child, key.Spec)
            || parent.IsReplaced(transaction, key))
        {
            return null;
        }

        var children = ahead.Children[parent].ToList();
        var areUnchanged = await core.RunAsync(children.Count > KeySteps.RowsOnThreadMax, () => children.TrueForAll(IsUnchanged));
        return areUnchanged ? children : null;

        bool IsUnchanged(FoundChild child) =>
            child.RowIn(key.Child)?.Places.All(place => ReferenceEquals(ahead.Writes.Find(place), writes.Find(place))) == true;
    }

    private async Task<ForeignKeyFault?> ReleaseAsync(Loss loss)
    {
        var (key, parent, _, depth) = loss;
        var children = await FindKnownAsync(loss);
        if (parent.ChangesChildren(key))
        {
            var (actions, rowsMax, error) = (new ChildActions(key, caller), transaction.Limits.RowsMax, default(GeoError));
            if (children is null)
            {
                var needsWholeRows = actions.NeedsWholeRows([parent]);
                (children, error) = await steps.Children.FindAsync(scope, transaction, key, [parent], rowsMax + 1, needsWholeRows);
            }

            if ((error ?? (children.Count > rowsMax ? KeySteps.TooManyRows(transaction) : null)) is { } unread)
            {
                return ForeignKeyFault.Of(key, unread, parent.Cause);
            }

            var fault = await ActAsync(key, parent, actions, children) ?? await steps.Following.RunAsync(scope, transaction)
                ?? await EnqueueAsync(depth + 1);
            if (fault is not null)
            {
                return fault;
            }
        }

        if (children is [] || !parent.MustHaveNoChildren(transaction, key))
        {
            return null;
        }

        return await steps.FindChildAsync(scope, transaction, key, [parent]);
    }

    // The action has a position too, for the triggers that follow it also if it has no children.
    private async Task<ForeignKeyFault?> ActAsync(ForeignKey key, LostParent parent, ChildActions actions, List<FoundChild> children)
    {
        var first = _next;
        _next += children.Count + 1;
        LostParent[] last = [parent with { Cause = _next - 1 }];
        return await core.RunAsync(
                children.Count > KeySteps.RowsOnThreadMax,
                () => actions.Add([.. children.Select((child, i) => child with { Parent = parent with { Cause = first + i } })]))
            ?? await steps.WriteAsync(scope, transaction, (key, last), actions, caller, key.FiresTriggers(last) ? triggers : null);
    }

    // An earlier action or trigger may have deleted the child, or given it another key or other values.
    private async Task<ForeignKeyFault?> RequireAsync(WantedParent wanted)
    {
        var fault = await steps.Parents.RequireAsync(scope, transaction, [wanted]);
        if (fault is not { IsViolation: true })
        {
            return fault;
        }

        var child = await steps.FindChildAsync(scope, transaction, wanted.Key, [new(wanted.Values, Next: null, wanted.Cause)]);
        return child is { IsViolation: true } ? fault : child;
    }

    /// <summary>The work of one key for one row.</summary>
    /// <param name="Position">The position of the row.</param>
    /// <param name="Rank">Orders the steps of that row.</param>
    private abstract record Step(int Position, long Rank);

    private sealed record Loss(ForeignKey Key, LostParent Parent, Search? Ahead, int Depth)
        : Step(PositionOf(Parent), Parent.Turn!.Of(Key).Index);

    private sealed record Check(WantedParent Parent) : Step(Parent.Cause, long.MaxValue);

    /// <summary>The children of several parents, as the transaction saw them when it had some writes.</summary>
    private sealed record Search(WriteBuffer Writes, ILookup<LostParent, FoundChild> Children);
}
