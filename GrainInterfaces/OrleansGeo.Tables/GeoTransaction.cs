using System.Linq.Expressions;
using System.Runtime.CompilerServices;

namespace OrleansGeo.Tables;

/// <summary>
/// An open transaction. All its reads show one timestamp and its own writes. Other transactions see its writes after the commit, which
/// succeeds only if the rows that it has read have not changed. It holds no locks before the commit. Only one call may run at a time. A
/// transaction that is disposed without a commit is rolled back. If any call throws <see cref="GeoTransactionOverException"/>, the caller
/// must begin a new transaction; <see cref="GeoDatabase.RunAsync"/> does this automatically.
/// </summary>
public sealed class GeoTransaction : IAsyncDisposable
{
    private readonly GeoClient _client;
    private readonly GeoSession? _session;
    private readonly string _database;
    private bool _isOpen = true;

    internal GeoTransaction(GeoClient client, GeoSession? session, string database, TransactionBegun begun) =>
        (_client, _session, _database, Begun) = (client, session, database, begun);

    /// <summary>The transaction's id, its node, and how long it may be idle.</summary>
    public TransactionBegun Begun { get; }

    /// <summary>
    /// Reads a row, including the transaction's own writes. The version of a row that the transaction has written is zero.
    /// </summary>
    /// <exception cref="GeoException">The row could not be read, or the transaction has ended.</exception>
    public async Task<RowRead<TRow>> GetAsync<TRow>(GeoTable<TRow> table, RowKey key, CancellationToken cancellation = default)
        where TRow : class
    {
        var (answer, meta) = await StepAsync<TransactionAnswer.Rows>(
            await BuildAsync(steps => steps.Read(table, key), static request => new TransactionStep.Read(request.Reads), cancellation),
            null,
            cancellation);
        return table.ToRead(answer.Items[0], meta);
    }

    /// <summary>Reads rows in key order, including the transaction's own writes.</summary>
    /// <exception cref="GeoException">The rows could not be read, or the transaction has ended.</exception>
    public async IAsyncEnumerable<RowRead<TRow>> ScanAsync<TRow>(
        GeoTable<TRow> table, ScanQuery<TRow>? query = null, [EnumeratorCancellation] CancellationToken cancellation = default)
        where TRow : class
    {
        await table.CheckAsync(cancellation);
        var asked = query ?? new();
        var left = asked.Take ?? long.MaxValue;
        string? page = null;
        while (left > 0)
        {
            var step = new TransactionStep.Scan(table.Reference.Table, asked.ToRequest(left, page));
            var (answer, meta) = await StepAsync<TransactionAnswer.Page>(step, null, cancellation);
            foreach (var row in answer.Content.Rows)
            {
                left--;
                yield return table.ToRead(row, meta);
            }

            page = answer.Content.Next;
            if (page is null)
            {
                yield break;
            }
        }
    }

    /// <summary>
    /// Writes all given rows or none. Returns the keys of the rows, with default values filled in. A row can be written several times.
    /// Throws <see cref="GeoConditionException"/> if a write requires another state of its row; the transaction then continues without
    /// these writes.
    /// </summary>
    /// <param name="steps">
    /// Adds the writes: <c>t => t.Put(…).Delete(…)</c>. It is called once. Its reads and conditions are ignored.
    /// </param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The writes failed, or the transaction has ended.</exception>
    public async Task<ImmutableArray<RowKey>> WriteAsync(Action<TransactionSteps> steps, CancellationToken cancellation = default)
    {
        var step = await BuildAsync(steps, static request => new TransactionStep.Write(request.Writes), cancellation);
        var (answer, _) = await StepAsync<TransactionAnswer.Written>(step, RequestIds.New(), cancellation);
        return [.. answer.Keys.Select(RowKey.OfValues)];
    }

    /// <summary>Creates a row, like <see cref="GeoTable{TRow}.InsertAsync"/>.</summary>
    /// <exception cref="GeoException">The step failed, or the transaction has ended.</exception>
    public async Task<RowKey> InsertAsync<TRow>(GeoTable<TRow> table, TRow row, CancellationToken cancellation = default)
        where TRow : class => (await WriteAsync(steps => steps.Insert(table, row), cancellation))[0];

    /// <summary>Creates a row or replaces all its columns, like <see cref="GeoTable{TRow}.PutAsync"/>.</summary>
    /// <exception cref="GeoException">The step failed, or the transaction has ended.</exception>
    public Task PutAsync<TRow>(GeoTable<TRow> table, TRow row, CancellationToken cancellation = default)
        where TRow : class => WriteAsync(steps => steps.Put(table, row), cancellation);

