namespace OrleansGeo.Schema.Explain;

/// <summary>
/// Reads rows as the nearest replicas had them a moment ago. The cost of a request over rows that may be in any region depends on where
/// they are. For a plan, such reads are accurate enough, and they cost nothing where each region has replicas.
/// </summary>
internal sealed class LastKnownRows(GatewayServices core, FixedTimestampReads pins)
{
    // A plan can do without the rows of a region that does not answer.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    /// <summary>How old the rows may be.</summary>
    public static ReadBound.Bounded Bound { get; } = new(10_000);

    /// <summary>
    /// The leaseholders return the rows. A plan needs this only if it would otherwise report that a row is missing: replicas nearby do not
    /// have a row that was written in the last second.
    /// </summary>
    public static ReadBound.Bounded Current { get; } = new(0);

    /// <summary>
    /// Returns what is stored under the keys. A key is missing from the result when no replica could answer for it. Without an age, nothing
    /// is read, and no key has a row.
    /// </summary>
    public async Task<Dictionary<Key, FoundValue>> FindAsync(RequestState scope, IReadOnlyList<Key> keys, ReadBound.Bounded? age)
    {
        if (age is null)
        {
            return keys.Distinct().ToDictionary(static key => key, static key => new FoundValue(key, HlcTimestamp.Zero, null));
        }

        var found = new Dictionary<Key, FoundValue>();
        var (parts, _) = await KeysByRange.ByRangeAsync(core, scope, keys, Enumerable.Range(0, keys.Count));
        if (parts is null || await pins.BoundedAsync(age, parts.ConvertAll(static part => part.Range), scope) is not
            { Error: null, Pin: var pin })
        {
            return found;
        }

        var scopes = parts.ConvertAll(_ => scope.Fork(s_timeout));
        var ends = await Task.WhenAll(parts.Select((part, i) => scopes[i].FinishAsync(
            pins.AskAsync(scopes[i], keys[part.Positions[0]], false, pin, new RangeOperation.Get(part.Of(keys), pin.At)))));
        scope.Join([.. scopes]);
        foreach (var answer in ends.Select(static end => end.Outcome).OfType<RangeOutcome.Found>())
        {
            foreach (var value in answer.Values)
            {
                found[value.Key] = value;
            }
        }

        return found;
    }
}
