namespace OrleansGeo.Localities;

/// <summary>Reads keys whose rows are too large for one answer of their range. See docs/adr/0083.</summary>
internal static class HeavyReads
{
    /// <summary>Asks for some keys at a time. Returns all rows at one timestamp, or the end of a call that has failed.</summary>
    public static async Task<CallEnd> ReadInPartsAsync(
        RequestState scope, RangeOperation.Get get, int keysMax, Func<RequestState, RangeOperation.Get, Task<CallEnd>> ask)
    {
        var parts = new List<RangeOutcome.Found>();
        for (var first = 0; first < get.Keys.Length;)
        {
            var keys = get.Keys.Slice(first, Math.Min(keysMax, get.Keys.Length - first));
            var end = await ask(scope, get with { Keys = keys });
            switch (end.Outcome)
            {
                case RangeOutcome.TooHeavy heavy:
                    keysMax = heavy.Keys;
                    break;
                case RangeOutcome.Found found:
                    parts.Add(found);
                    first += keys.Length;
                    break;
                default:
                    return end;
            }
        }

        // Each part of a strong read has chosen its own timestamp.
        if (get.At is null)
        {
            return await ReadInPartsAsync(scope, get with { At = parts.Max(static part => part.ReadAt) }, keysMax, ask);
        }

        return new(parts[0] with { Values = [.. parts.SelectMany(static part => part.Values)] }, null);
    }
}

/// <summary>Makes a read of keys fail if its rows are too large for one answer, because the caller would rather ask for fewer.</summary>
internal sealed class ShorterRead
{
    /// <summary>About so many keys fit; null unless the read has failed for its size.</summary>
    public int? Keys { get; private set; }

    /// <summary>Returns true if the answer of a range ends the read.</summary>
    public bool Ends(CallEnd end)
    {
        Keys = (end.Outcome as RangeOutcome.TooHeavy)?.Keys ?? Keys;
        return end.Outcome is RangeOutcome.TooHeavy;
    }
}
