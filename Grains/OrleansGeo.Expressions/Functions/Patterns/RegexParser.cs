using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>Reads PostgreSQL's advanced regular expressions (section 9.7.3 of its manual), without back references.</summary>
internal sealed class RegexParser(string pattern, RegexFlags flags, Collation? collation)
{
    private const int DepthMax = 50;
    private const int RepeatMax = 255;
    private const int NamedClassesMax = 100;
    private const int CasedCharactersMax = 100_000;

    private static readonly RegexNode.Anchor s_wordStart = new(@"\b");
    private static readonly RegexNode.Anchor s_wordEnd = new(@"\b");

    private RegexFlags _flags = flags;
    private int _position;
    private int _namedClasses;
    private int _casedCharacters;
    private int _openLookarounds;

    public int Captures { get; private set; }

    public ClassUse ClassUse { get; private set; }

    private ReadOnlySpan<char> Rest => pattern.AsSpan(_position);

    public static SqlException TooComplex() => new(SqlStates.TooComplex, "the regular expression is too complex");

    public static void RefuseIfTooComplex(bool isTooComplex)
    {
        if (isTooComplex)
        {
            throw TooComplex();
        }
    }

    public RegexNode.Group Parse()
    {
        if (Rest is ['*', '*', '*', ':' or '=', ..])
        {
            throw Unsupported("a prefix of three stars");
        }

        if (Rest is ['(', '?', var letter, ..] && char.IsLetter(letter))
        {
            var end = pattern.IndexOf(')');
            _flags = (end < 0 || Rest[..end].Contains('g') ? null : _flags.With(Rest[2..end])) ?? throw Invalid("invalid embedded option");
            _position = end + 1;
        }

        var root = ParseBranches(number: 0, depth: 0);
        Require(Rest.IsEmpty, "parentheses () not balanced");

        return root;
    }

    private static SqlException Invalid(string reason) => new(SqlStates.InvalidRegularExpression, $"invalid regular expression: {reason}");

    private static void Require(bool isValid, string reason)
    {
        if (!isValid)
        {
            throw Invalid(reason);
        }
    }

    private static SqlException Unsupported(string feature) => SqlException.Unsupported($"{feature} in a regular expression");

    /// <summary>.NET has only one anchor for both ends of a word. It means the same beside a part that must be in a word.</summary>
    private bool IsInWord(RegexNode? node, Index side) => node switch
    {
        RegexNode.Character character => !character.Set.Overlaps(CharacterClasses.WordOf(collation).Complement()),
        RegexNode.Repeat repeat => repeat.Min > 0 && IsInWord(repeat.Body, side),
        RegexNode.Group group => group.Branches.TrueForAll(branch => IsInWord(branch.Items.ElementAtOrDefault(side), side)),
        _ => false,
    };

    private RegexNode.Group ParseBranches(int number, int depth)
    {
        RefuseIfTooComplex(depth > DepthMax);

        List<RegexNode.Sequence> branches = [];
        do
        {
            List<RegexNode> items = [];
            while (Rest is [not ('|' or ')'), ..])
            {
                var atom = ParseAtom(depth);
                items.Add(atom is RegexNode.Anchor or RegexNode.Lookaround ? atom : ParseQuantifier(atom));
            }

            if (items.Where((item, i) => ReferenceEquals(item, s_wordStart) ? !IsInWord(items.ElementAtOrDefault(i + 1), 0)
                : ReferenceEquals(item, s_wordEnd) && !IsInWord(items.ElementAtOrDefault(i - 1), ^1)).Any())
            {
                throw Unsupported(@"\m or \M beside a part that can be outside a word");
            }

            branches.Add(new(items));
        }
        while (Take("|"));
        return new(branches, number);
    }

    private RegexNode ParseAtom(int depth)
    {
        Require(Rest is not (['*' or '+' or '?', ..] or ['{', >= '0' and <= '9', ..]), "quantifier operand invalid");

        if (Rest is ['(', '?', '#', ..])
        {
            throw Unsupported("a comment");
        }

        if (Rest is ['(', '?', '=' or '!', ..] or ['(', '?', '<', '=' or '!', ..])
        {
            return ParseLookaround(depth);
        }

        if (Take("("))
        {
            var group = ParseBranches(Take("?:") || _openLookarounds > 0 ? 0 : ++Captures, depth + 1);
            CloseGroup();
            return group;
        }

        return ParseAnchor() ?? (RegexNode)new RegexNode.Character(
            Take(".") ? Negate(CharacterSet.Empty) : Take("[") ? ParseBracket()
            : ParseClassEscape() ?? Cased(CharacterSet.Of(ParseCharacter())));
    }

    // Parentheses within it capture nothing.
    private RegexNode.Lookaround ParseLookaround(int depth)
    {
        _position += 2;
        var isAhead = !Take("<");
        var isNegated = pattern[_position++] == '!';
        _openLookarounds++;
        var body = ParseBranches(number: 0, depth + 1);
        _openLookarounds--;
        CloseGroup();
        return new(body, isAhead, isNegated);
    }

    private void CloseGroup() => Require(Take(")"), "parentheses () not balanced");

    private RegexNode.Anchor? ParseAnchor()
    {
        var boundary = Take(@"\m") || Take("[[:<:]]") ? s_wordStart : Take(@"\M") || Take("[[:>:]]") ? s_wordEnd
            : Take(@"\y") ? new(@"\b") : null;
        if (boundary is not null)
        {
            ClassUse |= ClassUse.WordBoundaries;
            return boundary;
        }

        if (Take(@"\Y"))
        {
            throw Unsupported(@"\Y");
        }

        return Take(@"\A") ? new(RegexNode.Anchor.TextStart) : Take(@"\Z") ? new(RegexNode.Anchor.TextEnd)
            : Take("^") ? new(_flags.AnchorsAtNewline ? RegexNode.Anchor.LineStart : RegexNode.Anchor.TextStart)
            : Take("$") ? new(_flags.AnchorsAtNewline ? RegexNode.Anchor.LineEnd : RegexNode.Anchor.TextEnd) : null;
    }

