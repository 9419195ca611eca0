using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Passes the changes of a statement to its transaction. It encodes them beside the node's thread, and the node applies them in steps.
/// </summary>
/// <param name="run">The request.</param>
/// <param name="thread">The thread of the statement.</param>
/// <param name="transaction">Null for statements that change only sequences.</param>
/// <param name="obstacle">Returns the reason why the statement must end, such as its deadline; or null.</param>
internal sealed class StoreSink(PartRun run, QueryThread thread, SqlTransaction? transaction, Func<GeoError?> obstacle) : IRowSink
{
    private const int StepRows = 128;

    // Each step may have to ask the other regions for its keys and unique values.
    private const int RegionalStepRows = 1_000;

    private readonly StatementSequences _sequences = new(run, transaction);

    public async ValueTask WriteAsync(IReadOnlyList<RowChange> changes)
    {
        if (transaction!.IsBlind)
        {
            var update = (RowChange.Update)changes.Single();
            transaction.Patch(new TableWrites(update.Table, run.Prepared.Plan.CallerRegion, isDivided: false).PatchOf(update));
            return;
        }

        foreach (var table in changes.Index().GroupBy(static change => StoreCatalog.InfoOf(change.Item.Table).Id))
        {
            var described = table.First().Item.Table;
            var stepRows = StoreCatalog.InfoOf(described).Spec.Locality is TableLocality.RegionalByRow ? RegionalStepRows : StepRows;
            var writes = new TableWrites(described, run.Prepared.Plan.CallerRegion, isDivided: table.Skip(stepRows / 2).Any())
            {
                ShowsResults = transaction.ShowsResults,
            };
            foreach (var some in table.Chunk(stepRows))
            {
                var keys = some.Select(static change => change.Item).OfType<RowChange.Update>()
                    .Select(static update => RowHandles.KeyOf(update.Row)).ToArray();
                var stored = keys.Length == 0 && !writes.IsDivided ? []
                    : await OnNodeAsync(() => FindToUpdateAsync(writes.Table, keys));
                writes.Add(some, stored);
            }

            foreach (var step in writes.InOrder().Chunk(stepRows))
            {
                await OnNodeAsync(() => transaction.WriteAsync(step));
            }
        }
    }

    public async ValueTask<bool[]> LockAsync(SqlTable table, IReadOnlyList<SqlValue> rows, RowLocking locking)
    {
        ImmutableArray<Datum>[] keys = [.. rows.Select(RowHandles.KeyOf)];
        return await OnNodeAsync(() => transaction!.LockAsync(StoreCatalog.InfoOf(table), keys, locking));
    }

    public void Check(SqlTable table, SqlValue[] row) =>
        new TableWrites(table, run.Prepared.Plan.CallerRegion, isDivided: false).Check(row);

    public async ValueTask<long[]> NextValuesAsync(SqlTable table, int column, int count) =>
        await OnNodeAsync(() => _sequences.NextAsync(StoreCatalog.InfoOf(table), column, count));

    public async ValueTask SetSequenceAsync(SqlTable table, int column, long? value, bool isCalled) =>
        await OnNodeAsync(() => _sequences.SetAsync(StoreCatalog.InfoOf(table), column, value, isCalled));

    private async Task<VersionedRow?[]> FindToUpdateAsync(TableInfo table, ImmutableArray<Datum>[] keys)
    {
        if (keys.Length == 0)
        {
            return [];
        }

        await transaction!.LockAsync(table, keys, RowLocking.Wait);
        return await transaction.FindAsync(table, keys);
    }

    private Task<T> OnNodeAsync<T>(Func<Task<T>> work) =>
        thread.OnNodeAsync(() => obstacle() is { } error ? throw new StoreFailedException(error) : work());
}
