namespace OrleansGeo.Localities;

/// <summary>
/// A transaction whose caller has read its rows before, at any timestamps. These reads are never refreshed. They guard the commit, which
/// fails if one of them has changed; the caller then reads again.
/// </summary>
internal sealed class GuardedTransaction(string database, TransactionLimits limits)
{
    public TransactionState State { get; } = new(new(NodeId.None, 0, []), database, new()) { Limits = limits, EndsWithRequest = true };

    /// <summary>Writes that fire triggers. <see cref="EnforceAsync"/> applies them, because triggers read further rows.</summary>
    public (StepWrite Step, RowWrite Given)[]? Triggered { get; set; }

    /// <summary>The writes of the commit, in the order in which they were made.</summary>
    public IEnumerable<KeyWrite> Writes =>
        State.Writes.OrderBy(static write => write.Value.Order).Select(write => State.WriteOf(write.Key, write.Value)).OfType<KeyWrite>();

    /// <summary>The checks of the commit.</summary>
    public IEnumerable<KeyCheck> Checks =>
        State.Reads.Rows.OrderBy(static row => row.Key).Select(static row => KeyCheck.AsFound(row.Key, row.Value.Version));

    /// <summary>Lets the commit require that a stored key is as it was found. If it was not read, it must be absent.</summary>
    public void Guard(Key place, TableDescriptor table, ImmutableArray<Datum> row, FoundValue? found) => State.Reads.AddRow(
        place, new(table.Spec.Name, row, found?.Version ?? HlcTimestamp.Zero) { IsGuard = true }, found?.Value);

    /// <summary>Does the same for the index entries that a step needs, and applies its entries.</summary>
    public WriteFault? ApplyEntries(WritePlanner planner, IEnumerable<NeededEntry> needed, IReadOnlyDictionary<Key, FoundValue> found)
    {
        foreach (var entry in needed)
        {
            Guard(entry.Key, entry.Table, entry.Row, found.GetValueOrDefault(entry.Key));
        }

        return planner.ApplyEntries(found);
    }

    /// <summary>Enforces foreign keys. If that fails without a fault, rows have changed, and the caller must read them again.</summary>
    public async Task<(bool IsDone, ForeignKeyFault? Fault)> EnforceAsync(
        GatewayServices core, TransactionReads transactionReads, RowReads rowReads, RequestState scope)
    {
        Key[] guards = [.. State.Reads.Rows.Keys.Order()];
        var enforcer = new ForeignKeyEnforcer(core, transactionReads, rowReads);
        var caller = scope.Options.Region ?? core.Host.Self.Region;
        ForeignKeyFault? fault;
        if (Triggered is null)
        {
            fault = await enforcer.EnforceAsync(scope, State, caller);
        }
        else
        {
            fault = await enforcer.WriteWithTriggersAsync(scope, State, Triggered, caller);
        }

        if (fault is null && !State.Writes.Deferred.Pending.IsEmpty)
        {
            // The cause of a deferred check may be a position in the statement of a trigger.
            fault = await enforcer.CheckDeferredAsync(scope, State, static _ => true);
            fault = fault?.Cause is null ? fault : fault with { Cause = 0 };
        }

        if (fault is null && State.UsesKeyBlocks
            && await new KeyBlockReads(core, new(core, transactionReads), scope, State).SettleAsync() is { } unsettled)
        {
            fault = new(unsettled);
        }

        if (fault is null)
        {
            return (true, null);
        }

        // A refusal counts only if the rows are still the same at its timestamp.
        var error = fault.Error;
        if (fault.Cause is not null)
        {
            (var now, error) = await new OpenReads(core, transactionReads).ReadStoredAsync(scope, State, guards);
            if (now is not null)
            {
                return (false, Array.TrueForAll(guards, key => now[key].Version == State.Reads.Rows[key].Version) ? fault : null);
            }
        }

        return (false, error!.Code == OpenTransactionErrors.ConflictCode ? null : new(error));
    }
}
