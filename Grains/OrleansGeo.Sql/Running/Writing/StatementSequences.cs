using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The sequences as statements use them, on the gateway's thread. nextval and setval take effect at once, as in PostgreSQL. A restart is a
/// write of the transaction, which then counts on its own until it commits. Errors are thrown.
/// </summary>
/// <param name="run">The request.</param>
/// <param name="transaction">Null for statements that write no table.</param>
internal sealed class StatementSequences(PartRun run, TransactionAccess? transaction)
{
    public async Task<long[]> NextAsync(TableDescriptor table, int column, int count)
    {
        var counter = new SequenceCounter(run.Core, table, column);
        if (RestartedNextOf(counter) is not { } next)
        {
            return await TakeAsync(counter, count);
        }

        SetRestartedNext(counter, next + ((decimal)count * counter.Sequence.Increment), isUncalled: false);
        long[] values = [.. counter.ValuesFrom(next, count)];
        if (values.Length < count)
        {
            throw Refused(counter.Exhausted());
        }

        await AdvanceForRollbackAsync(counter, values);
        return values;
    }

    /// <summary>Sets a sequence as setval does, or restarts it if the value is null.</summary>
    public async Task<bool> SetAsync(TableDescriptor table, int column, long? value, bool isCalled)
    {
        var counter = new SequenceCounter(run.Core, table, column);
        run.Taken.Forget(table, column);
        if (value is not { } given)
        {
            // Other nodes would continue with their cached values, which the sequence reaches again.
            if (counter.Block > 1)
            {
                throw SqlException.Unsupported(
                    "RESTART IDENTITY for a table that is regional by row or a sequence with CACHE", run.Request.Part.Offset);
            }

            Restart(transaction!.State, counter);
            return true;
        }

        if (RestartedNextOf(counter) is null)
        {
            // The end of a draft gives its tables new versions anyway.
            var isCached = counter.Block > 1 && run.Scope.Schema.Draft?.Has(table.Id) != true;
            Require(await run.Core.Sequences.SetAsync(run.Scope, table, column, given, isCalled));
            if (isCached)
            {
                Require(await SequenceCaches.DropAsync(run.Core, run.Scope, table));
            }
        }
        else
        {
            Require(counter.CheckBounds(given));
            SetRestartedNext(counter, counter.NextAfter(given, isCalled), !isCalled);
        }

        foreach (var former in FollowForRollback(counter, given, isCalled))
        {
            if (former.CheckBounds(given) is null)
            {
                Require(await run.Core.Sequences.SetAsync(ScopeOf(former), former.Table, former.Position, given, isCalled));
            }
        }

        return true;
    }

    /// <inheritdoc cref="SequenceCounter.ReadLastAsync"/>
    public async Task<(long Last, bool IsCalled)> ReadAsync(TableDescriptor table, int column)
    {
        var counter = new SequenceCounter(run.Core, table, column);
        if (transaction?.Writes.Find(counter.Key) is { Value: { } restarted })
        {
            return counter.LastOfRestarted(restarted);
        }

        run.Scope.AddTable(table);
        var (last, isCalled, error) = await counter.ReadLastAsync(run.Scope);
        Require(error);
        return (last, isCalled);
    }

    private static StoreFailedException Refused(GeoError error) => new(RowErrors.OfRefusal(error));

    private static void Require(GeoError? error)
    {
        if (error is not null)
        {
            throw Refused(error);
        }
    }

    // The commit sets the next value.
    private static void Restart(TransactionState state, SequenceCounter counter) => state.Writes = state.Writes.With(
        counter.Key, new(counter.Table, [], SequenceCounter.Encode(counter.Sequence.Start), state.Writes.NextOrder) { IsEntry = true });

    // Null unless the transaction has restarted the sequence.
    private decimal? RestartedNextOf(SequenceCounter counter) =>
        transaction?.Writes.Find(counter.Key) is { Value: { } row } ? SequenceCounter.Decode(row) : null;

    private void SetRestartedNext(SequenceCounter counter, decimal next, bool isUncalled)
    {
        var (state, row) = (transaction!.State, SequenceCounter.Encode(next, isUncalled));
        state.Writes = state.Writes.With(counter.Key, state.Writes.Find(counter.Key)! with { Value = row });
    }

    // Returns the stored counters that the caller must still move.
    private IReadOnlyList<SequenceCounter> FollowForRollback(SequenceCounter counter, long value, bool isCalled) =>
        (transaction?.State ?? (run.Scope.Schema.Draft as CatalogDraft)?.Transaction) is { } state
        && RollbackCounters.MayExist(state, counter)
            ? new RollbackCounters(run.Core, state, counter).SetPendingAndFindStored(counter.NextAfter(value, isCalled), !isCalled)
            : Array.Empty<SequenceCounter>();

    // A counter with a narrower type may not reach the value. It cannot hand it out again either.
    private async ValueTask AdvanceForRollbackAsync(SequenceCounter counter, long[] taken)
    {
        if (taken is not [.., var last])
        {
            return;
        }

        var formers = FollowForRollback(counter, last, isCalled: true);
        for (var i = 0; i < formers.Count; i++)
        {
            var (_, error) = await formers[i].AdvanceAsync(ScopeOf(formers[i]), last);
            Require(error is { Kind: not GeoErrorKind.Unprocessable } ? error : null);
        }
    }

    private RequestState ScopeOf(SequenceCounter former)
    {
        var part = run.Scope.Fork();
        part.Schema.ForgetTables();
        part.AddTable(former.Table);
        return part;
    }

    private async Task<long[]> TakeAsync(SequenceCounter counter, int count)
    {
        var (table, column) = (counter.Table, counter.Position);
        var reused = run.Taken.Reuse(table, column, count);
        if (reused.Length == count)
        {
            return reused;
        }

        var (taken, error) = await run.Core.Sequences.NextAsync(run.Scope, table, column, count - reused.Length);
        run.Taken.Add(table, column, taken ?? throw Refused(error!));
        await AdvanceForRollbackAsync(counter, taken);
        return [.. reused, .. taken];
    }
}
