using System.Runtime.CompilerServices;

namespace OrleansGeo.Expressions;

/// <summary>A check or the default of a domain. Any thread may use it.</summary>
/// <param name="name">The name of a check; empty for the default.</param>
/// <param name="text">The expression, for display.</param>
/// <param name="bind">Returns its tree. Most uses of a domain never need it.</param>
internal sealed class DomainRule(string name, string text, Func<Expression> bind)
{
    // The same as for the checks of a table.
    private const long WorkBytesMax = 16 << 20;

    // An evaluator keeps state, so each thread has its own.
    [ThreadStatic]
    private static ConditionalWeakTable<DomainRule, Instance>? s_instances;

    public string Name => name;

    public string Text => text;

    /// <summary>The expression. The only column of a check is the value.</summary>
    public Expression Bound => field ??= bind();

    /// <summary>True if a node of cluster version 3 would not get the tree from the text.</summary>
    public bool NeedsTree { get; init; }

    private string Meaning => field ??= new DefinitionPrinter(static _ => "VALUE", PrintStyle.Plain).Print(Bound);

    public DomainRule WithName(string next) => new(next, text, () => Bound) { NeedsTree = NeedsTree };

    public bool MeansSameAs(DomainRule other) => Meaning == other.Meaning;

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
