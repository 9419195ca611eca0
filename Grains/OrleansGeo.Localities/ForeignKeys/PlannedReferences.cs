namespace OrleansGeo.Localities;

/// <summary>
/// Enforces foreign keys for a <see cref="RegionalByRowPlan"/>. Its writes become those of an open transaction, and the plan then takes
/// over all that <see cref="ForeignKeyEnforcer"/> has read and written there.
/// </summary>
internal sealed class PlannedReferences(GatewayServices core, TransactionReads transactionReads, RowReads rowReads)
{
    private readonly ForeignKeyEnforcer _enforcer = new(core, transactionReads, rowReads);
    private readonly OpenReads _reads = new(core, transactionReads);

    /// <summary>True if a write of a request needs <see cref="ExtendAsync"/>.</summary>
    public static bool AreTouchedBy(RegionalByRowRequest request) =>
        request.Writes.Any(static one => RowLayout.Of(one.Row.Table).References.IsTouchedBy(one.Write));

    /// <summary>Adds the actions and the conditions of foreign keys to a plan whose writes have their whole values.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="rows">The row of each write of the request.</param>
    /// <param name="found">The stored rows from which the plan was made.</param>
    /// <param name="limits">The limits of its writes, if they are not those of SQL.</param>
    /// <returns>Whether the plan can be written. If not, the fault; or none if rows have changed, and a new plan is needed.</returns>
    public async Task<(bool IsDone, ForeignKeyFault? Fault)> ExtendAsync(
        RequestState scope, RegionalByRowPlan plan, RowLocations[] rows, IReadOnlyDictionary<Key, FoundValue> found,
        TransactionLimits? limits = null)
    {
        var planned = await core.RunAsync(rows.Length > 32, () => BufferOf(plan, rows, found));
        var transaction = new OpenTransaction(new(core.Host.Self.Id, 0, []), rows[0].Table.Database, new())
        {
            Limits = limits ?? TransactionLimits.OfStatements,
            Writes = planned,
        };
        var fault = await _enforcer.EnforceAsync(scope, transaction, scope.Region ?? core.Host.Self.Region);
        if (fault is null)
        {
            var isLarge = transaction.Writes.Count > GeoLimits.TransactionStepsMax;
            return (await core.RunAsync(isLarge, () => Merge(plan, planned, transaction)), null);
        }

        // The plan was made at an earlier timestamp. A refusal counts only if its rows are still the same.
        var (now, error) = fault.Cause is null ? (null, fault.Error) : await _reads.ReadAsync(
            scope,
            transaction,
            plan.Checks.Select(static check => check.Key).Distinct().ToDictionary(
                static key => key, static _ => ("", ImmutableArray<Datum>.Empty)));
        return (false, now is null ? error!.Code == OpenTransactionErrors.ConflictCode ? null : new(error)
            : new WritePlan([], [.. plan.Checks]).FirstFailed(now) is null ? fault
            : null);
    }

    private static WriteBuffer BufferOf(RegionalByRowPlan plan, RowLocations[] rows, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var (buffer, writes) = (WriteBuffer.Empty, plan.Writes.ToDictionary(static write => write.Key));
        foreach (var (position, row) in rows.Index().Where(static one => !RowLayout.Of(one.Item.Table).References.IsEmpty))
        {
            foreach (var write in row.Places.Select(writes.GetValueOrDefault).OfType<KeyWrite>())
            {
                Invariant.Holds(write.Kind is WriteKind.Put or WriteKind.Delete);
                buffer = buffer.With(write.Key, new(row.Table, row.Key, WriteRules.Result(write, null).Value, buffer.NextOrder));
            }

            buffer = buffer.With(buffer.Unchecked.Add(UncheckedWrite.Of(row, row.FoundIn(found), position)));
        }

        foreach (var (key, entry) in plan.Entries.Writes)
        {
            buffer = buffer.With(key, new(entry.Table, entry.Row, entry.Value, buffer.NextOrder) { IsEntry = true });
        }

        return buffer;
    }

    private static bool Merge(RegionalByRowPlan plan, WriteBuffer planned, OpenTransaction transaction)
    {
        var positions = plan.Writes.Index().ToDictionary(static one => one.Item.Key, static one => one.Index);
        foreach (var (key, row) in transaction.Writes.Where(one => !ReferenceEquals(planned.Find(one.Key), one.Value)))
        {
            var write = row.Value is null ? KeyWrite.Nothing(key) : new(WriteKind.Put, key, row.Value, Precondition.None);
            if (positions.TryGetValue(key, out var position))
            {
                // An action has changed a row that the request writes itself.
                (plan.Writes[position], plan.MustReadResult) = (write, plan.MustReadResult || !row.IsEntry);
            }
            else
            {
                plan.Writes.Add(write);
            }
        }

        plan.Checks.AddRange(
            transaction.Rows.OrderBy(static row => row.Key).Select(static row => KeyCheck.AsFound(row.Key, row.Value.Version)));
        (plan.Spans, plan.ScannedAt) = (transaction.SpansToCommit(), transaction.ReadAt ?? HlcTimestamp.Zero);
        plan.Parents = transaction.Parents.Besides(plan.Writes.Select(static write => write.Key));
        return true;
    }
}
