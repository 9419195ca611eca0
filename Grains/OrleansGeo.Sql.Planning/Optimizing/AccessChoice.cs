using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>A guess at the number of rows, from the fewest to the most.</summary>
internal enum Reach
{
    One,

    /// <summary>The rows of some keys, or a list in the statement.</summary>
    Few,
    Range,

    /// <summary>The rows of a full scan that equal a value.</summary>
    Matched,
    Filtered,
    All,
}

/// <summary>
/// Chooses between the primary key and the indexes: a full unique match, else the longest prefix of equalities and a range, else an index
/// in the requested order. It prefers the primary key in a tie.
/// </summary>
internal static class AccessChoice
{
    public static (AccessPath Path, Reach Reach, int Sorted) Choose(
        ScanNode scan, List<Expression> conjuncts, ImmutableArray<SortKey> order)
    {
        var paths = new AccessPaths(scan, conjuncts);
        var best = paths.Find(order).MaxBy(access =>
            (access.IsOneRow, access.IsUniqueMatch, access.Path.Prefix.Length, !access.Path.Bounds.IsEmpty, access.Sorted))!;
        var reach = best.IsOneRow ? Reach.One
            : best.Path.Prefix.Any(condition => condition.Form != KeyForm.Null) ? Reach.Few
            : !best.Path.IsFullScan ? Reach.Range
            : paths.Conditions.Any(item => item.Comparison == KeyComparison.Equal && item.Form != KeyForm.Null) ? Reach.Matched
            : conjuncts.Count > 0 ? Reach.Filtered : Reach.All;
        return (best.Path, reach, best.Sorted);
    }
}
