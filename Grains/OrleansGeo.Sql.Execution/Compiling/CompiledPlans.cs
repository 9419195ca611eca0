using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>The operators of a plan, with the state that they share.</summary>
internal sealed record CompiledPlan(Operator Root, StatementRun Run)
{
    /// <summary>The <see cref="EvaluationContext.SetupBytes"/> of all its executions. Its functions may still hold so much.</summary>
    public long SetupBytes { get; set; }

    /// <summary>True if its buffers may hold large values of any earlier execution.</summary>
    public bool IsHeavy { get; set; }
}

/// <summary>
/// Compiles one plan, and keeps its operators for later executions. Operators have buffers, so executions at the same time get their own.
/// Any thread may use it.
/// </summary>
internal sealed class CompiledPlans(PlanNode plan, IReadOnlyDictionary<PlanNode, PushedWork>? pushed, QueryLimits limits)
{
    // The buffers of operators may still hold values. After more work than this, they are kept only until the next garbage collection.
    private const long KeptWorkBytesMax = 64 << 10;
    private const int IdlePartsMax = 1_024;

    private readonly Lock _lock = new();
    private readonly Stack<CompiledPlan> _idle = new();
    private WeakReference<CompiledPlan?>? _heavy;
    private int? _idleMax;

    /// <summary>Returns operators for one execution.</summary>
    /// <param name="meters">Receives a meter for each node, if it is given.</param>
    public CompiledPlan Take(Dictionary<PlanNode, StepMeter>? meters)
    {
        lock (_lock)
        {
            if (meters is null && _idle.TryPop(out var idle))
            {
                return idle;
            }

            if (meters is null && _heavy is not null && _heavy.TryGetTarget(out var heavy))
            {
                _heavy.SetTarget(null);
                return heavy;
            }
        }

        var run = new StatementRun(limits);
        return new(new OperatorCompiler(run, plan, meters) { Pushed = pushed }.Compile(plan, []), run);
    }

    /// <summary>Takes back operators without meters, after an execution that has succeeded and ended.</summary>
    public void Return(CompiledPlan compiled, EvaluationContext context)
    {
        var bytes = context.WorkBytes + (compiled.SetupBytes += context.SetupBytes);
        for (var i = 0; i < context.Parameters.Count; i++)
        {
            bytes += context.Parameters[i].Bytes;
        }

        lock (_lock)
        {
            if (compiled.IsHeavy || bytes > KeptWorkBytesMax)
            {
                // A pattern that is already built saves work, and the work of a query must not depend on the garbage collector.
                compiled.IsHeavy = true;
                (_heavy ??= new(null)).SetTarget(compiled.SetupBytes == 0 ? compiled : null);
            }
            else if (_idle.Count == 0 || _idle.Count < (_idleMax ??= IdlePartsMax / CountParts()))
            {
                _idle.Push(compiled);
            }
        }
    }

    private int CountParts() => plan.Descendants().Sum(node => 1 + node.Expressions().Sum(one => one.Descendants().Count()));
}