    /// <summary>Changes some columns of a row, which must exist.</summary>
    /// <exception cref="GeoException">The step failed, or the transaction has ended.</exception>
    public Task PatchAsync<TRow>(GeoTable<TRow> table, RowKey key, Patch<TRow> patch, CancellationToken cancellation = default)
        where TRow : class => WriteAsync(steps => steps.Patch(table, key, patch), cancellation);

    /// <summary>Deletes a row, which must exist.</summary>
    /// <exception cref="GeoException">The step failed, or the transaction has ended.</exception>
    public Task DeleteAsync<TRow>(GeoTable<TRow> table, RowKey key, CancellationToken cancellation = default)
        where TRow : class => WriteAsync(steps => steps.Delete(table, key), cancellation);

    /// <summary>Adds to one column of a row, which must exist.</summary>
    /// <exception cref="GeoException">The step failed, or the transaction has ended.</exception>
    public Task IncrementAsync<TRow, TValue>(
        GeoTable<TRow> table, RowKey key, Expression<Func<TRow, TValue>> property, TValue by, CancellationToken cancellation = default)
        where TRow : class => WriteAsync(steps => steps.Increment(table, key, property, by), cancellation);

    /// <summary>Sets a savepoint after the writes so far.</summary>
    /// <exception cref="GeoException">The step failed, or the transaction has ended.</exception>
    public Task SavepointAsync(string name, CancellationToken cancellation = default) =>
        StepAsync<TransactionAnswer.Done>(new TransactionStep.Savepoint(name), RequestIds.New(), cancellation);

    /// <summary>Undoes all writes after a savepoint, which remains.</summary>
    /// <exception cref="GeoException">The savepoint does not exist, or the transaction has ended.</exception>
    public Task RollbackToAsync(string name, CancellationToken cancellation = default) =>
        StepAsync<TransactionAnswer.Done>(new TransactionStep.RollbackTo(name), RequestIds.New(), cancellation);

    /// <summary>
    /// Commits all writes at one timestamp. Throws <see cref="GeoOutcomeUnknownException"/> if the outcome is unknown; call it again to
    /// find out.
    /// </summary>
    /// <exception cref="GeoException">The transaction was not committed, or the outcome is unknown.</exception>
    public async Task<TransactionResult> CommitAsync(CancellationToken cancellation = default)
    {
        var (answer, _) = await StepAsync<TransactionAnswer.Committed>(new TransactionStep.Commit(), null, cancellation);
        _isOpen = false;
        return answer.Result;
    }

    /// <summary>Ends the transaction without writing anything.</summary>
    /// <exception cref="GeoException">No node could be reached. The transaction then ends by its idle timeout.</exception>
    public async Task RollbackAsync(CancellationToken cancellation = default)
    {
        _isOpen = false;
        await StepAsync<TransactionAnswer.Done>(new TransactionStep.Rollback(), null, cancellation);
    }

    /// <summary>
    /// Rolls the transaction back unless it was committed. Makes only one attempt: if it fails, the transaction ends by its idle timeout.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_isOpen)
        {
            _isOpen = false;
            await _client.Store.StepTransactionAsync(
                _database, Begun.Id, new TransactionStep.Rollback(), new(_client.Options.AttemptTimeout), CancellationToken.None);
        }
    }

    private async Task<TransactionStep> BuildAsync(
        Action<TransactionSteps> steps, Func<TransactionRequest, TransactionStep> toStep, CancellationToken cancellation)
    {
        var building = new TransactionSteps(_database);
        steps(building);
        return toStep(await building.BuildAsync(TransactionIsolation.Serializable, cancellation));
    }

    private async Task<(TAnswer Answer, ResponseMeta Meta)> StepAsync<TAnswer>(
        TransactionStep step, string? requestId, CancellationToken cancellation)
        where TAnswer : TransactionAnswer
    {
        var result = await _client.RunAsync<TransactionAnswer>(
            (store, terms, token) => store.StepTransactionAsync(_database, Begun.Id, step, terms, token),
            _session,
            requestId,
            answer => answer is TransactionAnswer.Committed made ? made.Result.CommitTimestamp : HlcTimestamp.Zero,
            cancellation);
        if (result.Error is { } error)
        {
            _isOpen &= !error.EndsTransaction && step is not TransactionStep.Commit;
            throw GeoException.Of(error, result.Meta, requestId);
        }

        return ((TAnswer)result.Value!, result.Meta);
    }
}
