using System.Runtime.CompilerServices;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Nodes;

public sealed class TraceNameTests
{
    [Fact]
    public void Only_an_unsuitable_outcome_is_traced_as_unsuitable()
    {
        var named = CasesOf<RangeOutcome>().Where(static outcome => NodeTraces.Of(outcome).Name == "unsuitable");
        Assert.IsType<RangeOutcome.Unsuitable>(Assert.Single(named));
    }

    [Fact]
    public void Only_a_request_for_round_trips_is_traced_with_its_name()
    {
        var named = CasesOf<RangeOperation>()
            .Where(static operation => operation is not (RangeOperation.Routed or RangeOperation.Versioned or RangeOperation.Holding))
            .Where(static operation => NodeTraces.NameOf(operation) == "measured-rtts");
        Assert.IsType<RangeOperation.MeasuredRtts>(Assert.Single(named));
    }

    private static IEnumerable<T> CasesOf<T>() => typeof(T).Assembly.GetTypes()
        .Where(static type => type.IsSubclassOf(typeof(T)) && !type.IsAbstract)
        .Select(static type => (T)RuntimeHelpers.GetUninitializedObject(type));
}
