using System.Runtime.CompilerServices;

namespace OrleansGeo.Expressions;

/// <summary>A check of a domain. Any thread may use it.</summary>
/// <param name="text">Its condition on VALUE.</param>
/// <param name="bind">Binds that. Most uses of a domain never need it.</param>
internal sealed class DomainCheck(string name, string text, Func<Expression> bind)
{
    // The same as for the checks of a table.
    private const long WorkBytesMax = 16 << 20;

    // An evaluator keeps state, so each thread has its own.
    [ThreadStatic]
    private static ConditionalWeakTable<DomainCheck, Instance>? s_instances;

    public string Name => name;

    public string Text => text;

    /// <summary>The condition. Its only column is the value.</summary>
    public Expression Bound => field ??= bind();

    /// <summary>Returns false if the condition is false for a value, and adds the work to a sum.</summary>
    public bool Allows(SqlValue value, ref long workBytes)
    {
        var instance = (s_instances ??= []).GetValue(
            this,
            static check => new(ExpressionCompiler.Compile(check.Bound, static _ => 0), new() { EvaluationBytesMax = WorkBytesMax }));
        instance.Context.WorkBytes = 0;
        var result = instance.Context.EvaluateBounded(instance.Evaluate, [value]);
        workBytes += instance.Context.WorkBytes;
        if (workBytes > WorkBytesMax)
        {
            throw ValueLimits.TooManySteps("checking a value of a domain");
        }

        return !result.IsFalse;
    }

    private sealed record Instance(Evaluator Evaluate, EvaluationContext Context);
}
