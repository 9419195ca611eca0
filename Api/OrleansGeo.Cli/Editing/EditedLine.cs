using System.Text;

namespace OrleansGeo.Cli.Editing;

/// <summary>A line with a cursor, and the effect of keys on it.</summary>
/// <param name="history">The earlier entries, the newest last. They may have several lines.</param>
internal sealed class EditedLine(IReadOnlyList<string> history)
{
    // The first character that some terminals show in two columns.
    private const char FirstWide = '\u1100';

    // Changes of an entry last while the line is edited. The last entry is the new line.
    private readonly string[] _entries = [.. history, ""];
    private int _entry = history.Count;
    private int _cursor;
    private int _firstShown;

    public string Text
    {
        get => _entries[_entry];
        private set => _entries[_entry] = value;
    }

    private int Previous => _cursor >= 2 && char.IsSurrogatePair(Text, _cursor - 2) ? _cursor - 2 : Math.Max(0, _cursor - 1);

    private int Next => _cursor == Text.Length ? _cursor : _cursor + (char.IsSurrogatePair(Text, _cursor) ? 2 : 1);

    /// <summary>Inserts a character, or performs one of <see cref="Keys"/>. Other control characters have no effect.</summary>
    public void Press(char key)
    {
        switch (key)
        {
            case Keys.Home or Keys.End or Keys.Left or Keys.Right:
                _cursor = key switch { Keys.Home => 0, Keys.End => Text.Length, Keys.Left => Previous, _ => Next };
                break;
            case Keys.Up or Keys.Down:
                _entry = Math.Clamp(_entry + (key == Keys.Up ? -1 : 1), 0, _entries.Length - 1);
                (_cursor, _firstShown) = (Text.Length, 0);
                break;
            case Keys.Backspace or Keys.DeleteToStart:
                Remove(key == Keys.Backspace ? Previous : 0, _cursor);
                break;
            case Keys.Delete or Keys.EndOfInput or Keys.DeleteToEnd:
                Remove(_cursor, key == Keys.DeleteToEnd ? Text.Length : Next);
                break;
            case Keys.DeleteWord:
                Remove(Text.AsSpan(0, _cursor).TrimEnd().LastIndexOfAny(" \t\n") + 1, _cursor);
                break;
            case var _ when key == '\t' || !char.IsControl(key):
                Text = Text.Insert(_cursor++, key.ToString());
                break;
        }
    }

    /// <summary>Returns the characters before and after the cursor that fit into one row. A longer line scrolls sideways.</summary>
    public (string Before, string After) Scroll(int columns)
    {
        var (start, end, left) = (_cursor, _cursor, columns);
        while (start > Math.Min(_firstShown, Math.Max(0, _cursor - (columns / 2))) && left >= ColumnsOf(Text[start - 1]))
        {
            left -= ColumnsOf(Text[--start]);
        }

        while (end < Text.Length && left >= ColumnsOf(Text[end]))
        {
            left -= ColumnsOf(Text[end++]);
        }

        _firstShown = start;
        return (Shown(Text[start.._cursor]), Shown(Text[_cursor..end]));
    }

    private static int ColumnsOf(char c) => c >= FirstWide && !char.IsSurrogate(c) ? 2 : 1;

    // Half of a surrogate pair, at an edge of the row, becomes the replacement character.
    private static string Shown(string text) => string.Concat(
        text.EnumerateRunes().Select(static rune => rune.Value == '\n' ? new('¶') : Rune.IsControl(rune) ? new Rune(' ') : rune));

    private void Remove(int start, int end) => (Text, _cursor) = (Text[..start] + Text[end..], start);
}
