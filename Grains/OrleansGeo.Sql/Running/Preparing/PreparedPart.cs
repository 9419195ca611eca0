using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Running;

/// <summary>The plans of a transaction, with the parameters and the time of one request.</summary>
/// <param name="plan">The plans.</param>
/// <param name="context">The context that belongs to this request alone.</param>
/// <param name="bound">The consistency of the request, or of its AS OF SYSTEM TIME.</param>
internal sealed class PreparedPart(PartPlan plan, EvaluationContext context, ReadBound bound)
{
    // The work of a cheap operator grows faster than its operands.
    private const long LightParameterBytesMax = 4 << 10;

    public PartPlan Plan => plan;

    public EvaluationContext Context => context;

    /// <summary>The source of the settings that the expressions read.</summary>
    public PartBinding Binding => (PartBinding)context.Session!;

    public ReadBound Bound => bound;

    public ImmutableArray<PreparedQuery> Queries { get; } =
        ImmutableArray.CreateRange(plan.Queries, static (query, own) => query.With(own), context);

    /// <summary>See <see cref="PlanWeight.AreLight"/>.</summary>
    public bool IsLight => plan.IsLight && BeginsOnNode;

    /// <summary>See <see cref="PartPlan.BeginsOnNode"/>.</summary>
    public bool BeginsOnNode { get; } = plan.BeginsOnNode && WorkBytesOf(context.Parameters) <= LightParameterBytesMax;

    private static long WorkBytesOf(IReadOnlyList<SqlValue> values)
    {
        var bytes = 0L;
        for (var i = 0; i < values.Count; i++)
        {
            bytes += values[i].WorkBytes;
        }

        return bytes;
    }
}
