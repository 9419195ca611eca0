using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>Passes each row of its input to one of several writes. It fails for a row that the statement has changed already.</summary>
/// <param name="Choice">The number of the write for a row. It counts from 1, and is never null.</param>
/// <param name="Actions">The writes. They have the input of this node, and are no nodes of the plan themselves.</param>
internal sealed record MergeNode(PlanNode Input, SqlTable Table, Expression Choice, ImmutableArray<WriteNode> Actions)
    : WriteNode(Input, Table)
{
    /// <summary>Returns the nodes, with its actions in the place of each MERGE.</summary>
    public static IEnumerable<PlanNode> Expand(IEnumerable<PlanNode> nodes) =>
        nodes.SelectMany(node => node is MergeNode merge ? merge.Actions.CastArray<PlanNode>() : [node]);

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression)
    {
        var rows = input(Input);
        return this with
        {
            Input = rows,
            Choice = expression(Choice),
            Actions = [.. Actions.Select(action => (WriteNode)action.Map(_ => rows, expression))],
        };
    }
}
