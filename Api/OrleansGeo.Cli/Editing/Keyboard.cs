namespace OrleansGeo.Cli.Editing;

/// <summary>Reads keys. While work runs, it watches for Ctrl-C and keeps the other keys, such as the rest of a pasted text.</summary>
internal sealed class Keyboard(ITerminal terminal)
{
    private readonly Queue<char> _typedAhead = new();

    // A read of the terminal cannot be cancelled, so the next caller continues it.
    private Task<char?>? _reading;

    public int Width => terminal.Width;

    /// <summary>Returns the next key; null if the input has ended.</summary>
    public async Task<char?> ReadAsync(CancellationToken cancellation)
    {
        if (_typedAhead.TryDequeue(out var key))
        {
            return key;
        }

        return await ReadTerminalAsync(cancellation);
    }

    /// <summary>Returns true if Ctrl-C is pressed before the work ends. That discards the keys before it.</summary>
    public async Task<bool> IsInterruptedAsync(Task work)
    {
        while (await Task.WhenAny(work, _reading ??= terminal.ReadKeyAsync()) != work
            && await ReadTerminalAsync(CancellationToken.None) is { } key)
        {
            if (key == Keys.Interrupt)
            {
                _typedAhead.Clear();
                return true;
            }

            _typedAhead.Enqueue(key);
        }

        return false;
    }

    private async Task<char?> ReadTerminalAsync(CancellationToken cancellation)
    {
        var key = await (_reading ??= terminal.ReadKeyAsync()).WaitAsync(cancellation);
        _reading = null;
        return key;
    }
}
