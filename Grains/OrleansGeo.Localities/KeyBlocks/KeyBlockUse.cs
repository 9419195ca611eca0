namespace OrleansGeo.Localities;

/// <summary>
/// The rows that a transaction has put into <see cref="KeyBlock"/>s. Grants and markers become its reads only just before the commit. So a
/// grant that others give or revoke meanwhile costs a round trip at most, and does not fail the transaction. Pure.
/// </summary>
internal sealed class KeyBlockUse
{
    /// <summary>Test builds only: a new row revokes no grant of another region.</summary>
    public const string BugKeepsGrant = "key-blocks.insert-keeps-grant";

    /// <summary>Test builds only: a row that leaves its region revokes no grant.</summary>
    public const string BugMoveKeepsGrant = "key-blocks.move-keeps-grant";

    private readonly OrderedDictionary<(long Partition, long? From, KeyBlock Block), RowLocations> _arrivals = [];
    private bool _isSettled;

    /// <summary>The new rows for which no other region was asked, each with its partition.</summary>
    public List<(RowLocations Row, long Partition)> Granted { get; } = [];

    public bool IsPending => (_arrivals.Count > 0 && !_isSettled) || Granted.Count > 0;

    /// <summary>The estimated memory.</summary>
    public long Bytes => (_arrivals.Count + Granted.Count) * 4L * HeapSize.EntryBytes;

    /// <summary>Notes that a row has got a stored key.</summary>
    /// <param name="row">The row.</param>
    /// <param name="place">The stored key.</param>
    /// <param name="from">The stored key that it has left; null for a new row.</param>
    public void NoteArrival(RowLocations row, Key place, Key? from)
    {
        _arrivals.TryAdd((TableKeys.TableOf(place.Span), from is { } left ? TableKeys.TableOf(left.Span) : null, KeyBlock.Of(row)), row);
        _isSettled = false;
    }

    /// <summary>Notes that writes were undone. After a commit that has failed, these may include the deletion of a grant.</summary>
    public void Reopen() => _isSettled = false;

    /// <summary>Returns the markers for <see cref="Revoke"/>.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="near">The region whose markers are cheapest to read.</param>
    public IEnumerable<NeededEntry> NeededMarkers(TransactionState transaction, string near) =>
        Arrivals(transaction, near).Select(static one => new NeededEntry(one.Marker, one.Row.Table, one.Row.Key, MayBeAssumed: false));

    /// <summary>Lets the transaction delete each grant that its rows contradict. A marker that was not found counts as absent.</summary>
    public void Revoke(TransactionState transaction, string near, IReadOnlyDictionary<Key, FoundValue> found)
    {
        foreach (var (marker, row, partition, from) in Arrivals(transaction, near).ToArray())
        {
            // If a row comes from a third partition, the grant has ended before.
            if (KeyBlock.Decode(found.GetValueOrDefault(marker)) is { } owner && owner != partition && owner == (from ?? owner)
                && row.Table.Partitions.Any(one => one.Id == owner) && !PlantedBug.Is(from is null ? BugKeepsGrant : BugMoveKeepsGrant))
            {
                var deletion = new WrittenRow(row.Table, [], Value: null, transaction.Writes.NextOrder) { IsEntry = true };
                transaction.Writes = transaction.Writes.With(KeyBlock.Of(row).GrantIn(owner), deletion);
            }
        }

        _isSettled = true;
    }

    // Without a write in the block, the row was undone, or a large write has taken it to a table that has no grants. With a grant among the
    // reads, no other partition has one.
    private IEnumerable<(Key Marker, RowLocations Row, long Partition, long? From)> Arrivals(TransactionState transaction, string near) =>
        from arrival in _arrivals
        let one = arrival.Key
        where transaction.Writes.CountIn(one.Block.RowsIn(one.Partition)) > 0
            && (one.From is not null || !HasGrant(transaction, one.Block.GrantIn(one.Partition)))
        select (one.Block.MarkerIn(arrival.Value.Table.OpenIn(near)?.Id ?? one.Partition), arrival.Value, one.Partition, one.From);

    private static bool HasGrant(TransactionState transaction, Key grant) =>
        transaction.Reads.Rows.GetValueOrDefault(grant)?.Version > HlcTimestamp.Zero;
}
