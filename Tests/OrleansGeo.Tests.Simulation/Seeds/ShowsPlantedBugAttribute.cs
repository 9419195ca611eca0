namespace OrleansGeo.Tests.Simulation.Seeds;

/// <summary>
/// States that a test fails while a planted bug is active. <c>PlantedStoryTests</c> checks it. It belongs on a test that breaks
/// for this bug alone; whole runs often hide such a bug behind other rules.
/// </summary>
/// <param name="bug">The name of the planted bug.</param>
/// <param name="violation">A part of the message of the failure, without quotes and with single blanks between its words.</param>
/// <param name="arguments">The arguments of the test method, if it has parameters.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class ShowsPlantedBugAttribute(string bug, string violation, params object[] arguments) : Attribute
{
    /// <summary>The name of the planted bug.</summary>
    public string Bug { get; } = bug;

    /// <summary>A part of the message of the failure.</summary>
    public string Violation { get; } = violation;

    /// <summary>The arguments of the test method.</summary>
    public IReadOnlyList<object> Arguments { get; } = arguments;
}
