namespace OrleansGeo.Cli.Editing;

/// <summary>The terminal of the process. From the first read of a key, Ctrl-C is a key and does not end the process.</summary>
internal sealed class ConsoleTerminal : ITerminal, IDisposable
{
    private const int DefaultWidth = 80;

    private bool _hasChangedMode;

    public int Width => Console.WindowWidth is > 0 and var width ? width : DefaultWidth;

    public Task<char?> ReadKeyAsync()
    {
        if (!_hasChangedMode)
        {
            Console.TreatControlCAsInput = _hasChangedMode = true;
        }

        return Task.Run<char?>(static () => CharacterOf(Console.ReadKey(intercept: true)));
    }

    public void Dispose()
    {
        if (_hasChangedMode)
        {
            Console.TreatControlCAsInput = false;
        }
    }

    private static char CharacterOf(ConsoleKeyInfo key) => key.Key switch
    {
        ConsoleKey.Enter => Keys.Enter,
        ConsoleKey.Backspace => Keys.Backspace,
        ConsoleKey.Delete => Keys.Delete,
        ConsoleKey.Home => Keys.Home,
        ConsoleKey.End => Keys.End,
        ConsoleKey.LeftArrow => Keys.Left,
        ConsoleKey.RightArrow => Keys.Right,
        ConsoleKey.UpArrow => Keys.Up,
        ConsoleKey.DownArrow => Keys.Down,
        _ => key.KeyChar,
    };
}
