using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>The settings that the expressions of a query may read.</summary>
/// <param name="Times">Those for dates and times.</param>
/// <param name="IsAny">True if it calls current_setting.</param>
internal readonly record struct SettingsUsed(TimeUse Times, bool IsAny)
{
    /// <summary>Takes the nodes before the optimiser has folded their constants.</summary>
    public static SettingsUsed By(IEnumerable<PlanNode> nodes)
    {
        var parts = nodes.SelectMany(static node => node.Expressions()).SelectMany(PartsOf).ToList();
        return new(
            parts.Aggregate(TimeUse.None, static (all, part) => all | TimeUses.Of(part)),
            parts.Exists(static part => part is Call { Function.Name: "current_setting" }));
    }

    private static IEnumerable<Expression> PartsOf(Expression expression) => expression.Children.SelectMany(PartsOf).Prepend(expression);
}
