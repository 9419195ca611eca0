using System.Runtime.InteropServices;
using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Sql;

/// <summary>A statement, a block from BEGIN to its end, or a command with a backslash.</summary>
/// <param name="Text">The text, without the spaces and comments before it.</param>
/// <param name="Line">The number of its first line in the script; null if it is not part of one.</param>
internal sealed record ScriptItem(string Text, int? Line = null);

/// <summary>Splits lines into items. A block is one item, because only the statements of one request are a transaction.</summary>
internal sealed class ScriptSplitter
{
    // ROLLBACK TRANSACTION TO does not end a block.
    private const int HeadPieces = 3;

    private readonly List<char> _text = [];

    // The first pieces of the current statement, in capitals.
    private readonly List<string> _head = [];
    private int _start;
    private int _line = 1;
    private int _next;

    /// <summary>True after BEGIN, until the end of its block.</summary>
    public bool IsInBlock { get; private set; }

    /// <summary>True if a statement, a string or a comment has begun and has not ended.</summary>
    public bool IsInStatement => _head.Count > 0 || _next < _text.Count;

    private Span<char> Text => CollectionsMarshal.AsSpan(_text);

    /// <summary>Adds a line, without its line feed.</summary>
    public void Add(string line)
    {
        _text.RemoveRange(0, _start);
        (_next, _start) = (_next - _start, 0);
        _text.AddRange(line.AsSpan());
        _text.Add('\n');
    }

    /// <summary>Returns the next complete item; null if it needs more lines.</summary>
    public ScriptItem? Take()
    {
        while (true)
        {
            var piece = SqlPiece.Read(Text, _next);
            if (!IsInBlock && _head.Count == 0)
            {
                Skip(piece.Start);
            }

            if (piece.Kind is SqlPieceKind.End or SqlPieceKind.Unclosed)
            {
                _next = piece.Start;
                return null;
            }

            _next = piece.End;
            switch (Text[piece.Start])
            {
                case '\\':
                    return TakeCommand(piece.Start);
                case ';' when _head.Count > 0:
                    if (EndStatement())
                    {
                        return TakeUpTo(piece.End);
                    }

                    break;
                case not ';' when _head.Count < HeadPieces:
                    _head.Add(piece.Kind == SqlPieceKind.Word ? Text[piece.Start..piece.End].ToString().ToUpperInvariant() : "");
                    break;
            }
        }
    }

    /// <summary>Returns the last item of a script, which needs no semicolon; null if there is none.</summary>
    /// <exception cref="CommandFailedException">A block has no end.</exception>
    public ScriptItem? TakeRest()
    {
        if (!IsInBlock && !IsInStatement)
        {
            return null;
        }

        if (!EndStatement())
        {
            throw CommandFailedException.Usage($"line {_line}: the transaction has no COMMIT, so none of its statements was executed");
        }

        return TakeUpTo(_text.Count);
    }

    // Returns whether the item is complete.
    private bool EndStatement()
    {
        IsInBlock = _head switch
        {
            ["BEGIN", ..] or ["START", "TRANSACTION", ..] => true,
            ["ROLLBACK", "TO", ..] or ["ROLLBACK", _, "TO"] => IsInBlock,
            ["COMMIT" or "END" or "ROLLBACK" or "ABORT", ..] => false,
            _ => IsInBlock,
        };
        _head.Clear();
        return !IsInBlock;
    }

    private ScriptItem TakeUpTo(int end)
    {
        var item = new ScriptItem(Text[_start..end].ToString(), _line);
        Skip(end);
        return item;
    }

    // Spaces replace the command, so that a statement around it keeps its positions.
    private ScriptItem TakeCommand(int start)
    {
        var command = Text[start..][..Text[start..].IndexOf('\n')];
        var item = new ScriptItem(command.ToString(), _line + Text[_start..start].Count('\n'));
        command.Fill(' ');
        return item;
    }

    private void Skip(int to) => (_line, _start) = (_line + Text[_start..to].Count('\n'), to);
}
