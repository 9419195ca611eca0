using System.Numerics;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Finds the key that divides the bytes of a range into halves. A range can have millions of versions. So only a small range is read, at
/// once. In a large one, a binary search uses the size estimates of storage, and lets other work run between its steps.
/// </summary>
internal static class MiddleKey
{
    private const int SmallVersionsMax = 4_096;
    private const int SmallBytesMax = 4 << 20;

    // Each step halves the distance between two stored keys. After this limit, the split is valid but uneven.
    private const int StepsMax = 64;

    // A step seeks where nothing is cached, which takes up to a millisecond.
    private const int StepsPerPiece = 4;

    /// <summary>Returns a key inside the span at which to split it, as it was at the call; null if there is none.</summary>
    public static async Task<Key?> FindAsync(IStorageEngine storage, KeySpan span)
    {
        var bounds = MvccKey.SpanBounds(span);
        using var stored = storage.OpenDetachedCursor(bounds.Start, bounds.End, isBulk: false);
        Key? row;
        if (stored.Use(cursor => SizeIfSmall(cursor, bounds)) is { } bytes)
        {
            row = stored.Use(cursor => Walk(cursor, span, bounds, bytes / 2));
        }
        else
        {
            row = await SearchAsync(storage, stored, bounds);
        }

        if (row is not { } key)
        {
            return null;
        }

        // Every node knows where ranges begin, including nodes that may hold nothing of this row. So reveal as little of it as possible.
        var before = stored.Use(cursor => cursor.SeekBefore(MvccKey.VersionsOf(key).Start) ? RowOf(cursor.Key) : span.Start);
        return TableKeys.Between(before, key);
    }

    private static long? SizeIfSmall(IOrderedCursor cursor, StorageBounds bounds)
    {
        var (bytes, versions) = (0L, 0);
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            bytes += cursor.Key.Length + cursor.Value.Length;
            if (++versions > SmallVersionsMax || bytes > SmallBytesMax)
            {
                return null;
            }
        }

        return bytes;
    }

    private static Key? Walk(IOrderedCursor cursor, KeySpan span, StorageBounds bounds, long half)
    {
        var passed = 0L;
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            passed += cursor.Key.Length + cursor.Value.Length;
            if (passed >= half && RowOf(cursor.Key) is var row && row > span.Start)
            {
                return row;
            }
        }

        return null;
    }

    // The middle stays between two stored keys, low and high.
    private static async Task<Key?> SearchAsync(IStorageEngine storage, DetachedCursor stored, StorageBounds bounds)
    {
        var (low, high) = (AtOrAfter(bounds.Start), Before(bounds.End));

        // Estimates include deleted data that is not compacted yet. A queue has much of it before its first row.
        var (start, first) = (low, RowOf(low));
        var half = storage.EstimateBytes(start, high) / 2;
        for (var step = 0; step < StepsMax && !MvccKey.PrefixOf(low).SequenceEqual(MvccKey.PrefixOf(high)); step++)
        {
            if (step % StepsPerPiece == 0)
            {
                await Task.Yield();
            }

            var probe = Average(low, high);
            (low, high) = storage.EstimateBytes(start, probe) < half ? (AtOrAfter(probe), high) : (low, Before(probe));
        }

        // The versions of one row cannot be divided. If the first row has the middle, the second half begins with the next row.
        return RowOf(high) != first ? RowOf(high)
            : stored.Use<Key?>(cursor => cursor.SeekAtOrAfter(MvccKey.VersionsOf(first).End) ? RowOf(cursor.Key) : null);

        byte[] AtOrAfter(byte[] key) => stored.Use(cursor => KeyAt(cursor, cursor.SeekAtOrAfter(key)));

        byte[] Before(byte[] key) => stored.Use(cursor => KeyAt(cursor, cursor.SeekBefore(key)));
    }

    private static byte[] KeyAt(IOrderedCursor cursor, bool isFound)
    {
        Invariant.Holds(isFound);
        return cursor.Key.ToArray();
    }

    // Reads the keys as fractions. With one more byte the average is exact, so it lies strictly between the keys of different rows.
    private static byte[] Average(byte[] low, byte[] high)
    {
        var length = Math.Max(low.Length, high.Length) + 1;
        var average = ((NumberOf(low) + NumberOf(high)) / 2).ToByteArray(isUnsigned: true, isBigEndian: true);
        return [.. new byte[length - average.Length], .. average];

        BigInteger NumberOf(byte[] key) => new BigInteger(key, isUnsigned: true, isBigEndian: true) << (8 * (length - key.Length));
    }

    private static Key RowOf(ReadOnlySpan<byte> storageKey) => MvccKey.Decode(storageKey).Key;
}
