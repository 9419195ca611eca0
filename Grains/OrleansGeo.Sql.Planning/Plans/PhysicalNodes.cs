namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A join whose right side is a table with spans that depend on the left row. The kind is neither right nor full.</summary>
/// <param name="KeepsOrder">Whether the result must have the order of the left rows.</param>
internal sealed record LookupJoinNode(JoinKind Kind, PlanNode Left, ScanNode Right, Expression Condition, bool KeepsOrder) : PlanNode
{
    /// <summary>Null if it looks up all left rows, however many they are.</summary>
    public HashFallback? Fallback { get; init; }

    public override ImmutableArray<PlanColumn> Columns => JoinedColumns.Of(this);

    public override ImmutableArray<PlanNode> Inputs => [Left, Right];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Left = input(Left), Right = (ScanNode)input(Right), Condition = expression(Condition) };
}

/// <summary>The hash join to which a look-up join changes if its left side has more rows than expected.</summary>
/// <param name="AfterRows">The number of left rows that are looked up first.</param>
/// <param name="Right">The plan that reads the table. It is not an input of the join, so it must not contain subqueries.</param>
/// <param name="Keys">The keys of the hash table.</param>
internal sealed record HashFallback(long AfterRows, PlanNode Right, ImmutableArray<EquiJoin> Keys);

/// <summary>
/// Stores an input that is the same in each run of a repeated plan. It returns at least the rows whose keys equal the probes, which are
/// outer values. So a filter above it repeats the equalities. Keys without probes are those of the hash join above it.
/// </summary>
internal sealed record CacheNode(PlanNode Input, ImmutableArray<Expression> Keys, ImmutableArray<Expression> Probes) : UnaryNode(Input)
{
    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new CacheNode(input(Input), MapAll(Keys, expression), MapAll(Probes, expression));
}

/// <summary>An equality between a value of one side and a value of the other.</summary>
internal sealed record EquiJoin(Expression Left, Expression Right)
{
    /// <summary>Returns the operands if the condition is such an equality, and its right operand reads a column.</summary>
    public static EquiJoin? Split(Expression condition, Func<int, bool> isLeft, Func<int, bool> isRight)
    {
        return Prefilter.Unwrap(condition) is not Comparison { Operator: ComparisonOperator.Equal } equal ? null
            : RecordShape.AreIncomparable(equal.Left.Type, equal.Right.Type) ? null
            : Fits(equal.Left, equal.Right) ? new(equal.Left, equal.Right)
            : Fits(equal.Right, equal.Left) ? new(equal.Right, equal.Left) : null;

        bool Fits(Expression left, Expression right) => left.FindColumns().TrueForAll(column => isLeft(column.Column))
            && right.FindColumns() is { Count: > 0 } columns && columns.TrueForAll(column => isRight(column.Column));
    }
}
