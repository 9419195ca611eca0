using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Estimates the number of rows in a span. Storage knows only the approximate bytes of a span, which include old versions and deleted rows,
/// and depend on compression. So a sample of limited size tells how many rows those bytes stand for. No value is decoded.
/// </summary>
internal static class RowEstimator
{
    // A sample holds the node's thread. But a much smaller one would be below the resolution of the estimates of storage.
    private const int SampleVersionsMax = 4_096;
    private const int SampleBytesMax = 1 << 20;

    // Each quarter of a span has its own sample, because parts differ: a queue begins with deleted rows.
    private const int Halvings = 2;
    private const int HalvedBytesMin = 64 << 10;

    /// <summary>Returns the approximate number of keys whose newest version is a value. For a small span it is exact.</summary>
    public static Task<long> EstimateAsync(IStorageEngine storage, KeySpan span) => EstimateAsync(storage, span, Halvings);

    /// <summary>Returns the approximate bytes of a span. Storage cannot estimate a small one, so its pairs are added up.</summary>
    public static long EstimateBytes(IStorageEngine storage, KeySpan span)
    {
        var bounds = MvccKey.SpanBounds(span);
        var bytes = storage.EstimateBytes(bounds.Start, bounds.End);
        if (bytes > HalvedBytesMin)
        {
            return bytes;
        }

        using var cursor = storage.OpenCursor(bounds.Start, bounds.End);
        var sum = 0L;
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid && sum < HalvedBytesMin; cursor.MoveNext())
        {
            sum += cursor.Key.Length + cursor.Value.Length;
        }

        return sum;
    }

    private static async Task<long> EstimateAsync(IStorageEngine storage, KeySpan span, int halvings)
    {
        var bounds = MvccKey.SpanBounds(span);
        var bytes = storage.EstimateBytes(bounds.Start, bounds.End);
        if (halvings == 0 || bytes <= HalvedBytesMin || await MiddleKey.FindAsync(storage, span) is not { } middle)
        {
            return Sample(storage, bounds, bytes);
        }

        var rows = 0L;
        foreach (var half in (KeySpan[])[span with { End = middle }, span with { Start = middle }])
        {
            await Task.Yield();
            rows += await EstimateAsync(storage, half, halvings - 1);
        }

        return rows;
    }

    private static long Sample(IStorageEngine storage, StorageBounds bounds, long bytes)
    {
        using var cursor = storage.OpenCursor(bounds.Start, bounds.End);
        var (rows, versions, sampled, row) = (0L, 0, 0L, new CodecWriter());
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            if (++versions > SampleVersionsMax || sampled > SampleBytesMax)
            {
                var stored = storage.EstimateBytes(bounds.Start, cursor.Key);
                return Math.Max(rows, (long)((double)rows * bytes / (stored > 0 ? stored : sampled)));
            }

            sampled += cursor.Key.Length + cursor.Value.Length;
            if (!MvccKey.PrefixOf(cursor.Key).SequenceEqual(row.Written))
            {
                row.Clear();
                row.WriteRaw(MvccKey.PrefixOf(cursor.Key));
                rows += MvccValue.IsStoredTombstone(cursor.Value) ? 0 : 1;
            }
        }

        return rows;
    }
}
