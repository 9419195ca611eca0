namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>The sorted values of a sample. It tells which fraction of all rows has a value, or lies between two.</summary>
internal sealed class ValueDistribution
{
    /// <summary>Fewer matches in a sample are mostly chance.</summary>
    public const int ReliableCountMin = 3;

    // The density of values at a place is measured between so many neighbors on each side.
    private const int Neighbors = 4;

    private readonly SqlValue[] _sorted;
    private readonly SqlType _type;
    private readonly double _sampled;
    private readonly bool _isComplete;
    private readonly double _rareFraction;

    /// <summary>Sorts the values of a sample of a table that has so many rows.</summary>
    public ValueDistribution(SqlValue[] values, SqlType type, double rows)
    {
        (_type, _sampled, _isComplete) = (type, values.Length, rows <= values.Length);
        _sorted = [.. values.Where(static value => !value.IsNull).Order(Comparer<SqlValue>.Create(type.Behavior.Compare))];
        var counts = new List<int>();
        for (var start = 0; start < _sorted.Length; start += counts[^1])
        {
            counts.Add(CountBelow(_sorted[start], orEqual: true) - start);
        }

        Distinct = Extrapolate(counts, rows * _sorted.Length / _sampled);
        var frequent = counts.FindAll(static count => count >= ReliableCountMin);
        var rareRows = Math.Max(_sorted.Length - frequent.Sum(), 0.5);
        _rareFraction = Math.Min(rareRows / Math.Max(Distinct - frequent.Count, 1), ReliableCountMin) / _sampled;
    }

    /// <summary>The estimated number of different values in all rows, without null.</summary>
    public double Distinct { get; }

    /// <summary>
    /// Estimates the different values of all rows from how often each value of a sample occurs. This is the estimator Duj1 of Haas and
    /// Stokes, "Estimating the Number of Classes in a Finite Population", 1998.
    /// </summary>
    public static double Extrapolate(List<int> counts, double rows)
    {
        double sampled = counts.Sum(), single = counts.Count(static count => count == 1);
        return sampled == 0 ? 1 : sampled * counts.Count / (sampled - single + (single * sampled / Math.Max(rows, sampled)));
    }

    public double FractionEqual(SqlValue value)
    {
        if (value.IsNull)
        {
            return 0;
        }

        var count = CountBelow(value, orEqual: true) - CountBelow(value, orEqual: false);
        return count >= ReliableCountMin || _isComplete ? count / _sampled : _rareFraction;
    }

    /// <summary>Returns the fraction between two bounds. One that is null is open.</summary>
    public double FractionBetween((SqlValue Value, bool Inclusive)? lower, (SqlValue Value, bool Inclusive)? upper)
    {
        if (lower?.Value.IsNull == true || upper?.Value.IsNull == true)
        {
            return 0;
        }

        var first = lower is { } from ? CountBelow(from.Value, orEqual: !from.Inclusive) : 0;
        var count = Math.Max(0, (upper is { } to ? CountBelow(to.Value, orEqual: to.Inclusive) : _sorted.Length) - first);
        if (count >= ReliableCountMin || _isComplete)
        {
            return count / _sampled;
        }

        var interpolated = lower is null || upper is null ? null : Interpolate(lower.Value.Value, upper.Value.Value, first);
        return Math.Max(Math.Min(interpolated ?? count + 0.5, count + 1) / _sampled, _rareFraction);
    }

    // Returns the number of values of the sample that a range of this width has near a position, on average.
    private double? Interpolate(SqlValue lower, SqlValue upper, int position)
    {
        var (first, last) = (Math.Max(0, position - Neighbors), Math.Min(_sorted.Length - 1, position + Neighbors));
        if (first >= last || NumberOf(_sorted[last]) - NumberOf(_sorted[first]) is not (> 0 and var width))
        {
            return null;
        }

        return (NumberOf(upper) - NumberOf(lower)) / width * (last - first) is { } count && double.IsFinite(count) ? count : null;
    }

    private double? NumberOf(SqlValue value) => _type switch
    {
        { IsInteger: true } or { Kind: TypeKind.Date or TypeKind.Time or TypeKind.Timestamp or TypeKind.TimestampTz } => value.AsInt64,
        { IsFloat: true } => value.AsDouble,
        _ => null,
    };

    private int CountBelow(SqlValue value, bool orEqual)
    {
        var (low, high, behavior) = (0, _sorted.Length, _type.Behavior);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = behavior.Compare(_sorted[middle], value) < (orEqual ? 1 : 0) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
