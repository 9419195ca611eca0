using System.Reflection;
using Xunit.v3;

namespace OrleansGeo.Testing;

/// <summary>
/// Skips the tests that have ended in an interrupted run; the runner has their results. The build adds it to all test projects. A filter
/// of xunit could not leave out single rows of a theory.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class SkipEndedTestsAttribute : BeforeAfterTestAttribute
{
    private static readonly HashSet<string> s_endedIds =
        Environment.GetEnvironmentVariable("GEO_ENDED_TESTS") is { } path ? [.. File.ReadLines(path)] : [];

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Assert.SkipWhen(s_endedIds.Contains(test.UniqueID), "it has ended in an interrupted run");
}
