namespace OrleansGeo.Expressions;

internal enum TimeTokenKind
{
    /// <summary>Digits with at most one point.</summary>
    Number,

    /// <summary>Letters, which may have a sign.</summary>
    Word,

    /// <summary>Parts with punctuation between them: a date, the name of a zone, or a packed time with an offset.</summary>
    Compound,
    Clock,
    Offset,
}

/// <summary>A field of a date or time, in lower case.</summary>
internal readonly record struct TimeToken(TimeTokenKind Kind, string Text);

/// <summary>Splits the text of a date or time into fields by their shape. Other punctuation only separates them.</summary>
internal static class TimeTokens
{
    private const int CountMax = 25;

    public static List<TimeToken> Split(TimeScanner scanner)
    {
        var tokens = new List<TimeToken>();
        while (true)
        {
            scanner.TakeWhile(static c => c is (>= '\t' and <= '\r') or (>= ' ' and <= '~' and not ('.' or '+' or '-'))
                && !char.IsAsciiLetterOrDigit(c));
            if (scanner.IsAtEnd)
            {
                return tokens;
            }

            scanner.Require(tokens.Count < CountMax);

            tokens.Add(scanner.IsAtDigit ? ReadFromDigits(scanner)
                : scanner.IsAtLetter ? ReadFromLetters(scanner)
                : scanner.Take('.') ? new(TimeTokenKind.Number, "." + scanner.TakeWhile(char.IsAsciiDigit))
                : ReadSigned(scanner));
        }
    }

    private static TimeToken ReadFromDigits(TimeScanner scanner)
    {
        var text = scanner.TakeWhile(char.IsAsciiDigit);
        var separator = scanner.Peek();
        if (separator == ':')
        {
            return new(TimeTokenKind.Clock, text + scanner.TakeWhile(static c => char.IsAsciiDigit(c) || c is ':' or '.'));
        }

        if (separator is not ('-' or '/' or '.'))
        {
            return new(TimeTokenKind.Number, text);
        }

        if (!char.IsAsciiDigit(scanner.Peek(1)))
        {
            var rest = scanner.TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c == separator);
            return new(TimeTokenKind.Compound, text + rest.ToLowerInvariant());
        }

        scanner.Position++;
        text += separator + scanner.TakeWhile(char.IsAsciiDigit);
        return scanner.Peek() == separator
            ? new(TimeTokenKind.Compound, text + scanner.TakeWhile(c => char.IsAsciiDigit(c) || c == separator))
            : new(separator == '.' ? TimeTokenKind.Number : TimeTokenKind.Compound, text);
    }

    // So "pm-03" is a zone three hours east, and leaves the hour as it is, but "pm+03" is two fields.
    private static TimeToken ReadFromLetters(TimeScanner scanner)
    {
        var word = scanner.Word();
        if (scanner.Peek() is not ('-' or '/' or '.') && (!(scanner.IsAtDigit || scanner.Peek() == '+') || TimeWords.IsKeyword(word)))
        {
            return new(TimeTokenKind.Word, word);
        }

        var rest = scanner.TakeWhile(static c => char.IsAsciiLetterOrDigit(c) || c is '+' or '-' or '/' or '_' or '.' or ':');
        return new(TimeTokenKind.Compound, word + rest.ToLowerInvariant());
    }

    private static TimeToken ReadSigned(TimeScanner scanner)
    {
        scanner.Require(scanner.Peek() is '+' or '-');

        var sign = scanner.Sign() > 0 ? "+" : "-";
        scanner.SkipSpaces();
        if (scanner.IsAtLetter)
        {
            return new(TimeTokenKind.Word, sign + scanner.Word());
        }

        scanner.Require(scanner.IsAtDigit);

        return new(TimeTokenKind.Offset, sign + scanner.TakeWhile(static c => char.IsAsciiDigit(c) || c is ':' or '.' or '-'));
    }
}
