namespace OrleansGeo.Files.Records;

/// <summary>
/// Finds where the rows of a JSON file begin and end, and counts lines. It does not check them: each row is parsed on its own, so that a
/// wrong row does not hide the others.
/// </summary>
internal sealed class JsonScanner(TextReader text)
{
    /// <summary>The maximum length of a row: the largest row fits even if each byte is written as an escape of six characters.</summary>
    public const int CharsMax = 25_300_000;

    private char[] _buffer = new char[16 * 1024];
    private int _rowStart;
    private int _next;
    private int _end;
    private long _rowLine;
    private char _last;

    /// <summary>The line of the next character.</summary>
    public long Line { get; private set; } = 1;

    public void Skip(int count)
    {
        for (var i = 0; i < count && Peek() >= 0; i++)
        {
            Take();
        }
    }

    /// <summary>Skips white space, and returns the next character; -1 at the end.</summary>
    public int PeekAfterSpaces()
    {
        for (_rowStart = _next; Peek() is >= 0 and var next && char.IsWhiteSpace((char)next); _rowStart = _next)
        {
            Take();
        }

        _rowLine = Line;
        return Peek();
    }

    public bool TryTake(char wanted) => PeekAfterSpaces() == wanted && Take() == wanted;

    /// <summary>Takes the rest of the line. The result is valid until the next call.</summary>
    public ReadOnlySpan<char> TakeLine()
    {
        while (Peek() is >= 0 and not ('\r' or '\n'))
        {
            var rest = _buffer.AsSpan(_next.._end);
            _next += rest.IndexOfAny('\r', '\n') is >= 0 and var at ? at : rest.Length;
            _last = '\0';
        }

        return _buffer.AsSpan(_rowStart.._next);
    }

    /// <summary>Takes a value, which may have several lines. The result is valid until the next call.</summary>
    public ReadOnlySpan<char> TakeValue()
    {
        var (depth, isInString, isEscaped) = (0, false, false);
        while (Peek() >= 0)
        {
            var next = Take();
            if (isInString)
            {
                (isInString, isEscaped) = (isEscaped || next != '"', !isEscaped && next == '\\');
                if (next is '\r' or '\n')
                {
                    throw FileRefusedException.Unreadable(Line - 1, "a string is not closed at the end of the line");
                }
            }
            else
            {
                isInString = next == '"';
                depth += next switch { '{' or '[' => 1, '}' or ']' => -1, _ => 0 };
            }

            if (depth <= 0 && !isInString && (next is '}' or ']' || Peek() is < 0 or ',' or ':' or ']' or '}' or '\r' or '\n'))
            {
                return _buffer.AsSpan(_rowStart.._next);
            }
        }

        throw FileRefusedException.Unreadable(_rowLine, "the file ends before this row is closed");
    }

    private char Take()
    {
        var next = _buffer[_next++];
        Line += next == '\r' || (next == '\n' && _last != '\r') ? 1 : 0;
        return _last = next;
    }

    private int Peek() => _next < _end || Fill() ? _buffer[_next] : -1;

    // Keeps the current row, and reads more text behind it.
    private bool Fill()
    {
        var kept = _end - _rowStart;
        if (kept >= CharsMax)
        {
            throw FileRefusedException.Unreadable(_rowLine, $"the row has more than {CharsMax:N0} characters");
        }

        var target = kept == _buffer.Length ? new char[Math.Min(2 * kept, CharsMax)] : _buffer;
        Array.Copy(_buffer, _rowStart, target, 0, kept);
        (_buffer, _rowStart, _next) = (target, 0, kept);
        _end = kept + text.ReadBlock(_buffer, kept, _buffer.Length - kept);
        return _end > kept;
    }
}
