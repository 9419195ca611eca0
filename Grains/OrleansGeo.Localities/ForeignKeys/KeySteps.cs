namespace OrleansGeo.Localities;

/// <summary>The reads and writes of which the enforcement of foreign keys consists, in whichever order.</summary>
internal sealed class KeySteps(GatewayServices core, TransactionReads transactionReads, RowReads rowReads)
{
    /// <summary>More rows are compared beside the gateway's thread. A transaction runs one step at a time, so it stays as it is.</summary>
    public const int RowsOnThreadMax = 128;

    public OpenReads Reads { get; } = new(core, transactionReads);

    public OpenWriter Writer => field ??= new(core, Reads, rowReads);

    public ChildScans Children => field ??= new(core, Reads);

    public ParentReads Parents => field ??= new(core, Reads);

    public RowFollowing Following => field ??= new(core, this);

    public static GeoError TooManyRows(TransactionState transaction) =>
        OpenTransactionErrors.TooMany("writes", "the transaction writes too many rows", transaction.Limits.RowsMax);

    /// <summary>Call it before the children of some parents are sought.</summary>
    public static async ValueTask<ForeignKeyFault?> LockAsync(
        RequestState scope, TransactionState transaction, ForeignKey key, LostParent[] parents)
    {
        key.AddTo(scope);
        if (transaction.Locks?.Keys is { } locks && await locks.LockLostAsync(scope, key, parents) is { } error)
        {
            return ForeignKeyFault.Of(key, error, parents[0].Cause);
        }

        return null;
    }

    /// <summary>Converts the unchecked writes of a transaction, which then has none.</summary>
    public async Task<RowEffect[]> TakeEffectsAsync(TransactionState transaction, Func<WriteBuffer, RowEffect[]> convert)
    {
        var writes = transaction.Writes;
        var effects = await core.RunAsync(writes.Unchecked.Count > RowsOnThreadMax, () => convert(writes));
        transaction.Writes = writes.With([]);
        return effects;
    }

    /// <summary>Applies the writes of an action, and fires their triggers if it gets a run.</summary>
    public async Task<ForeignKeyFault?> WriteAsync(
        RequestState scope, TransactionState transaction, (ForeignKey Key, LostParent[] Parents) loss, ChildActions actions, string caller,
        ITriggerRun? triggers)
    {
        if (triggers is not null)
        {
            var triggered = new TriggeredWriter(this, scope, transaction, triggers, caller);
            return await triggered.ActAsync(loss.Key, loss.Parents, [.. actions.InOrder()]);
        }

        foreach (var (step, writes) in actions.InOrder().Chunk(RowsOnThreadMax).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            var fault = await Writer.WriteAsync(scope, transaction, writes, caller);
            if ((fault?.Error ?? transaction.Limits.Check(transaction.Writes)) is { } refused)
            {
                return ForeignKeyFault.Of(loss.Key, refused, (fault?.WriteIn(writes) ?? writes[0]).Cause!.Value);
            }
        }

        return null;
    }

    /// <summary>Returns null if the parents have no children.</summary>
    public async Task<ForeignKeyFault?> FindChildAsync(
        RequestState scope, TransactionState transaction, ForeignKey key, LostParent[] parents)
    {
        var (children, error) = await Children.FindAsync(scope, transaction, key, parents, countMax: 1, needsWholeRows: false);
        if (error is null && children.Count > 0)
        {
            error = await AwaitRemovalAsync(scope, transaction, key.Child, children[0]);
        }

        return error is not null ? ForeignKeyFault.Of(key, error, parents[0].Cause)
            : children.Count > 0 ? ForeignKeyFault.HasChild(key, children[0].Parent)
            : null;
    }

    // Another transaction may be deleting the child. The statement then begins again.
    private static async Task<GeoError?> AwaitRemovalAsync(
        RequestState scope, TransactionState transaction, TableDescriptor table, FoundChild child)
    {
        if (transaction.Locks is not { } locks || child.RowIn(table) is not { } row)
        {
            return null;
        }

        return (await locks.Keys.ShareRowsAsync(scope, table, row.Places, LockWaiting.Wait)).Error;
    }
}
