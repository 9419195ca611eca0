using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql;

/// <summary>
/// The sequences as statements use them, on the gateway's thread. nextval and setval take effect at once, as in PostgreSQL. A restart is a
/// write of the transaction, which then counts on its own until it commits. Errors are thrown.
/// </summary>
/// <param name="run">The request.</param>
/// <param name="transaction">Null for statements that write no table.</param>
internal sealed class StatementSequences(PartRun run, SqlTransaction? transaction)
{
    public async Task<long[]> NextAsync(TableInfo table, int column, int count)
    {
        var counter = new SequenceCounter(run.Core, table, column);
        if (transaction?.NextOf(counter) is not { } next)
        {
            return await TakeAsync(table, column, count);
        }

        transaction.SetNext(counter, next + ((decimal)count * counter.Sequence.Increment));
        long[] values = [.. counter.ValuesFrom(next, count)];
        return values.Length == count ? values : throw Refused(counter.Exhausted());
    }

    /// <summary>Sets a sequence as setval does, or restarts it if the value is null.</summary>
    public async Task<bool> SetAsync(TableInfo table, int column, long? value, bool isCalled)
    {
        var counter = new SequenceCounter(run.Core, table, column);
        run.Taken.Forget(table, column);
        if (value is not { } given)
        {
            // Other nodes would continue with their cached values, which the sequence reaches again.
            transaction!.SetNext(counter, counter.Block == 1 ? counter.Sequence.Start : throw SqlException.Unsupported(
                "RESTART IDENTITY for a table that is regional by row or a sequence with CACHE", run.Request.Part.Offset));
            return true;
        }

        if (transaction?.NextOf(counter) is null)
        {
            // The end of a draft gives its tables new versions anyway.
            var isCached = counter.Block > 1 && run.Scope.Draft?.Has(table.Id) != true;
            var error = await run.Core.Sequences.SetAsync(run.Scope, table, column, given, isCalled)
                ?? (isCached ? await SequenceCaches.DropAsync(run.Core, run.Scope, table) : null);
            error ??= FormerOf(table, column) is { } former && former.CheckBounds(given) is null
                ? await run.Core.Sequences.SetAsync(ScopeOf(former), former.Table, former.Position, given, isCalled)
                : null;
            return error is null ? true : throw Refused(error);
        }

        transaction.SetNext(
            counter, counter.CheckBounds(given) is { } invalid ? throw Refused(invalid) : counter.NextAfter(given, isCalled));
        return true;
    }

    /// <inheritdoc cref="SequenceCounter.ReadLastAsync"/>
    public async Task<(long Last, bool IsCalled)> ReadAsync(TableInfo table, int column)
    {
        var counter = new SequenceCounter(run.Core, table, column);
        if (transaction?.NextOf(counter) is not null)
        {
            throw SqlException.Unsupported("reading a sequence that its transaction has restarted");
        }

        run.Scope.AddTable(table);
        var (last, isCalled, error) = await counter.ReadLastAsync(run.Scope);
        return error is null ? (last, isCalled) : throw Refused(error);
    }

    private static StoreFailedException Refused(GeoError error) => new(SqlErrors.OfRefusal(error));

    // If the transaction has replaced the table, a rollback returns to this counter. That must not hand out the same values.
    private SequenceCounter? FormerOf(TableInfo table, int column)
    {
        if (table.Lineage is not { } line || run.Scope.Draft is not CatalogDraft draft
            || draft.HoldOf(line.Predecessor)?.Before is not { } former
            || former.ColumnIds.IndexOf(table.ColumnIds[column]) is not (>= 0 and var at))
        {
            return null;
        }

        var (then, now) = (former.Spec.Columns[at], table.Spec.Columns[column]);
        return then.Sequence is not null && then.SequenceGeneration == now.SequenceGeneration
            ? new(run.Core, draft.Usable(former), at)
            : null;
    }

    private RequestState ScopeOf(SequenceCounter former)
    {
        var part = run.Scope.Fork();
        part.ForgetTables();
        part.AddTable(former.Table);
        return part;
    }

    private async Task<long[]> TakeAsync(TableInfo table, int column, int count)
    {
        var reused = run.Taken.Reuse(table, column, count);
        if (reused.Length == count)
        {
            return reused;
        }

        var (taken, error) = await run.Core.Sequences.NextAsync(run.Scope, table, column, count - reused.Length);
        run.Taken.Add(table, column, taken ?? throw Refused(error!));
        if (FormerOf(table, column) is { } former && taken is [.., var last])
        {
            var (_, unwritten) = await former.AdvanceAsync(ScopeOf(former), last);
            StepErrors.Require(unwritten is { Kind: not GeoErrorKind.Unprocessable } ? SqlErrors.OfRefusal(unwritten) : null);
        }

        return [.. reused, .. taken];
    }
}
