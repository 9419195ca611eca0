using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Finds the counters with which a sequence continues after a rollback, so that they can follow its present counter. They differ from that
/// counter in two cases. A rewrite gives the table a successor with its own counters. And after RESTART IDENTITY, the counter is a pending
/// write, of which each savepoint has a copy. A rollback of the restart itself returns to the earlier values, as in PostgreSQL.
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="transaction">The transaction.</param>
/// <param name="present">The counter that hands out the values.</param>
internal sealed class RollbackCounters(GatewayServices core, TransactionState transaction, SequenceCounter present)
{
    /// <summary>True if a rollback may return to another counter.</summary>
    public static bool MayExist(TransactionState transaction, SequenceCounter present) =>
        (transaction.Draft is not null && present.Table.Lineage is not null)
        || (transaction.Savepoints.Count > 0 && transaction.Writes.ContainsKey(present.Key));

    /// <summary>Sets the next value in the savepoints that have a pending write of the counter. Returns the stored counters.</summary>
    public List<SequenceCounter> SetPendingAndFindStored(decimal next, bool isUncalled)
    {
        var savepoints = transaction.Savepoints.All;
        var counters = savepoints.ConvertAll(savepoint => CounterIn(savepoint.Mark.Definitions));
        var committed = CounterIn(ImmutableSortedDictionary<long, TableDescriptor>.Empty);
        Key[] keys = [.. RewrittenCounters().Select(static counter => counter.Key), present.Key];
        var restart = LastRestartIn(transaction.Writes, keys);
        var stored = new List<SequenceCounter>(committed is null || restart is not null ? [] : [committed]);
        for (var i = 0; i < savepoints.Count; i++)
        {
            var (name, mark, locks) = savepoints[i];
            if (counters[i] is not { } counter || LastRestartIn(mark.Writes, keys) != restart)
            {
                continue;
            }

            if (mark.Writes.Find(counter.Key) is { } pending)
            {
                var writes = mark.Writes.With(counter.Key, pending with { Value = SequenceCounter.Encode(next, isUncalled) });
                savepoints[i] = new(name, mark with { Writes = writes }, locks);
            }
            else
            {
                stored.Add(counter);
            }
        }

        return [.. stored.Where(counter => counter.Key != present.Key).DistinctBy(static counter => counter.Key)];
    }

    // The order of a pending write of a counter is that of its restart.
    private static int? LastRestartIn(WriteBuffer writes, Key[] keys) => keys.Max(key => writes.Find(key)?.Order);

    private IEnumerable<SequenceCounter> RewrittenCounters() => transaction.Definitions.Values
        .Where(table => table.Identity == present.Table.Identity).Select(CounterOf).OfType<SequenceCounter>();

    // A successor has a higher id than the table that it replaces.
    private SequenceCounter? CounterIn(ImmutableSortedDictionary<long, TableDescriptor> definitions)
    {
        if (transaction.Draft is not CatalogDraft draft || present.Table.Lineage is not { } line || !draft.Has(present.Table.Id)
            || !draft.IsNew(present.Table.Id))
        {
            return present;
        }

        var table = definitions.Values.LastOrDefault(one => one.Identity == present.Table.Identity)
            ?? draft.HoldOf(line.Predecessor)?.Before;
        return table is null ? null : CounterOf(draft.Usable(table));
    }

    // Null if the column had no sequence or another one.
    private SequenceCounter? CounterOf(TableDescriptor table)
    {
        var position = table.ColumnIds.IndexOf(present.Table.ColumnIds[present.Position]);
        var generation = present.Table.Spec.Columns[present.Position].SequenceGeneration;
        return position >= 0 && table.Spec.Columns[position] is { Sequence: not null } column && column.SequenceGeneration == generation
            ? new(core, table, position)
            : null;
    }
}
