namespace OrleansGeo.Localities;

/// <summary>
/// Ends a step of an open transaction: it shows that the new keys and unique values are free, and lets the <see cref="WritePlanner"/> write
/// the index entries.
/// </summary>
internal sealed class OpenEntries(GatewayServices core, OpenReads reads, RequestState scope, TransactionState transaction)
{
    /// <summary>Returns null, or the fault that refuses the step.</summary>
    /// <param name="planner">The step, whose rows are applied.</param>
    /// <param name="rows">The stored rows that the planner has got. It has taken the other places of new rows as free.</param>
    public async ValueTask<WriteFault?> WriteAsync(WritePlanner planner, IReadOnlyDictionary<Key, FoundValue>? rows = null)
    {
        if (planner.AreEntriesTooLarge)
        {
            return new(TransactionRefusals.StoresTooMuch);
        }

        if (!(planner.ChangesEntries || planner.AddsRowsToRegions) || planner.EntryFault is not null)
        {
            return planner.EntryFault;
        }

        var search = new NewKeySearch(core, reads, scope, transaction);
        foreach (var place in planner.PlacesOfNewRows())
        {
            search.Add(place, isRead: rows!.ContainsKey(place.Key));
        }

        foreach (var entry in planner.NeededEntries())
        {
            search.Add(entry);
        }

        var (found, error) = await search.RunAsync();

        // The row that has a unique value may be expired. Reading it tells the step, which then removes it and begins again.
        if (found is not null && transaction.Tables.HasExpiry)
        {
            var owners = ExpiredRows.OwnersOf(transaction.Tables, found.Values).DistinctBy(static owner => owner.Row)
                .ToDictionary(static owner => owner.Row, static owner => (owner.Table.Spec.Name, RowMapper.KeyOf(owner.Row)));
            (_, error) = await reads.ReadAsync(scope, transaction, owners);
        }

        return error is null ? planner.CheckNewRows(found!) ?? planner.ApplyEntries(found!) : new(error);
    }
}
