using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>The number of rows of a table, and a sample of them. Plans of many threads share it.</summary>
/// <param name="rows">The approximate number.</param>
/// <param name="sample">Rows with all columns. It is empty if only the number is known. Long values may be cut or missing.</param>
internal sealed class TableStatistics(double rows, ImmutableArray<SqlValue[]> sample)
{
    private const int KeptResultsMax = 64;

    private ImmutableDictionary<Expression, ValueDistribution> _distributions = [];
    private ImmutableDictionary<Expression, KeySpread> _spreads = [];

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
        return Keep(ref _distributions, operand, distribution);
    }

    /// <summary>Returns the spread of a key, whose parts are the elements. The arguments are like those of the method above.</summary>
    public KeySpread? SpreadOf(ArrayConstructor key, Func<Expression, SqlValue[]?> evaluate)
    {
        if (_spreads.TryGetValue(key, out var known))
        {
            return known;
        }

        var parts = new List<(SqlType, SqlValue[])>();
        foreach (var part in key.Elements)
        {
            if ((part is ColumnRef column ? [.. sample.Select(row => row[column.Column])] : evaluate(part)) is not { } values)
            {
                return null;
            }

            parts.Add((part.Type, values));
        }

        // A sample has a null in place of a long value that cannot be cut.
        var mayBeMissing = key.FindColumns()
            .FindAll(static one => one.Type is { IsJson: true } or { Kind: TypeKind.Bytea or TypeKind.Array });
        var unknown = sample.Count(row => mayBeMissing.Exists(column => row[column.Column].IsNull));
        return unknown == sample.Length ? null : Keep(ref _spreads, key, KeySpread.Of(parts, Rows, unknown));
    }

    private static T Keep<T>(ref ImmutableDictionary<Expression, T> results, Expression subject, T result) =>
        results.Count < KeptResultsMax && !subject.Contains(static node => node.OwnVolatility != Volatility.Immutable)
            ? ImmutableInterlocked.GetOrAdd(ref results, subject, result)
            : result;
}
