namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>An estimate of how rows spread over the values of a key, which may have several parts.</summary>
/// <param name="Groups">The number of different keys.</param>
/// <param name="Matchable">The number of different keys that have no null. Only these can pass an equality.</param>
/// <param name="MatchableFraction">The fraction of the rows that have such a key.</param>
internal readonly record struct KeySpread(double Groups, double Matchable, double MatchableFraction)
{
    /// <summary>Returns the spread of a key that is not known to have nulls.</summary>
    public static KeySpread Of(double groups) => new(groups, groups, 1);

    /// <summary>Estimates the spread of all rows from a sample of them.</summary>
    /// <param name="parts">For each part of the key, its type and its value in each row of the sample.</param>
    /// <param name="rows">The number of all rows.</param>
    /// <param name="unknown">The rows of the sample whose key may only seem to be null.</param>
    public static KeySpread Of(IReadOnlyList<(SqlType Type, SqlValue[] Values)> parts, double rows, int unknown)
    {
        var sampled = parts[0].Values.Length;
        var counts = Enumerable.Range(0, sampled).CountBy(row => parts.Aggregate((Hash: 0L, HasNull: false), (key, part) =>
            part.Values[row] is { IsNull: false } value ? ((key.Hash * 1_000_003) + part.Type.Hash(value), key.HasNull)
                : ((key.Hash * 1_000_003) - 1, true))).ToList();
        var matchable = counts.Where(static one => !one.Key.HasNull).Select(static one => one.Value).ToList();
        var fraction = Math.Clamp(matchable.Sum() + unknown, 0.5, sampled) / sampled;
        var withoutNulls = ValueDistribution.Extrapolate(matchable, rows * fraction);
        var all = ValueDistribution.Extrapolate(counts.ConvertAll(static one => one.Value), rows);
        return new(Math.Max(all, withoutNulls), withoutNulls, fraction);
    }

    /// <summary>Returns the spread in a fraction of the rows. The filter that has left these may have removed just the nulls.</summary>
    public KeySpread Within(double fraction) =>
        this with { MatchableFraction = MatchableFraction / Math.Clamp(fraction, MatchableFraction, 1) };
}
