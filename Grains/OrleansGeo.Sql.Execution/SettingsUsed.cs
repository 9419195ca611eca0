using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>The settings that the expressions of a query may read.</summary>
/// <param name="Times">Those for dates and times.</param>
/// <param name="Names">The first argument of each call of current_setting.</param>
/// <param name="ReadsPath">True if it calls current_schema or current_schemas.</param>
internal readonly record struct SettingsUsed(TimeUse Times, ImmutableArray<Expression> Names, bool ReadsPath)
{
    /// <summary>Takes the nodes before the optimiser has folded their constants.</summary>
    public static SettingsUsed By(IEnumerable<PlanNode> nodes)
    {
        var parts = nodes.SelectMany(static node => node.Expressions()).SelectMany(PartsOf).ToList();
        return new(
            parts.Aggregate(TimeUse.None, static (all, part) => all | TimeUses.Of(part)),
            [.. parts.OfType<Call>().Where(static call => call.Function.Name == "current_setting").Select(static one => one.Arguments[0])],
            parts.Exists(SessionFunctions.ReadsPath));
    }

    /// <summary>False if no call of current_setting can ask for a setting.</summary>
    public bool MayRead(string setting, EvaluationContext context) => Names.Any(name => name is not (Constant or Parameter)
        || (ExpressionCompiler.Evaluate(name, context) is { IsNull: false } value
            && setting.Equals(value.AsText, StringComparison.OrdinalIgnoreCase)));

    private static IEnumerable<Expression> PartsOf(Expression expression) => expression.Children.SelectMany(PartsOf).Prepend(expression);
}
