namespace OrleansGeo.Localities;

/// <summary>
/// Finds the rows of open transactions in any region. Every stored key that is read counts as a read of the transaction. So at the commit,
/// a row that was found is still where it was, and a row that was not found still exists nowhere.
/// </summary>
internal sealed class TransactionRowLocator(GatewayServices core, OpenReads reads)
{
    /// <summary>
    /// Reads stored rows at the transaction's timestamp: first in this node's region, then in the other regions if they are not there.
    /// </summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> FindAsync(
        RequestState scope, TransactionState transaction, IReadOnlyCollection<RowLocations> rows)
    {
        var found = new Dictionary<Key, FoundValue>();
        foreach (var isNear in new[] { true, false })
        {
            var unknown = new Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>();
            foreach (var row in rows.Where(row => !row.Places.Any(transaction.Writes.ContainsKey) && row.FoundIn(found) is null))
            {
                var known = row.Places.Where(
                    place => transaction.Reads.Rows.TryGetValue(place, out var read) && read.Version > HlcTimestamp.Zero);
                Key[] first = row.HasSeveralPlaces
                    ? [.. known.Append(row.In(core.Host.Self.Region) ?? row.Places[0]).Take(1)]
                    : [row.Places[0]];
                foreach (var place in isNear ? first : row.Places.Where(place => !found.ContainsKey(place)))
                {
                    unknown[place] = (row.Table.Spec.Name, row.Key);
                }
            }

            var (more, error) = await reads.ReadAsync(scope, transaction, unknown);
            if (more is null)
            {
                return (null, error);
            }

            foreach (var (key, row) in more)
            {
                found[key] = row;
            }
        }

        return (found, null);
    }

    /// <summary>Returns rows as the transaction sees them, and reads those that it does not know. A row that is null stays so.</summary>
    public async ValueTask<(FoundValue?[] Seen, GeoError? Error)> SeeAsync(
        RequestState scope, TransactionState transaction, RowLocations?[] rows)
    {
        var seen = new FoundValue?[rows.Length];
        if (rows is [{ Places: [var place] }])
        {
            if (transaction.Writes.Find(place) is { } own)
            {
                seen[0] = own.Value is null ? null : new(place, HlcTimestamp.Zero, own.Value);
                return (seen, null);
            }

            var (one, unread) = await reads.ReadAsync(scope, transaction, place, rows[0]!.Table.Spec.Name, rows[0]!.Key);
            seen[0] = one?.Value is null ? null : one;
            return (seen, unread);
        }

        var (found, error) = await FindAsync(scope, transaction, [.. rows.OfType<RowLocations>()]);
        for (var i = 0; i < rows.Length && found is not null; i++)
        {
            seen[i] = rows[i] is { } row ? Seen(transaction, row, found) : null;
        }

        return (seen, error);
    }

    /// <summary>Returns a row as the transaction sees it; null when there is none.</summary>
    public static FoundValue? Seen(TransactionState transaction, RowLocations row, IReadOnlyDictionary<Key, FoundValue> found)
    {
        foreach (var place in row.Places)
        {
            var own = transaction.Writes.Find(place);
            var seen = own is not null ? new(place, HlcTimestamp.Zero, own.Value) : found.GetValueOrDefault(place);
            if (seen?.Value is not null)
            {
                return seen;
            }
        }

        return null;
    }
}
