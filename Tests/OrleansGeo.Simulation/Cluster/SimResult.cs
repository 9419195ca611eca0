namespace OrleansGeo.Simulation;

/// <summary>The result of a seed.</summary>
/// <param name="Scenario">The scenario.</param>
/// <param name="Bug">The active planted bug, or null.</param>
/// <param name="Failure">The failure, or null.</param>
/// <param name="World">The world at the end of the run.</param>
/// <param name="Simulation">The run, for details; null if it could not be created.</param>
internal sealed record SimResult(Scenario Scenario, string? Bug, string? Failure, SimWorld World, ISimulation? Simulation)
{
    /// <summary>The seed.</summary>
    public ulong Seed => World.Seed;

    /// <summary>The command that repeats the run.</summary>
    public string Replay => $"./geo sim {Scenario} --seeds 1 --from {Seed}" + (Bug is null ? "" : " --bug " + Bug);

    /// <inheritdoc />
    public override string ToString() => Failure is null
        ? $"{Scenario} {Seed} is good"
        : string.Join('\n', new[] { Failure, Simulation?.Describe(), $"replay: {Replay}" }.OfType<string>());
}
