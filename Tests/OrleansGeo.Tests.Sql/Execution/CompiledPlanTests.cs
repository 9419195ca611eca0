using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Execution;

public sealed class CompiledPlanTests
{
    private readonly CompiledPlans _plans = new(Blog.Create().Prepare("SELECT max(name) FROM users").Plan, pushed: null, new());

    [Fact]
    public void Operators_that_did_much_work_are_reused_until_they_are_collected()
    {
        var operators = RunTwice();
        GC.Collect();
        Assert.False(operators.IsAlive);
    }

    [Fact]
    public void Operators_that_did_much_work_and_built_a_pattern_are_not_reused()
    {
        var first = _plans.Take(meters: null);
        _plans.Return(first, new() { WorkBytes = 1 << 20, SetupBytes = 1 });
        Assert.NotSame(first, _plans.Take(meters: null));
    }

    // The second execution is short, but the buffers may still hold values of the first.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference RunTwice()
    {
        var first = _plans.Take(meters: null);
        _plans.Return(first, new() { WorkBytes = 1 << 20 });
        Assert.Same(first, _plans.Take(meters: null));
        Assert.NotSame(first, _plans.Take(meters: null));
        _plans.Return(first, new());
        return new(first);
    }
}
