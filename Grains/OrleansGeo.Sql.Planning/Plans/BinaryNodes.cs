namespace OrleansGeo.Sql.Planning.Plans;

internal enum JoinKind
{
    Inner,
    Left,
    Right,
    Full,

    /// <summary>The left rows that have a match, without the right columns.</summary>
    Semi,

    /// <summary>The left rows that have no match, without the right columns.</summary>
    Anti,
}

/// <summary>Joins two inputs that do not refer to each other. A cross join has no condition.</summary>
internal sealed record JoinNode(JoinKind Kind, PlanNode Left, PlanNode Right, Expression? Condition) : PlanNode
{
    /// <summary>The equalities of the condition by which a hash table finds candidates. The optimiser sets them last.</summary>
    public ImmutableArray<EquiJoin> Keys { get; init; } = [];

    /// <summary>Whether the result must have the order of the left rows. The kind is then neither right nor full.</summary>
    public bool KeepsOrder { get; init; }

    public override ImmutableArray<PlanColumn> Columns => JoinedColumns.Of(this);

    public override ImmutableArray<PlanNode> Inputs => [Left, Right];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Left = input(Left), Right = input(Right), Condition = MapOptional(Condition, expression) };
}

/// <summary>
/// A lateral join: <paramref name="Right"/> runs for each left row, and may refer to its columns. The left rows keep their order. The kind
/// is neither right nor full.
/// </summary>
internal sealed record ApplyNode(JoinKind Kind, PlanNode Left, PlanNode Right, Expression? Condition) : PlanNode
{
    /// <summary>If it executes a join, the estimated rows of one run. They may be far below one, which no estimate of a node is.</summary>
    public double? RowsOfRun { get; init; }

    public override ImmutableArray<PlanColumn> Columns => JoinedColumns.Of(this);

    public override ImmutableArray<PlanNode> Inputs => [Left, Right];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Left = input(Left), Right = input(Right), Condition = MapOptional(Condition, expression) };
}

internal enum SetOperator
{
    Union,
    Intersect,
    Except,
}

/// <summary>The columns of both inputs match <paramref name="Output"/> in order and type.</summary>
internal sealed record SetOperationNode(SetOperator Operator, bool All, ImmutableArray<PlanColumn> Output, PlanNode Left, PlanNode Right)
    : PlanNode
{
    public override ImmutableArray<PlanColumn> Columns => Output;

    public override ImmutableArray<PlanNode> Inputs => [Left, Right];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Left = input(Left), Right = input(Right) };

    /// <summary>Returns each column of the output with the column of an input that gives it.</summary>
    public ImmutableArray<Projection> ItemsOf(PlanNode branch) =>
        [.. Output.Zip(branch.Columns, static (own, given) => new Projection(own, given.Reference))];
}
