namespace OrleansGeo.Cli.Editing;

/// <summary>The keyboard and the size of a terminal. Tests replace it.</summary>
internal interface ITerminal
{
    /// <summary>The number of columns.</summary>
    int Width { get; }

    /// <summary>Waits for a key, and does not show it. Returns a character or one of <see cref="Keys"/>; null at the end.</summary>
    Task<char?> ReadKeyAsync();
}

/// <summary>The keys that edit a line, as the control characters that have this meaning in shells.</summary>
internal static class Keys
{
    public const char Home = '\x01';
    public const char Left = '\x02';
    public const char Interrupt = '\x03';
    public const char EndOfInput = '\x04';
    public const char End = '\x05';
    public const char Right = '\x06';
    public const char Backspace = '\b';
    public const char Enter = '\n';
    public const char DeleteToEnd = '\x0b';
    public const char Down = '\x0e';
    public const char Up = '\x10';
    public const char DeleteToStart = '\x15';
    public const char DeleteWord = '\x17';
    public const char Delete = '\x7f';
}
