using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A node with one input. Filter, project, limit and distinct keep the order of its rows.</summary>
internal abstract record UnaryNode(PlanNode Input) : PlanNode
{
    public override ImmutableArray<PlanColumn> Columns => Input.Columns;

    public sealed override ImmutableArray<PlanNode> Inputs => [Input];
}

internal sealed record FilterNode(PlanNode Input, Expression Condition) : UnaryNode(Input)
{
    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new FilterNode(input(Input), expression(Condition));
}

/// <summary>Returns exactly the columns of <paramref name="Items"/>. Their ids differ from each other.</summary>
internal sealed record ProjectNode(PlanNode Input, ImmutableArray<Projection> Items) : UnaryNode(Input)
{
    public override ImmutableArray<PlanColumn> Columns => [.. Items.Select(item => item.Column)];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new ProjectNode(input(Input), MapItems(Items, expression));
}

/// <summary>
/// Returns the keys and then the aggregates of each group. Without keys it returns exactly one row. A key that is a plain column may keep
/// its id, so that subqueries above the node still find it. A column that the primary key determines is one more key.
/// </summary>
internal sealed record AggregateNode(PlanNode Input, ImmutableArray<Projection> Keys, ImmutableArray<AggregateColumn> Aggregates)
    : UnaryNode(Input)
{
    /// <summary>Keys by which the input is sorted. A group is then returned as soon as these change.</summary>
    public ImmutableArray<SortKey> InputOrder { get; init; } = [];

    public override ImmutableArray<PlanColumn> Columns => [.. Keys.Select(key => key.Column), .. Aggregates.Select(call => call.Column)];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new AggregateNode(input(Input), MapItems(Keys, expression), [
            .. Aggregates.Select(call => call with
            {
                Call = call.Call with { Arguments = MapAll(call.Call.Arguments, expression) },
                Filter = MapOptional(call.Filter, expression),
                Order = MapKeys(call.Order, expression),
            }),
        ])
        {
            InputOrder = MapKeys(InputOrder, expression),
        };
}

internal sealed record AggregateColumn(
    PlanColumn Column, AggregateCall Call, bool Distinct, Expression? Filter, ImmutableArray<SortKey> Order);

/// <summary>Sorts rows. Rows with equal keys keep their order.</summary>
internal sealed record SortNode(PlanNode Input, ImmutableArray<SortKey> Keys) : UnaryNode(Input)
{
    /// <summary>The number of the first keys by which the input is already sorted.</summary>
    public int Presorted { get; init; }

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Input = input(Input), Keys = MapKeys(Keys, expression) };
}

/// <summary>Both numbers are bigint, and do not depend on the input. Null, or a null value, means that the clause is absent.</summary>
internal sealed record LimitNode(PlanNode Input, Expression? Count, Expression? Offset) : UnaryNode(Input)
{
    /// <summary>For WITH TIES, the order of the input. The rows that are equal to the last one in this order are returned too.</summary>
    public ImmutableArray<SortKey> Ties { get; init; } = [];

    /// <summary>Returns the first rows of a plan in an order, which may be empty.</summary>
    public static LimitNode Of(PlanNode input, Expression rows, ImmutableArray<SortKey> order) =>
        new(order.IsEmpty ? input : new SortNode(input, order), rows, Offset: null);

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new LimitNode(input(Input), MapOptional(Count, expression), MapOptional(Offset, expression)) { Ties = MapKeys(Ties, expression) };
}

/// <summary>Keeps the first row of each key. DISTINCT has all columns as keys; DISTINCT ON stands above the sort.</summary>
internal sealed record DistinctNode(PlanNode Input, ImmutableArray<Expression> Keys) : UnaryNode(Input)
{
    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new DistinctNode(input(Input), MapAll(Keys, expression));
}
