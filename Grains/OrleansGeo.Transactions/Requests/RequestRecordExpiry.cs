namespace OrleansGeo.Transactions;

/// <summary>One page of a listing of expired records.</summary>
/// <param name="StorageKeys">Storage keys of records that may be removed.</param>
/// <param name="Resume">The storage key at which to continue; null at the end of the span.</param>
/// <param name="Checked">The number of records checked.</param>
/// <param name="NextExpiry">The earliest expiry of the other records; the maximum if there are none.</param>
internal readonly record struct RequestExpiryPage(List<byte[]> StorageKeys, byte[]? Resume, int Checked, HlcTimestamp NextExpiry);

/// <summary>Finds expired request records.</summary>
internal static class RequestRecordExpiry
{
    // The keys of expired records become a log entry.
    private const int KeyBytesOfWork = 256;

    /// <summary>
    /// Lists the expired records that a cursor has, from a storage key on. A page checks at most <paramref name="workMax"/> records; those
    /// with long keys count more.
    /// </summary>
    public static RequestExpiryPage List(IOrderedCursor cursor, byte[] start, HlcTimestamp now, int workMax)
    {
        Invariant.Holds(workMax > 0);
        var (expired, next, records) = (new List<byte[]>(), HlcTimestamp.Max, 0);
        cursor.SeekAtOrAfter(start);
        for (var work = 0; cursor.IsValid; records++, cursor.MoveNext())
        {
            if (work >= workMax)
            {
                return new(expired, cursor.Key.ToArray(), records, next);
            }

            work += 1 + (cursor.Key.Length / KeyBytesOfWork);
            var keepUntil = RequestRecord.KeepUntilOf(cursor.Value);
            if (keepUntil < now)
            {
                expired.Add(cursor.Key.ToArray());
            }
            else
            {
                next = HlcTimestamp.Earlier(next, keepUntil);
            }
        }

        return new(expired, null, records, next);
    }
}
