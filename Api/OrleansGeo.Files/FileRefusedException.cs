namespace OrleansGeo.Files;

/// <summary>A file as a whole is ambiguous or cannot be read, or an option is wrong. None of its rows may be written.</summary>
public sealed class FileRefusedException(string code, string message) : Exception(message)
{
    /// <summary>The code of a file that has two readings.</summary>
    public const string AmbiguousCode = "ambiguous-file";

    /// <summary>The code of a wrong option.</summary>
    public const string OptionCode = "bad-parameter";

    /// <summary>The code of a file that is too large for the free space of the disk.</summary>
    public const string NoRoomCode = "no-room-for-file";

    /// <summary>A stable word for programs.</summary>
    public string Code => code;

    /// <summary>The line that shows the cause; null for a wrong option.</summary>
    public long? Line { get; private init; }

    /// <summary>The column that shows the cause, if there is one.</summary>
    public string? Column { get; private init; }

    /// <summary>The option that is wrong, or that settles the ambiguity.</summary>
    public string? Option { get; private init; }

    /// <summary>The two readings of an ambiguous file; otherwise empty.</summary>
    public ImmutableArray<string> Readings { get; private init; } = [];

    internal static FileRefusedException Unreadable(long line, string reason, string code = "unreadable-file", string? option = null) =>
        new(code, $"line {line}: {reason}") { Line = line, Option = option };

    internal static FileRefusedException WrongOption(string option, string reason) => new(OptionCode, reason) { Option = option };

    /// <summary>
    /// Creates the error for a text with two readings. Each reading comes with the option that chooses it, as users write it.
    /// </summary>
    internal static FileRefusedException Ambiguous(
        long line, string? column, string text, string option, (string Reading, string Choice) first,
        (string Reading, string Choice) second)
    {
        var message = $"line {line}{(column is null ? "" : $", column {column}")}: {DatumText.Quote(text)} can be {first.Reading} or "
            + $"{second.Reading}; choose with {first.Choice} or {second.Choice}";
        return new(AmbiguousCode, message) { Line = line, Column = column, Option = option, Readings = [first.Reading, second.Reading] };
    }
}
