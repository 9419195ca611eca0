namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>The number of rows of a table, and a sample of them. Plans of many threads share it.</summary>
/// <param name="rows">The approximate number.</param>
/// <param name="sample">Rows with all columns. It is empty if only the number is known. Long values may be cut or missing.</param>
internal sealed class TableStatistics(double rows, ImmutableArray<SqlValue[]> sample)
{
    private const int KeptResultsMax = 64;

    private ImmutableDictionary<Expression, ValueDistribution> _distributions = [];
    private ImmutableDictionary<string, double> _distinct = [];

    public double Rows { get; } = Math.Max(rows, sample.Length);

    public ImmutableArray<SqlValue[]> Sample => sample;

    /// <summary>True if the sample is the whole table.</summary>
    public bool IsComplete => Rows <= sample.Length;

    /// <summary>Returns the distribution of an expression, whose column ids are positions in the table.</summary>
    /// <param name="operand">The expression.</param>
    /// <param name="evaluate">Returns its value for each row of the sample, or null if that is not possible.</param>
    public ValueDistribution? DistributionOf(Expression operand, Func<Expression, SqlValue[]?> evaluate)
    {
        if (_distributions.TryGetValue(operand, out var known))
        {
            return known;
        }

        if (evaluate(operand) is not { } values)
        {
            return null;
        }

        var distribution = new ValueDistribution(values, operand.Type.WithCollation(null), Rows);
        var isLasting = !operand.Contains(static node => node.OwnVolatility != Volatility.Immutable);
        return isLasting && _distributions.Count < KeptResultsMax
            ? ImmutableInterlocked.GetOrAdd(ref _distributions, operand, distribution)
            : distribution;
    }

    /// <summary>Estimates the number of different combinations of values in some columns.</summary>
    public double DistinctOf(ImmutableArray<ColumnRef> columns)
    {
        var name = string.Join(',', columns.Select(static column => column.Column));
        if (_distinct.TryGetValue(name, out var known))
        {
            return known;
        }

        var counts = sample.CountBy(row => columns.Aggregate(
            0L, (hash, column) => (hash * 1_000_003) + (row[column.Column].IsNull ? -1 : column.Type.Hash(row[column.Column])))).ToList();
        var distinct = ValueDistribution.Extrapolate(counts.Count, counts.Count(static one => one.Value == 1), sample.Length, Rows);
        return _distinct.Count < KeptResultsMax ? ImmutableInterlocked.GetOrAdd(ref _distinct, name, distinct) : distinct;
    }
}
