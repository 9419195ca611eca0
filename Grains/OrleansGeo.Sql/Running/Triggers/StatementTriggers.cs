using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>Fires the triggers for one run of a statement, on its thread. See docs/adr/0081.</summary>
internal sealed class StatementTriggers(PartRun run, PreparedQuery query, QueryCalls calls) : ITriggerHost, IDisposable
{
    private readonly TriggerQueue _queue = new(calls.Stack, run.Prepared.Context)
    {
        Views = query.ViewWrites.Select(static write => write.Table),
    };

    // Foreign keys are cheaper if they work on sets. The tables of EXECUTE and of further triggers are not known.
    private bool MayNoticeKeys => run.Prepared.Plan is var plan && (plan.ActionsFireTriggers || (_queue.HasWaiting
        && (plan.Routines!.Effects.HasFlag(CodeEffects.ChangesSchema)
            || plan.Routines.Tables.Any(static table => !table.Spec.Triggers.IsEmpty || !RowLayout.Of(table).References.IsEmpty))));

    public static TableEvent ChangeOf(TriggeredWrite write) => new(StoreCatalog.InfoOf(write.Table), write.Event, write.Columns);

    // In PostgreSQL too, no table is truncated before the last of these triggers.
    public ValueTask BeginAsync(TriggeredWrite write, PendingChanges changes) =>
        _queue.BeginAsync(ChangeOf(write), CallerFor(query.Truncates ? null : changes));

    public async ValueTask<SqlValue> CallAsync(TriggerCall call, SqlValue[] arguments, PendingChanges changes)
    {
        var (change, handle, width) = (ChangeOf(call.Write), arguments[0], call.Write.Table.Columns.Length);
        var old = change.Kind == TriggerEvent.Insert ? null : arguments[1..(1 + width)];
        var next = change.Kind == TriggerEvent.Delete ? null : arguments[^width..];
        if (!call.IsBefore)
        {
            await _queue.NoteRowAsync(change, old, next, changes.Count - 1, CallerFor(changes));
            return SqlValue.True;
        }

        // The write skips or refuses a row that it meets again.
        if (old is null || !changes.IsChanged(call.Write.Table, handle))
        {
            RequireUnchanged(change.Table, handle);
            if (!await _queue.FireBeforeAsync(change, old, next, CallerFor(changes, query.WritesOnce)))
            {
                return SqlValue.Null;
            }

            RequireUnchanged(change.Table, handle);
        }

        return SqlValue.Array(next ?? []);
    }

    public ValueTask EndAsync(TriggeredWrite write, PendingChanges changes) =>
        _queue.NoteEndAsync(ChangeOf(write), changes.Count - 1, CallerFor(query.Truncates ? null : changes));

    /// <summary>Enforces the foreign keys, and fires the AFTER triggers. Call it when the transaction has all changes.</summary>
    public async ValueTask FinishAsync(TransactionAccess transaction)
    {
        if (transaction.HasUncheckedWrites)
        {
            await calls.Thread.OnGatewayAsync(() => query.Truncates ? transaction.EndTruncationAsync()
                : MayNoticeKeys ? transaction.EndWithTriggersAsync(new WriteTriggers(run, transaction, _queue))
                : transaction.EndStatementAsync());
        }

        calls.AllowsOwnTables = true;
        await _queue.FireAfterAsync((function, arguments) => CodeHost.CallAsync(calls, function, arguments));
    }

    public void Dispose() => _queue.Dispose();

    private TriggerCaller CallerFor(PendingChanges? changes, bool mayWriteTable = false) =>
        (function, arguments) => calls.CallAsync(function, arguments, changes, mayWriteTable);

    private void RequireUnchanged(TableDescriptor table, SqlValue handle)
    {
        if (!handle.IsNull && RowHandles.KeyOf(handle) is var key && RowMapper.TryKey(table, key, out var name) is null
            && new RowLocations(table, key, name).Places.Any(calls.HaveWritten))
        {
            throw new StoreFailedException(RowErrors.OfRefusal(TriggerErrors.ChangedTwice(table)));
        }
    }
}
