using System.Reflection;
using OrleansGeo.Simulation;
using Xunit.Sdk;

namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>Runs each test that has a <see cref="ShowsPlantedBugAttribute"/> with that bug active, and expects its violation.</summary>
[Long]
public sealed class PlantedStoryTests(ITestOutputHelper output)
{
    private static readonly Dictionary<string, (MethodInfo Test, ShowsPlantedBugAttribute Shows)> s_stories =
        typeof(PlantedStoryTests).Assembly.GetExportedTypes().SelectMany(static type => type.GetMethods())
            .SelectMany(static test => test.GetCustomAttributes<ShowsPlantedBugAttribute>().Select(shows => (test, shows)))
            .ToDictionary(static story => story.shows.Bug);

    public static TheoryData<string> Bugs() => [.. s_stories.Keys];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_test_fails_while_its_planted_bug_is_active(string bug)
    {
        var (test, shows) = s_stories[bug];
        PlantedBug.Active = bug;
        try
        {
            var failure = Record.Exception(() => Run(test, [.. shows.Arguments]));
            Assert.True(failure is not null, $"{test.Name} passes with the bug");
            Assert.True(
                failure is XunitException or SimFailureException
                && Words(failure.Message).Contains(shows.Violation, StringComparison.Ordinal),
                $"{test.Name} must fail with '{shows.Violation}', not with {failure}");
        }
        finally
        {
            PlantedBug.Active = null;
        }
    }

    // Leaves out the lines with arrows that xunit puts around two values.
    private static string Words(string message) => string.Join(' ', message.Replace("\"", "").Split('\n')
        .Where(static line => line.TrimStart() is not ['↓' or '↑', ..])
        .SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)));

    private void Run(MethodInfo test, object[] arguments)
    {
        var constructor = test.DeclaringType!.GetConstructors().Single();
        var instance = constructor.Invoke(
            BindingFlags.DoNotWrapExceptions, null, constructor.GetParameters().Length == 0 ? [] : [output], null);
        test.Invoke(instance, BindingFlags.DoNotWrapExceptions, null, arguments, null);
    }
}
