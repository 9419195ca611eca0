namespace OrleansGeo.Localities;

/// <summary>
/// Reads the index entries that a step of an open transaction needs, and lets its <see cref="WritePlanner"/> write them. The entries that
/// would violate a unique index are read like any row, so the commit fails if others have written one since.
/// </summary>
internal static class OpenEntries
{
    /// <summary>Returns null, or the fault that refuses the step.</summary>
    public static async ValueTask<WriteFault?> WriteAsync(
        OpenReads reads, RequestState scope, TransactionState transaction, WritePlanner planner)
    {
        if (planner.AreEntriesTooLarge)
        {
            return new(TransactionRefusals.StoresTooMuch);
        }

        if (!planner.ChangesEntries || planner.EntryFault is not null)
        {
            return planner.EntryFault;
        }

        var toRead = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        List<Key>? elsewhere = null;
        foreach (var entry in planner.NeededEntries())
        {
            toRead[entry.Key] = (entry.Table.Spec.Name, entry.Row);
            if (entry.IsElsewhere && transaction.Locks is not null)
            {
                (elsewhere ??= []).Add(entry.Key);
            }

            if (entry.MayBeAssumed)
            {
                transaction.Reads.AssumeAbsent(entry.Key, entry.Table, entry.Row);
            }
        }

        if (elsewhere is not null
            && await transaction.Locks!.Keys.ReserveAsync(scope, elsewhere.Distinct().ToDictionary(static key => key, key => toRead[key]))
                is { } unreserved)
        {
            return new(unreserved);
        }

        var (found, error) = await reads.ReadAsync(scope, transaction, toRead);

        // The row that has a unique value may be expired. Reading it tells the step, which then removes it and begins again.
        if (found is not null && transaction.Tables.HasExpiry)
        {
            var owners = ExpiredRows.OwnersOf(transaction.Tables, found.Values).DistinctBy(static owner => owner.Row)
                .ToDictionary(static owner => owner.Row, static owner => (owner.Table.Spec.Name, RowMapper.KeyOf(owner.Row)));
            (_, error) = await reads.ReadAsync(scope, transaction, owners);
        }

        return error is null ? planner.ApplyEntries(found!) : new(error);
    }
}
