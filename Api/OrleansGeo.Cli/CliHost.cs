using OrleansGeo.Cli.Editing;

namespace OrleansGeo.Cli;

/// <summary>The streams, clock and environment of the process. Tests replace them.</summary>
internal sealed record CliHost
{
    public required Stream Input { get; init; }

    /// <summary>Receives data, and nothing else.</summary>
    public required TextWriter Output { get; init; }

    /// <summary>Receives messages for people.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>True if messages appear on a terminal, where a line can be overwritten to show progress.</summary>
    public bool ShowsProgress { get; init; }

    /// <summary>The terminal on which a user sees the messages and types the input; null if there is none.</summary>
    public ITerminal? Terminal { get; init; }

    /// <summary>True if a user can answer questions.</summary>
    public bool CanAsk => Terminal is not null;

    /// <summary>The directory of the user's profiles and history.</summary>
    public required string ConfigurationDirectory { get; init; }

    /// <summary>Returns an environment variable; null if it is not set.</summary>
    public required Func<string, string?> Variable { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
