namespace OrleansGeo.Files.Values;

/// <summary>Reads numbers as people write them: <c>1,234.5</c>, <c>1.234,5</c>, <c>1 234,5</c>, <c>(12)</c>, <c>1,5E+03</c>.</summary>
internal static class NumberText
{
    private const int CharsMax = 1_000;

    /// <summary>Returns the plain form of a number, with a decimal point and with a decimal comma. No digit is changed.</summary>
    public static Readings Read(string text)
    {
        var digits = text.AsSpan(text.StartsWith('-') ? 1 : 0);
        if (!digits.IsEmpty && !digits.ContainsAnyExceptInRange('0', '9'))
        {
            return new(text, text);
        }

        if (text.Length > CharsMax)
        {
            return default;
        }

        // A point separates thousands only before three digits.
        if (digits.IndexOf('.') is > 0 and var point && digits.Length - point != 4 && IsDigits(digits[..point])
            && IsDigits(digits[(point + 1)..]))
        {
            return new(text, null);
        }

        Span<char> plain = stackalloc char[text.Length];
        for (var i = 0; i < text.Length; i++)
        {
            plain[i] = ToAscii(text[i]);
        }

        ReadOnlySpan<char> number = plain.Trim();
        var sign = number is ['-', ..] or [.., '-'] or ['(', .., ')'] ? "-" : "";
        number = number switch
        {
            ['-' or '+', .. var rest] => rest,
            [.. var rest, '-'] => rest,
            ['(', .. var rest, ')'] => rest,
            _ => number,
        };
        var exponent = number.IndexOfAny('e', 'E') is >= 0 and var at ? number[at..] : [];
        if (!exponent.IsEmpty && !IsDigits(exponent is [_, '+' or '-', ..] ? exponent[2..] : exponent[1..]))
        {
            return default;
        }

        number = number[..^exponent.Length];
        return new(Read(sign, number, exponent, '.', ','), Read(sign, number, exponent, ',', '.'));
    }

    /// <summary>Returns NaN, Infinity or -Infinity for the words that PostgreSQL reads as these; null for other texts.</summary>
    public static string? ReadNonFinite(string text) => text.ToUpperInvariant() switch
    {
        "NAN" => "NaN",
        "INF" or "+INF" or "INFINITY" or "+INFINITY" => "Infinity",
        "-INF" or "-INFINITY" => "-Infinity",
        _ => null,
    };

    private static char ToAscii(char c) => c switch
    {
        '\u2212' => '-',
        '\u00A0' or '\u2009' or '\u202F' => ' ',
        '\u2019' => '\'',
        >= '\uFF01' and <= '\uFF5E' => (char)(c - 0xFEE0), // The full-width forms of East Asian keyboards.
        _ => c,
    };

    private static string? Read(string sign, ReadOnlySpan<char> number, ReadOnlySpan<char> exponent, char mark, char otherMark)
    {
        var at = number.IndexOf(mark);
        var whole = at < 0 ? number : number[..at];
        var fraction = at < 0 ? [] : number[(at + 1)..];
        if (fraction.ContainsAnyExceptInRange('0', '9') || whole.Length + fraction.Length == 0)
        {
            return null;
        }

        if (whole.IndexOfAnyExceptInRange('0', '9') is >= 0 and var first)
        {
            var separator = whole[first];
            if (!exponent.IsEmpty || !(separator == otherMark || separator is ' ' or '\'') || !IsGrouped(whole, first))
            {
                return null;
            }

            whole = whole.ToString().Replace($"{separator}", "", StringComparison.Ordinal);
        }

        // An exponent would remove the zeros at the end of a decimal.
        exponent = exponent is "e+0" ? [] : exponent;
        return $"{sign}{(whole.IsEmpty ? "0" : whole)}{(fraction.IsEmpty ? "" : ".")}{fraction}{exponent}";
    }

    private static bool IsGrouped(ReadOnlySpan<char> whole, int first)
    {
        var isGrouped = first is >= 1 and <= 3 && whole[0] != '0' && (whole.Length - first) % 4 == 0;
        for (var at = first; isGrouped && at < whole.Length; at += 4)
        {
            isGrouped = whole[at] == whole[first] && IsDigits(whole.Slice(at + 1, 3));
        }

        return isGrouped;
    }

    private static bool IsDigits(ReadOnlySpan<char> text) => !text.IsEmpty && !text.ContainsAnyExceptInRange('0', '9');
}
