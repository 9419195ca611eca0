using System.Numerics;

namespace OrleansGeo.Protocol;

/// <summary>The order of the many keys of a read.</summary>
internal static class KeyOrder
{
    private const int FewNumbers = 64;

    /// <summary>Returns the least span that contains the keys. There must be one.</summary>
    public static KeySpan SpanOf(ReadOnlySpan<Key> keys)
    {
        var (lowest, highest) = (keys[0], keys[0]);
        foreach (var key in keys)
        {
            if (key > highest)
            {
                highest = key;
            }
            else if (key < lowest)
            {
                lowest = key;
            }
        }

        return new(lowest, highest.Successor);
    }

    /// <summary>
    /// Returns the positions of the keys, from the lowest key to the highest. It sorts their first differing bytes as numbers, and compares
    /// whole keys only where these are equal.
    /// </summary>
    public static int[] PositionsOf(Key[] keys)
    {
        var shared = keys.Length == 0 ? [] : keys[0].Span;
        foreach (var key in keys)
        {
            shared = shared[..shared.CommonPrefixLength(key.Span)];
        }

        var (numbers, positions) = (new ulong[keys.Length], new int[keys.Length]);
        for (var i = 0; i < keys.Length; i++)
        {
            (numbers[i], positions[i]) = (NumberOf(keys[i].Span[shared.Length..]), i);
        }

        (numbers, positions) = Sort(numbers, positions);
        for (int start = 0, count; start < keys.Length; start += count)
        {
            count = numbers.AsSpan(start).IndexOfAnyExcept(numbers[start]) is >= 0 and var next ? next : keys.Length - start;
            if (count > 1)
            {
                positions.AsSpan(start, count).Sort((one, other) => keys[one].CompareTo(keys[other]));
            }
        }

        return positions;
    }

    // A radix sort by the bytes that differ. The keys of a join come in no order, so half of all comparisons would be mispredicted.
    private static (ulong[] Numbers, int[] Positions) Sort(ulong[] numbers, int[] positions)
    {
        if (numbers.Length <= FewNumbers)
        {
            Array.Sort(numbers, positions);
            return (numbers, positions);
        }

        var (differing, sorted, moved) = (0UL, new ulong[numbers.Length], new int[numbers.Length]);
        foreach (var number in numbers)
        {
            differing |= number ^ numbers[0];
        }

        Span<int> places = stackalloc int[byte.MaxValue + 1];
        for (; differing != 0; (numbers, sorted, positions, moved) = (sorted, numbers, moved, positions))
        {
            var shift = BitOperations.TrailingZeroCount(differing);
            differing &= ~((ulong)byte.MaxValue << shift);
            places.Clear();
            foreach (var number in numbers)
            {
                places[(byte)(number >> shift)]++;
            }

            for (var (digit, next) = (0, 0); digit < places.Length; digit++)
            {
                (places[digit], next) = (next, next + places[digit]);
            }

            for (var i = 0; i < numbers.Length; i++)
            {
                var place = places[(byte)(numbers[i] >> shift)]++;
                (sorted[place], moved[place]) = (numbers[i], positions[i]);
            }
        }

        return (numbers, positions);
    }

    private static ulong NumberOf(ReadOnlySpan<byte> bytes)
    {
        var number = 0UL;
        for (var i = 0; i < Math.Min(bytes.Length, sizeof(ulong)); i++)
        {
            number |= (ulong)bytes[i] << (8 * (sizeof(ulong) - 1 - i));
        }

        return number;
    }
}
