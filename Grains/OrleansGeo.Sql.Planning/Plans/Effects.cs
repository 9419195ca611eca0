namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>
/// Finds the calls that have an effect besides their value, such as nextval and pg_sleep. They must run as often as in PostgreSQL, also
/// where nothing reads their value. Other volatile calls only must not be repeated, or shared by rows.
/// </summary>
internal static class Effects
{
    public static bool IsCall(Expression node) => node is WaitingCall { HasEffects: true };

    /// <summary>True if the plan calls a function of the gateway that has effects. None of its rows may be computed ahead.</summary>
    public static bool IsStepwise(this PlanNode plan) =>
        plan.Descendants(entersSubqueries: false).Any(node => node.Expressions().Exists(IsStepwise));

    public static bool IsStepwise(this Expression expression) => expression.Contains(node =>
        node is WaitingCall { HasEffects: true } and not SequenceCall
        || (node is Subquery { OwnVolatility: Volatility.Volatile } query && query.Plan.IsStepwise()));

    public static bool HasEffects(this Expression expression) => expression.Contains(node =>
        IsCall(node) || (node is Subquery { OwnVolatility: Volatility.Volatile } query && query.Plan.HasEffects()));

    public static bool HasEffects(this PlanNode plan) =>
        plan.Descendants(entersSubqueries: false).Any(node => node.Expressions().Exists(HasEffects));
}
