using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Turns EXISTS, NOT EXISTS and IN into joins, where they are conjuncts of a filter and an equality connects both sides. NOT IN stays a
/// subquery, because a null on either side makes it unknown.
/// </summary>
internal static class SemiJoins
{
    /// <summary>Each join deepens the plan. Further subqueries stay in the filter.</summary>
    private const int JoinsPerFilterMax = 8;

    public static PlanNode Apply(PlanNode node)
    {
        if (node is not FilterNode filter || !filter.Condition.HasSubquery())
        {
            return node;
        }

        var (result, own, pending, joins) = (filter.Input, filter.ColumnIds(), new List<Expression>(), 0);
        foreach (var conjunct in Conjuncts.Of(filter.Condition))
        {
            var (kind, query) = conjunct switch
            {
                Subquery { Kind: SubqueryKind.Exists or SubqueryKind.Any } any => (JoinKind.Semi, any),
                Not { Operand: Subquery { Kind: SubqueryKind.Exists } none } => (JoinKind.Anti, none),
                _ => default,
            };
            if (query is { IsVolatile: false } && joins < JoinsPerFilterMax && Separate(query, own) is var (right, condition))
            {
                result = new JoinNode(kind, Conjuncts.Attach(result, pending), right, condition);
                (pending, joins) = ([], joins + 1);
            }
            else
            {
                pending.Add(conjunct);
            }
        }

        return Conjuncts.Attach(result, pending);
    }

    /// <summary>Splits a subquery into rows that do not depend on the outer row, and a condition.</summary>
    private static (PlanNode Right, Expression Condition)? Separate(Subquery query, HashSet<int> own)
    {
        var (plan, conjuncts) = (query.Test is null ? StripForExists(query.Plan) : query.Plan, Conjuncts.Of(query.Test));

        // A look-up join needs the table itself.
        if (plan is ProjectNode project && project.Items.All(item => item.Value is ColumnRef)
            && (Decorrelation.IsCorrelated(plan, own) || project.Input.AsTable() is not null))
        {
            var values = project.Items.ToDictionary(item => item.Column.Id, item => item.Value);
            conjuncts = conjuncts.ConvertAll(item => item.ReplaceColumns(column => values.GetValueOrDefault(column.Column)));
            plan = project.Input;
        }

        return Decorrelation.Separate(plan, conjuncts, own);
    }

    private static PlanNode StripForExists(PlanNode plan) =>
        plan is ProjectNode or SortNode or DistinctNode or LimitNode { Offset: null, Count: Constant { Value.AsInt64: > 0 } }
            ? StripForExists(plan.Inputs[0]) : plan;
}
