using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>
/// Replaces the characters of a pattern and of a string, so that .NET finds the word boundaries of a collation. Adjacent characters that
/// the pattern treats alike share a stand-in, which .NET takes for a letter only if they belong to words. All positions stay the same.
/// </summary>
internal sealed class StandIns
{
    private const int FirstLetter = 0x4E00;
    private const int FirstPrivate = 0xE000;
    private const int PrivateCount = 6400;
    private const int FirstOfPairs = 0x10000;

    // The first code point of each group of characters, and the stand-in of that group.
    private readonly int[] _starts;
    private readonly char[] _standIns;

    public StandIns(RegexNode pattern, CharacterSet word)
    {
        var sets = pattern.WithAllParts.OfType<RegexNode.Character>().Select(static part => part.Set).Append(word).Distinct();
        _starts = [.. sets.SelectMany(static set => set.Edges).Union([0, '\n', '\n' + 1, FirstOfPairs]).Order()];
        RegexParser.RefuseIfTooComplex(_starts.Length > PrivateCount);

        _standIns =
            [.. _starts.Select((start, i) => (char)(start == '\n' ? start : i + (word.Contains(start) ? FirstLetter : FirstPrivate)))];
    }

    /// <summary>Returns the string to search. The second half of a surrogate pair becomes "a" in a word, and else a space.</summary>
    public string Replace(string text)
    {
        var replaced = new StringBuilder(text.Length);
        foreach (var rune in text.EnumerateRunes())
        {
            var found = Array.BinarySearch(_starts, rune.Value);
            var standIn = _standIns[found < 0 ? ~found - 1 : found];
            replaced.Append(standIn).Append(standIn < FirstPrivate ? 'a' : ' ', rune.Utf16SequenceLength - 1);
        }

        return replaced.ToString();
    }

    /// <summary>Returns a pattern of .NET that matches the replacement of one code point of a set.</summary>
    public string ToPattern(CharacterSet set)
    {
        return $"(?:{ClassOf(arePairs: false)}|{ClassOf(arePairs: true)}[a ])";

        string ClassOf(bool arePairs) => new CharacterSet(_starts.Zip(_standIns)
            .Where(group => (group.First >= FirstOfPairs) == arePairs && set.Contains(group.First))
            .Select(static group => ((int)group.Second, (int)group.Second))).ToPattern();
    }
}
