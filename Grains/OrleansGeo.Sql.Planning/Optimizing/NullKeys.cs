using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>An inner join drops the rows whose key is null. If these are most rows of a table, its scan should skip them.</summary>
internal static class NullKeys
{
    private const double MatchableFractionMax = 0.25;

    /// <summary>Returns an input of an inner join, with a filter for each such key.</summary>
    public static PlanNode Skip(PlanNode input, List<Expression> joinConjuncts, PlanEstimates estimates)
    {
        if (input.AsTable() is not var (scan, own))
        {
            return input;
        }

        var filters = joinConjuncts.OfType<Comparison>().Where(static one => one.Operator == ComparisonOperator.Equal)
            .SelectMany(static one => one.Children).OfType<ColumnRef>().Where(IsMostlyNull)
            .Select(static Expression (column) => new Not(new IsNull(column))).Except(own).ToList();
        return Conjuncts.Attach(input, filters);

        bool IsMostlyNull(ColumnRef column) => scan.SlotOf(column.Column) is >= 0 and var slot && !column.Type.HasRecords
            && estimates.Of(scan.Table).SpreadOf([column with { Column = scan.Positions[slot] }]).MatchableFraction <= MatchableFractionMax;
    }
}
