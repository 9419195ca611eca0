using System.Text;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads the comma-separated literals of <c>prefix</c>, <c>from</c> and <c>to</c>. In a literal without quotes, spaces count, and <c>,</c>
/// and <c>%</c> are percent-encoded once more. In a literal in single quotes, only <c>''</c> has a special meaning: a quote. Spaces next to
/// the quotes are ignored. A literal in other quotes is malformed, because they would become part of the value.
/// </summary>
internal ref struct LiteralScanner(ReadOnlySpan<char> text)
{
    private ReadOnlySpan<char> _rest = text;

    /// <summary>True at the end of the text.</summary>
    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>Reads a literal and the comma after it. Returns false if the literal is malformed, or nothing follows the comma.</summary>
    public bool TryTakeLiteral(out string literal)
    {
        var quoted = _rest.TrimStart(' ');
        if (quoted is not ['\'', ..])
        {
            return TryTakeBare(out literal);
        }

        _rest = quoted;
        return TryTakeQuoted(out literal);
    }

    private bool TryTakeBare(out string literal)
    {
        var comma = _rest.IndexOf(',');
        var bare = comma < 0 ? _rest : _rest[..comma];
        _rest = comma < 0 ? [] : _rest[(comma + 1)..];
        literal = "";
        return !bare.IsEmpty && !(comma >= 0 && IsAtEnd) && !ForeignSyntax.IsInOtherQuotes(bare)
            && PercentText.TryDecode(bare, plusIsSpace: false, out literal);
    }

    private bool TryTakeQuoted(out string literal)
    {
        if (!TryTakeQuoted(ref _rest, out literal))
        {
            return false;
        }

        _rest = _rest.TrimStart(' ');
        if (_rest.IsEmpty)
        {
            return true;
        }

        var isComma = _rest[0] == ',';
        _rest = _rest[1..];
        return isComma && !IsAtEnd;
    }

    /// <summary>Reads from the single quote at the start of a text to its closing quote. Returns false if there is none.</summary>
    internal static bool TryTakeQuoted(scoped ref ReadOnlySpan<char> rest, out string literal)
    {
        var content = new StringBuilder();
        literal = "";
        while (true)
        {
            rest = rest[1..];
            var quote = rest.IndexOf('\'');
            if (quote < 0)
            {
                return false;
            }

            content.Append(rest[..quote]);
            rest = rest[(quote + 1)..];
            if (rest is not ['\'', ..])
            {
                literal = content.ToString();
                return true;
            }

            content.Append('\'');
        }
    }
}
