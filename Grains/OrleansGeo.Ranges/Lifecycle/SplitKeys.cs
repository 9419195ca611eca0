using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Chooses the keys of automatic splits. Every node stores the bounds of all ranges. So a bound among <see cref="RestrictedEntries"/>
/// says nothing about a single entry, although the halves then differ more.
/// </summary>
internal static class SplitKeys
{
    /// <summary>Test builds only: a range of an index is split at any entry.</summary>
    public const string BugSplitsAtEntry = "domicile.splits-at-entry";

    // The tag of the type, and the first byte of the value.
    private const int ValueBytesByLoad = 2;

    /// <summary>
    /// Returns a key near the middle of a span; null if there is none. Among restricted entries, it has only the bytes with which all
    /// entries in the middle half of the span begin, and one more.
    /// </summary>
    public static async Task<Key?> BySizeAsync(IStorageEngine storage, SystemView view, KeySpan span)
    {
        var middle = await MiddleKey.FindAsync(storage, span);
        if (middle is not { } key || RestrictedEntries.StartOfValues(view, key) is not { } valuesAt || PlantedBug.Is(BugSplitsAtEntry))
        {
            return middle;
        }

        var low = await MiddleKey.FindAsync(storage, span with { End = key }) ?? span.Start;
        var high = await MiddleKey.FindAsync(storage, span with { Start = key }) ?? key;
        var length = Math.Max(low.Span.CommonPrefixLength(high.Span) + 1, valuesAt);
        return Shorten(key, length) is var near && near > low ? near : Shorten(high, length);
    }

    /// <summary>Returns the key for a split near one that divides the requests of a span; null if there is none.</summary>
    public static Key? ByLoad(SystemView view, KeySpan span, Key divider)
    {
        if (RestrictedEntries.StartOfValues(view, divider) is not { } start)
        {
            return divider;
        }

        var shortened = Shorten(divider, start + ValueBytesByLoad);
        return shortened > span.Start ? shortened : null;
    }

    private static Key Shorten(Key key, int length) => new(key.Span[..Math.Min(key.Length, length)].ToArray());
}
