using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Finds the inserts into a table that is regional by row whose keys no other region can have. Runs on the gateway's thread, and throws a
/// <see cref="StoreFailedException"/> for an error.
/// </summary>
internal sealed class NewRowPlaces(GatewayServices core, OpenReads reads, RequestState scope, TransactionState transaction)
{
    /// <summary>Returns the writes to one table, with such inserts limited to their regions.</summary>
    /// <param name="writes">The writes.</param>
    /// <param name="locks">The locks of the transaction; null if it takes none.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    public async ValueTask<StepWrite[]> NarrowAsync(StepWrite[] writes, StatementLocks? locks, string caller)
    {
        var (layout, error) = (RowLayout.Of(writes[0].Row.Table), default(GeoError));
        writes = TenantKeys.Narrow(scope.View, transaction, writes);
        if (!layout.References.OtherKeys.IsEmpty)
        {
            (writes, error) = await new LocalValues(core, reads, scope, transaction).NarrowAsync(writes);
        }

        if (error is null && KeyBlock.AreUsedBy(layout))
        {
            (writes, error) = await new KeyBlockReads(core, reads, scope, transaction)
                .NarrowAsync(writes, locks is null ? null : some => locks.LockRowsAsync(scope, some, caller));
        }

        SqlErrors.ThrowIf(error is null ? null : RowErrors.OfRefusal(error));
        return writes;
    }
}
