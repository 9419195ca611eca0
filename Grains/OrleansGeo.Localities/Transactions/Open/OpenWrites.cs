namespace OrleansGeo.Localities;

/// <summary>Evaluates the writes of an open transaction on the rows that it sees. The results are kept until the commit. Pure.</summary>
internal static class OpenWrites
{
    /// <summary>
    /// Returns the rows that have to be read before writes can be evaluated. The preconditions and results of a write are known at once,
    /// not at the commit, and a row can be deleted only if it is known to exist. A row in a span that was scanned is also read on its own,
    /// so that the commit checks that it is unchanged when it writes it.
    /// </summary>
    public static Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> ToRead(
        OpenTransaction transaction, IEnumerable<StepWrite> writes)
    {
        var rows = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
        foreach (var ((table, key, _), write, _) in writes)
        {
            var isBlind = write.Kind == WriteKind.Put && write.Precondition == Precondition.None && table.Spec.Indexes.IsEmpty
                && table.Spec.Expiry is null && RowLayout.Of(table).References.IsEmpty && !transaction.Spans.Contains(write.Key);
            var isKnown = transaction.Writes.ContainsKey(write.Key) && transaction.Rows.ContainsKey(write.Key);
            if (!isBlind && !isKnown)
            {
                rows[write.Key] = (table.Spec.Name, key);
            }
        }

        return rows;
    }

    /// <summary>Takes the places of inserted rows as free, if the transaction may do so. Other writes need the stored row.</summary>
    public static void AssumeNewRows(OpenTransaction transaction, StepWrite[] writes, string caller)
    {
        if (!transaction.MayAssume)
        {
            return;
        }

        var needed = writes.Where(static one => one.Write.Kind != WriteKind.Insert).Select(static one => one.Row.Name).ToHashSet();
        foreach (var insert in writes.Where(one => !needed.Contains(one.Row.Name) && !one.IsNewEverywhere))
        {
            transaction.AssumeAbsent(insert.NewPlace(caller), insert.Row.Table, insert.Row.Key);
        }
    }

    /// <summary>Returns all writes of the transaction after a step. If one write is refused, none of the step is applied.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="writes">The writes on their stored keys, in order; a row may be written again.</param>
    /// <param name="found">The rows of <see cref="ToRead"/> as they are stored.</param>
    /// <param name="refusal">The error of the refused write; null when none was refused.</param>
    public static WriteBuffer Apply(
        OpenTransaction transaction, IReadOnlyList<StepWrite> writes, IReadOnlyDictionary<Key, FoundValue> found, out GeoError? refusal)
    {
        var all = transaction.Writes;
        for (var i = 0; i < writes.Count; i++)
        {
            var ((table, key, _), write, _) = writes[i];
            var own = all.Find(write.Key);
            var before = own is not null ? own.Value : found.GetValueOrDefault(write.Key)?.Value;
            var version = transaction.Rows.GetValueOrDefault(write.Key) is { IsExpired: false } read ? read.Version : HlcTimestamp.Zero;
            byte[]? after = null;
            if ((WriteRules.Refuses(write, before is not null, version) ?? Evaluate(write, before, out after)) is { } reason)
            {
                refusal = TransactionRefusals.Write(i, RowWrites.Refusal(table, new(i, reason, version)));
                return transaction.Writes;
            }

            if (RowLayout.Of(table).Constraints.TestResult(key, write, ref after) is { } violation)
            {
                refusal = TransactionRefusals.Write(i, violation.ToError(table));
                return transaction.Writes;
            }

            var isCascaded = writes[i].Cause is not null && own is not { IsCascaded: false };
            all = all.With(write.Key, new(table, key, after, own?.Order ?? all.NextOrder) { IsCascaded = isCascaded });
        }

        refusal = transaction.Limits.Check(all);
        return refusal is null ? all : transaction.Writes;
    }

    private static RefusalReason? Evaluate(KeyWrite write, byte[]? before, out byte[]? after)
    {
        (after, var reason) = WriteRules.Result(write, before);
        return reason;
    }
}
