namespace OrleansGeo.Cli;

/// <summary>The exit codes of the process.</summary>
internal static class ExitCodes
{
    public const int Done = 0;

    /// <summary>The cluster refused the request, or could not execute it.</summary>
    public const int Failed = 1;

    /// <summary>The command line or a file is wrong.</summary>
    public const int Usage = 2;

    /// <summary>No node answered.</summary>
    public const int NoAnswer = 3;

    /// <summary>The status has a warning.</summary>
    public const int Warning = 4;

    /// <summary>The status has a critical problem.</summary>
    public const int Critical = 5;

    /// <summary>The user interrupted the command.</summary>
    public const int Interrupted = 130;
}

/// <summary>A command ended without success. The message is for the user.</summary>
/// <param name="code">The exit code.</param>
/// <param name="message">What is wrong.</param>
/// <param name="next">The command that helps next, or null.</param>
internal sealed class CommandFailedException(int code, string message, string? next = null) : Exception(message)
{
    public int Code => code;

    public string? Next => next;

    /// <summary>The part of the request that is wrong, or null.</summary>
    public string? Field { get; init; }

    /// <summary>The code of the problem that a node has answered, or null.</summary>
    public string? ProblemCode { get; init; }

    /// <summary>True if the same request may succeed later.</summary>
    public bool IsTemporary { get; init; } = code == ExitCodes.NoAnswer;

    public static CommandFailedException Usage(string message, string? next = null) => new(ExitCodes.Usage, message, next);
}
