namespace OrleansGeo.Localities;

/// <summary>One write in a step of an open transaction.</summary>
/// <param name="Table">The table.</param>
/// <param name="Key">The row's key, with defaults filled in.</param>
/// <param name="Write">The write on the stored key.</param>
internal sealed record StepWrite(TableInfo Table, ImmutableArray<Datum> Key, KeyWrite Write);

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
        foreach (var (table, key, write) in writes)
        {
            var isBlind = write.Kind == WriteKind.Put && write.Precondition == Precondition.None && table.Spec.Indexes.IsEmpty
                && table.Spec.Expiry is null && !transaction.Spans.Exists(span => span.Contains(write.Key));
            var isKnown = transaction.Writes.ContainsKey(write.Key) && transaction.Rows.ContainsKey(write.Key);
            if (!isBlind && !isKnown)
            {
                rows[write.Key] = (table.Spec.Name, key);
            }
        }

        return rows;
    }

    /// <summary>Returns all writes of the transaction after a step. If one write is refused, none of the step is applied.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="writes">The writes, in order; a row may be written again.</param>
    /// <param name="found">The rows of <see cref="ToRead"/> as they are stored.</param>
    /// <param name="refusal">The error of the refused write; null when none was refused.</param>
    public static ImmutableSortedDictionary<Key, WrittenRow> Apply(
        OpenTransaction transaction, IReadOnlyList<StepWrite> writes, IReadOnlyDictionary<Key, FoundValue> found, out GeoError? refusal)
    {
        refusal = null;
        var all = transaction.Writes.ToBuilder();
        var order = all.Count == 0 ? 0 : all.Values.Max(row => row.Order) + 1;
        for (var i = 0; i < writes.Count; i++)
        {
            var (table, key, write) = writes[i];
            var before = all.TryGetValue(write.Key, out var own) ? own.Value : found.GetValueOrDefault(write.Key)?.Value;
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

            all[write.Key] = new(table, key, after, own?.Order ?? order++);
        }

        refusal = CheckSize(all);
        return refusal is null ? all.ToImmutable() : transaction.Writes;
    }

    private static RefusalReason? Evaluate(KeyWrite write, byte[]? before, out byte[]? after)
    {
        (after, var reason) = WriteRules.Result(write, before);
        return reason;
    }

    private static GeoError? CheckSize(ImmutableSortedDictionary<Key, WrittenRow>.Builder all)
    {
        if (all.Values.Count(static row => !row.IsEntry && !row.IsExpired) > GeoLimits.TransactionStepsMax)
        {
            return OpenTransactionErrors.TooMany("writes", "the transaction writes too many rows", GeoLimits.TransactionStepsMax);
        }

        var bytes = OpenTransaction.BytesOf(all);
        return bytes <= GeoLimits.TransactionBytesMax ? null : TransactionRefusals.TooLarge(bytes);
    }
}
