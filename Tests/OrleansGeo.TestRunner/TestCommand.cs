namespace OrleansGeo.TestRunner;

/// <summary>How to start the program of a test project.</summary>
/// <param name="Assembly">The path of the program.</param>
/// <param name="Options">Options of xunit.</param>
internal sealed record TestCommand(string Assembly, ImmutableArray<string> Options)
{
    public bool HasLowPriority { get; init; }

    /// <summary>Variables for the classes in <c>OrleansGeo.Testing/Running</c>.</summary>
    public ImmutableDictionary<string, string> Environment { get; init; } = [];

    /// <summary>After this time, the program is ended as soon as the tests that are running then have ended.</summary>
    public TimeSpan TimeLimit { get; init; } = Timeout.InfiniteTimeSpan;
}
