using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>Turns the reads and writes of an open transaction into the work of its commit. Pure.</summary>
internal static class CommitPlans
{
    /// <summary>
    /// Returns the plan of the commit: it writes the rows that the transaction changes, and checks that every row it has read is unchanged.
    /// </summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="anchor">A key without a row, beside which the record of the request is stored; null for the first written key.</param>
    public static WritePlan Plan(this TransactionState transaction, Key? anchor = null)
    {
        (ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks) = transaction.Patch is { } patch
            ? ([patch], [new(patch.Key, Precondition.Exists, null, false)])
            : (WritesOf(transaction).AddRange(transaction.Switch?.Locks ?? []), ChecksOf(transaction));
        return new(anchor is { } first ? writes.Insert(0, KeyWrite.Nothing(first)) : writes, checks)
        {
            IsSizeChecked = transaction.Writes.Bytes > GeoLimits.TransactionBytesMax / 2
                && transaction.Limits.BytesMax > GeoLimits.TransactionBytesMax,
        };
    }

    /// <summary>
    /// Returns the spans that the commit has to check. Rows that it has also read on their own and writes are left out, unless they are
    /// many: a conflict on such a row is then found by its write, which gives the next attempt a position in the queue.
    /// </summary>
    public static ImmutableArray<KeySpan> SpansToCommit(this TransactionState transaction) =>
        transaction.AroundWrites(transaction.Reads.Spans.All, transaction.Reads.Rows.ContainsKey)
        ?? ScannedSpans.Cover(transaction.Reads.Spans.All, transaction.Limits.RefreshedSpansMax);

    /// <summary>
    /// Returns some spans without some keys that the commit writes; null if that leaves too many pieces. A check of such a key would count
    /// as a read, and move its write to a later timestamp.
    /// </summary>
    public static ImmutableArray<KeySpan>? AroundWrites(
        this TransactionState transaction, IEnumerable<KeySpan> spans, Func<Key, bool> isLeftOut)
    {
        var pieces = new List<KeySpan>();
        foreach (var span in spans)
        {
            var start = span.Start;
            foreach (var (key, row) in transaction.Writes.In(span))
            {
                if (isLeftOut(key) && transaction.WriteOf(key, row) is not null)
                {
                    pieces.Add(new(start, key));
                    start = key.Successor;
                }
            }

            pieces.Add(new(start, span.End));
        }

        pieces.RemoveAll(static span => span.IsEmpty);
        return pieces.Count <= transaction.Limits.RefreshedSpansMax ? [.. pieces] : null;
    }

    // Intents beside the first key are resolved one round earlier. The locked row that was changed last probably has the most waiters.
    private static ImmutableArray<KeyWrite> WritesOf(TransactionState transaction)
    {
        var (buffer, locked) = (transaction.Writes, transaction.Reads.LockedRows);
        Key? busiest = locked.Count == 0 ? null : locked.MaxBy(key => (transaction.Reads.Rows[key].Version, buffer.Find(key)?.Order, key));
        var (writes, order, count) = (new KeyWrite[buffer.Count], new (long Order, int Position)[buffer.Count], 0);
        foreach (var (key, row) in buffer)
        {
            if (transaction.WriteOf(key, row) is { } write)
            {
                (writes[count], order[count]) = (write, (key == busiest ? -1 : row.Order, count));
                count++;
            }
        }

        Array.Sort(order, writes, 0, count);
        Array.Resize(ref writes, count);
        return ImmutableCollectionsMarshal.AsImmutableArray(writes);
    }

    private static ImmutableArray<KeyCheck> ChecksOf(TransactionState transaction)
    {
        var checks = ImmutableArray.CreateBuilder<KeyCheck>(transaction.Reads.Rows.Count);
        foreach (var (key, row) in transaction.Reads.Rows)
        {
            checks.Add(KeyCheck.AsFound(key, row.Version));
        }

        checks.Sort(static (one, other) => one.Key.CompareTo(other.Key));
        return checks.MoveToImmutable();
    }
}
