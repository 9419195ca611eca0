namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Groups the columns that inner join conditions make equal. Given <c>a.x = b.x</c> and <c>b.x = c.x</c>, it infers <c>a.x = c.x</c>, so
/// the planner can join <c>a</c> and <c>c</c> first.
/// </summary>
internal sealed class EqualColumns
{
    // The number of implied conjuncts grows with the square of this.
    private const int ColumnsMax = 8;

    private readonly Dictionary<int, List<ColumnRef>> _classes = [];

    /// <summary>Finds the classes that have at least three columns, all from different inputs.</summary>
    /// <param name="conjuncts">The conjuncts that connect inputs.</param>
    /// <param name="inputOf">Returns the input of a column; null for a column of an outer query.</param>
    public EqualColumns(List<Expression> conjuncts, Func<int, object?> inputOf)
    {
        var given = conjuncts.Select(PairOf).OfType<(ColumnRef Left, ColumnRef Right)>().ToList();
        given.ForEach(pair => Merge(pair.Left, pair.Right));
        foreach (var columns in given.Select(pair => _classes[pair.Left.Column]).Distinct().ToList())
        {
            var inputs = columns.Select(column => inputOf(column.Column)).OfType<object>().Distinct(ReferenceEqualityComparer.Instance);
            if (columns.Count is < 3 or > ColumnsMax || inputs.Count() < columns.Count)
            {
                columns.ForEach(column => _classes.Remove(column.Column));
                continue;
            }

            Implied.AddRange(columns.SelectMany((left, i) => columns.Skip(i + 1)
                .Where(right => !given.Contains((left, right)) && !given.Contains((right, left)))
                .Select(right => new Comparison(ComparisonOperator.Equal, left, right))));
        }
    }

    /// <summary>The equalities that follow from the conjuncts, and are not among them.</summary>
    public List<Expression> Implied { get; } = [];

    /// <summary>
    /// Returns an object for the class that a conjunct compares, or null. An input that is joined needs only one conjunct of a class,
    /// because the columns that were joined before are equal already.
    /// </summary>
    public object? ClassOf(Expression conjunct) => PairOf(conjunct) is var (left, _) ? _classes.GetValueOrDefault(left.Column) : null;

    // An equality of different types need not be transitive.
    private static (ColumnRef Left, ColumnRef Right)? PairOf(Expression conjunct) =>
        conjunct is Comparison { Operator: ComparisonOperator.Equal, Left: ColumnRef left, Right: ColumnRef right }
        && left.Type == right.Type ? (left, right) : null;

    private void Merge(ColumnRef left, ColumnRef right)
    {
        var (first, second) = (_classes.GetValueOrDefault(left.Column) ?? [left], _classes.GetValueOrDefault(right.Column) ?? [right]);
        if (first != second)
        {
            first.AddRange(second);
            first.ForEach(column => _classes[column.Column] = first);
        }
    }
}