    private RegexNode ParseQuantifier(RegexNode atom)
    {
        if (Rest is ['*' or '+' or '?', ..])
        {
            var symbol = pattern[_position++];
            return new RegexNode.Repeat(atom, symbol == '+' ? 1 : 0, symbol == '?' ? 1 : null, Take("?"));
        }

        if (Rest is not ['{', >= '0' and <= '9', ..])
        {
            return atom;
        }

        _position++;
        var (min, isRange) = (ParseCount()!.Value, Take(","));
        var max = isRange ? ParseCount() : min;
        Require(Take("}") && (max is null || min <= max), "invalid repetition count(s)");

        var isLazy = Take("?");
        return new RegexNode.Repeat(atom, min, max, isRange ? isLazy : null);
    }

    private int? ParseCount()
    {
        var rest = Rest;
        var digits = NumericText.TakeDigits(ref rest);
        _position += digits.Length;
        if (digits.IsEmpty)
        {
            return null;
        }

        Require(int.TryParse(digits, CultureInfo.InvariantCulture, out var count) && count <= RepeatMax, "invalid repetition count(s)");

        return count;
    }

    private CharacterSet ParseBracket()
    {
        var (isNegated, classes, start) = (Take("^"), CharacterSet.Empty, _position);
        List<(int, int)> ranges = [];
        while (_position == start || !Take("]"))
        {
            Require(_position == start || !StartsRange(), "invalid character range");

            if ((ParseNamedClass() ?? ParseClassEscape()) is { } named)
            {
                classes = classes.Union(named);
                continue;
            }

            var first = ParseBracketCharacter();
            var last = StartsRange() && Take("-") ? ParseBracketCharacter() : first;
            Require(first <= last, "invalid character range");

            ranges.Add((first, last));
        }

        var set = classes.Union(Cased(new(ranges)));
        return isNegated ? Negate(set) : set;
    }

    private bool StartsRange() => Rest is ['-', not ']', ..];

    private int ParseBracketCharacter() => Rest switch
    {
        [] => throw Invalid("brackets [] not balanced"),
        ['[', ':', ..] => throw Invalid("invalid character range"),
        ['[', '.' or '=', ..] => throw Unsupported("a collating element"),
        _ => ParseCharacter(),
    };

    private CharacterSet? ParseNamedClass()
    {
        if (!Take("[:"))
        {
            return null;
        }

        var end = Rest.IndexOf(":]");
        Require(end >= 0, "brackets [] not balanced");

        var name = Rest[..end].ToString();
        _position += name.Length + 2;
        return Class(name);
    }

    private CharacterSet? ParseClassEscape()
    {
        if (Rest is not ['\\', ('d' or 's' or 'w' or 'D' or 'S' or 'W') and var letter, ..])
        {
            return null;
        }

        _position += 2;
        var set = Class(letter is 'd' or 'D' ? "digit" : letter is 's' or 'S' ? "space" : "word");
        return char.IsUpper(letter) ? set.Complement() : set;
    }

    private CharacterSet Class(string name)
    {
        var (set, use) = CharacterClasses.Find(_flags.IgnoresCase && name is "upper" or "lower" ? "alpha" : name, collation)
            ?? throw Invalid("invalid character class");
        ClassUse |= use;
        RefuseIfTooComplex(use != ClassUse.None && ++_namedClasses > NamedClassesMax);

        return set;
    }

    private int ParseCharacter()
    {
        var isEscaped = Take(@"\");
        Require(!Rest.IsEmpty, @"invalid escape \ sequence");

        var character = CodePoints.At(pattern, _position);
        _position += CodePoints.WidthAt(pattern, _position);
        return !isEscaped || character > 'z' || !char.IsAsciiLetterOrDigit((char)character) ? character : character switch
        {
            'a' => '\a',
            'b' => '\b',
            'B' => '\\',
            'e' => '\e',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            'u' => ParseHex(4, 4),
            'U' => ParseHex(8, 8),
            'x' => ParseHex(1, RepeatMax),
            'c' => throw Unsupported(@"\c"),
            <= '9' => throw Unsupported("a back reference or an octal escape"),
            _ => throw Invalid(@"invalid escape \ sequence"),
        };
    }

    private int ParseHex(int digitsMin, int digitsMax)
    {
        var start = _position;
        while (_position - start < digitsMax && Rest is [var digit, ..] && char.IsAsciiHexDigit(digit))
        {
            _position++;
        }

        Require(_position - start >= digitsMin, @"invalid escape \ sequence");

        if (!uint.TryParse(pattern.AsSpan(start.._position), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
            || value > 0x10FFFF)
        {
            throw Unsupported("a character beyond Unicode");
        }

        return (int)value;
    }

    private CharacterSet Cased(CharacterSet set)
    {
        if (!_flags.IgnoresCase)
        {
            return set;
        }

        _casedCharacters += set.Count;
        RefuseIfTooComplex(_casedCharacters > CasedCharactersMax);

        return set.WithOtherCases(collation);
    }

    private CharacterSet Negate(CharacterSet set) => (_flags.StopsAtNewline ? set.Union(CharacterSet.Of('\n')) : set).Complement();

    private bool Take(string token)
    {
        var found = Rest.StartsWith(token, StringComparison.Ordinal);
        _position += found ? token.Length : 0;
        return found;
    }
}
