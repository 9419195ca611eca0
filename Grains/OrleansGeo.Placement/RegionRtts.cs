namespace OrleansGeo.Placement;

/// <summary>
/// Measured round-trip times between regions, in microseconds. Immutable. A pair without a measurement counts as farther than every
/// measured pair, so that a guess never wins over a measurement. Equal distances are ordered by region name.
/// </summary>
internal sealed class RegionRtts
{
    private readonly ImmutableDictionary<(string, string), long> _micros;

    private RegionRtts(ImmutableDictionary<(string, string), long> micros) => _micros = micros;

    /// <summary>An instance without measurements.</summary>
    public static RegionRtts Unknown { get; } = new([]);

    /// <summary>Adds a measurement. For each pair the lowest one counts, because queueing only adds time.</summary>
    public RegionRtts With(string a, string b, long micros)
    {
        var pair = Pair(a, b);
        return _micros.TryGetValue(pair, out var known) && known <= micros ? this : new(_micros.SetItem(pair, micros));
    }

    /// <summary>The measured time between two regions; zero within one region; null if never measured.</summary>
    public long? Between(string a, string b) =>
        string.Equals(a, b, StringComparison.Ordinal) ? 0 : _micros.TryGetValue(Pair(a, b), out var micros) ? micros : null;

    /// <summary>Compares two regions by their distance from a third, then by name. A total order.</summary>
    public int CompareDistance(string from, string a, string b)
    {
        var order = (Between(from, a) ?? long.MaxValue).CompareTo(Between(from, b) ?? long.MaxValue);
        return order != 0 ? order : string.CompareOrdinal(a, b);
    }

    private static (string, string) Pair(string a, string b) => string.CompareOrdinal(a, b) <= 0 ? (a, b) : (b, a);
}
