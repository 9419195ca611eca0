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
    /// <summary>Lists the expired records that are anchored in a span. A page checks at most <paramref name="workMax"/> records.</summary>
    public static RequestExpiryPage List(
        IOrderedReader reader, KeySpan span, HlcTimestamp now, int workMax, byte[]? resume = null)
    {
        Invariant.Holds(workMax > 0);
        var expired = new List<byte[]>();
        if (span.IsEmpty)
        {
            return new(expired, null, 0, HlcTimestamp.Max);
        }

        var next = HlcTimestamp.Max;
        var bounds = RequestRecordKey.SpanBounds(span);
        using var cursor = reader.OpenCursor(resume ?? bounds.Start, bounds.End);
        cursor.SeekAtOrAfter(resume ?? bounds.Start);
        var work = 0;
        for (; cursor.IsValid; work++, cursor.MoveNext())
        {
            if (work == workMax)
            {
                return new(expired, cursor.Key.ToArray(), work, next);
            }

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

        return new(expired, null, work, next);
    }
}
