using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>Locks a stored row for each row of its input, and keeps their order. With SKIP LOCKED it leaves out the others.</summary>
/// <param name="Row">The handle of the stored row.</param>
internal sealed record LockNode(PlanNode Input, SqlTable Table, Expression Row, RowLocking Locking, LockStrength Strength)
    : UnaryNode(Input)
{
    /// <summary>True below WITH TIES. Only each further row shows whether the query needs one more.</summary>
    public bool IsBelowTies { get; init; }

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Input = input(Input), Row = expression(Row) };
}
