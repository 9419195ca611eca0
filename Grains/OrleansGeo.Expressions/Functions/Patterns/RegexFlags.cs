namespace OrleansGeo.Expressions;

/// <summary>The options of a regular expression.</summary>
/// <param name="StopsAtNewline">A dot and a negated bracket do not match a newline.</param>
/// <param name="AnchorsAtNewline">^ and $ also match at the ends of lines.</param>
internal readonly record struct RegexFlags(bool IgnoresCase, bool StopsAtNewline, bool AnchorsAtNewline, bool IsGlobal)
{
    /// <summary>Applies the letters of options, or returns null if one is not an option.</summary>
    public RegexFlags? With(ReadOnlySpan<char> letters)
    {
        RegexFlags? flags = this;
        for (var i = 0; i < letters.Length && flags is { } old; i++)
        {
            flags = letters[i] switch
            {
                'g' => old with { IsGlobal = true },
                'i' or 'c' => old with { IgnoresCase = letters[i] == 'i' },
                'n' or 'm' => old with { StopsAtNewline = true, AnchorsAtNewline = true },
                'p' or 'w' or 's' => old with { StopsAtNewline = letters[i] == 'p', AnchorsAtNewline = letters[i] == 'w' },
                't' => old,
                'b' or 'e' or 'q' or 'x' => throw SqlException.Unsupported($"the option {letters[i]} of a regular expression"),
                _ => null,
            };
        }

        return flags;
    }
}
