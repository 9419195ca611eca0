namespace OrleansGeo.Simulation;

/// <summary>The simulation of one seed.</summary>
public interface ISimulation
{
    /// <summary>
    /// Runs it to its end. Returns null if everything is correct, and otherwise the problem. Throws when a rule is broken during the run.
    /// </summary>
    string? Execute();

    /// <summary>Describes what the seed drew, for the report of a failure.</summary>
    string? Describe() => null;
}
