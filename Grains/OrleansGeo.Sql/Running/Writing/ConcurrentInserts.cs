using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Tests the inserts of a MERGE that has met a conflict at READ COMMITTED. Its next run would match a row that another transaction has
/// inserted meanwhile, and change that. PostgreSQL keeps the choice of its snapshot, and so fails with 23505.
/// </summary>
/// <param name="thread">The thread of the statement.</param>
/// <param name="newest">A transaction with the newest rows, and with the writes before the statement.</param>
/// <param name="sink">The sink of that transaction.</param>
internal sealed class ConcurrentInserts(QueryThread thread, TransactionAccess newest, StoreSink sink)
{
    private const int RowsPerRead = 1_000;

    /// <summary>Throws if a row that the statement does not change has a key or unique value of its inserts.</summary>
    /// <exception cref="StoreFailedException">That is so, or the rows could not be read.</exception>
    public async Task CheckAsync(IReadOnlyList<RowChange> changes)
    {
        foreach (var table in changes.GroupBy(static change => StoreCatalog.InfoOf(change.Table).Id))
        {
            if (table.Where(static change => change is RowChange.Insert { IsOfMerge: true }).ToList() is [_, ..] inserts)
            {
                await sink.WriteAsync([.. await DeletionsOfAsync(table), .. inserts]);
            }
        }
    }

    // A changed row may give up its values. The next run decides that.
    private async Task<List<RowChange>> DeletionsOfAsync(IEnumerable<RowChange> changes)
    {
        var all = changes.Select(static one => one is RowChange.Update update ? new RowChange.Delete(update.Table, update.Row) : one);
        var possible = new List<RowChange>();
        foreach (var some in all.OfType<RowChange.Delete>().Chunk(RowsPerRead))
        {
            var keys = Array.ConvertAll(some, static deletion => RowHandles.KeyOf(deletion.Row));
            var stored = await thread.OnGatewayAsync(() => newest.FindToUpdateAsync(StoreCatalog.InfoOf(some[0].Table), keys).AsTask());
            possible.AddRange(some.Where((_, i) => stored[i] is not null));
        }

        return possible;
    }
}
