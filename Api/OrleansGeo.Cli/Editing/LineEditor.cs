namespace OrleansGeo.Cli.Editing;

/// <summary>A line that the user has entered, or has abandoned with Ctrl-C.</summary>
internal sealed record TypedLine(string Text, bool IsAbandoned);

/// <summary>Lets the user edit a line on a terminal.</summary>
internal sealed class LineEditor(Keyboard keyboard, TextWriter screen)
{
    private const string EraseRest = "\e[K";
    private const int ColumnsMin = 10;

    /// <summary>Returns the next line; null at the end of the input, or for Ctrl-D on an empty line.</summary>
    public async Task<TypedLine?> ReadAsync(string prompt, IReadOnlyList<string> history, CancellationToken cancellation)
    {
        var line = new EditedLine(history);
        var shown = (Before: "", After: "");
        await screen.WriteAsync(prompt, cancellation);
        while (await keyboard.ReadAsync(cancellation) is { } key && (key != Keys.EndOfInput || line.Text.Length > 0))
        {
            if (key is Keys.Enter or Keys.Interrupt)
            {
                // The terminal keeps the whole text, also if only a part of it was shown.
                var whole = string.Join('\n', line.Text.Replace('\t', ' ').Split('\n').Select(PrintableText.Of));
                var redrawn = shown == (whole, "") ? "" : $"\r{EraseRest}{prompt}{whole}";
                await screen.WriteLineAsync(key == Keys.Interrupt ? $"{redrawn}^C" : redrawn, cancellation);
                return new(line.Text, key == Keys.Interrupt);
            }

            line.Press(key);
            var now = line.Scroll(Math.Max(ColumnsMin, keyboard.Width - prompt.Length - 1));

            // Writing the beginning again places the cursor, whatever widths the terminal gives to the characters.
            await screen.WriteAsync(shown.After.Length == 0 && now == (shown.Before + key, "")
                ? key.ToString()
                : $"\r{prompt}{now.Before}{now.After}{EraseRest}\r{prompt}{now.Before}", cancellation);
            shown = now;
        }

        await screen.WriteLineAsync(cancellation);
        return null;
    }
}
