namespace OrleansGeo.Localities;

// Rows that expire. A request that writes first removes the expired rows that it meets, with their index entries, and then begins again. So
// its plan depends only on rows that are alive, and a key or a unique value is still stored only once.
internal sealed partial class PlannedRequests
{
    private readonly RowRemoval _removal = new(core, transactionReads, resolver, rows);

    private static Dictionary<Key, FoundValue> WithoutExpired(
        RequestState? strong, PlannedRequest request, Dictionary<Key, FoundValue> found, HlcTimestamp at)
    {
        if (request.Tables.All(static table => table.Spec.Expiry is null))
        {
            return found;
        }

        var visible = new Dictionary<Key, FoundValue>(found);
        foreach (var row in request.Rows)
        {
            if (row.FoundIn(found) is { } stored)
            {
                visible[stored.Key] = ExpiredRows.Visible(strong, row.Table, stored, at);
            }
        }

        return visible;
    }

    private static HlcTimestamp FirstExpiry(RequestSchemaVersions tables, Dictionary<Key, FoundValue> found) =>
        found.Values.Select(row => ExpiredRows.ExpiresAt(tables, row)).Append(HlcTimestamp.Max).Min();

    private async Task<(bool HasExpired, GeoError? Error)> RemoveExpiredAsync(
        RequestState scope, Dictionary<Key, FoundValue> found, HlcTimestamp at)
    {
        var tables = scope.Schema.Tables!;
        (TableDescriptor, Key)[] expired =
        [
            .. found.Values.Where(row => ExpiredRows.ExpiresAt(tables, row) <= at).OrderBy(static row => row.Key)
                .Select(row => (tables.ExpiringTableOf(row.Key)!, row.Key)),
        ];
        if (expired.Length == 0)
        {
            return (false, null);
        }

        return (true, await _removal.RemoveExpiredAsync(scope, expired));
    }

    // Two rows with the same unique values were read at different times, and may never have existed together. So this reads everything
    // again at one timestamp, with the other row if it can expire. Without rows and without an error, the request begins again.
    private async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadTogetherAsync(
        RequestState scope, Dictionary<Key, FoundValue> found, HlcTimestamp at)
    {
        var later = HlcTimestamp.Later(core.Host.Clock, at.Next);
        var (now, readAt, unread) = await transactionReads.ReadAsync(scope, [.. found.Keys.Union(OwnersIn(found)).Order()], later, false);
        if (now is null || scope.Schema.Tables is not { HasExpiry: true })
        {
            return (now, unread);
        }

        var (hasExpired, error) = await RemoveExpiredAsync(scope, now, readAt);
        return (hasExpired || !OwnersIn(now).All(now.ContainsKey) ? null : now, error);

        IEnumerable<Key> OwnersIn(Dictionary<Key, FoundValue> read) => scope.Schema.Tables is { HasExpiry: true } tables
            ? ExpiredRows.OwnersOf(tables, read.Values).Select(static owner => owner.Row)
            : [];
    }
}
