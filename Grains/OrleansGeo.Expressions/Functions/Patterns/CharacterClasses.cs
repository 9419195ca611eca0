using System.Globalization;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Classifies characters beyond ASCII for patterns.</summary>
[Flags]
internal enum ClassUse
{
    None = 0,
    Letters = 1,
    CaseOrPunctuation = 2,
    WordBoundaries = 4,
}

/// <summary>
/// The named classes. For the default collation, they are those of the C library for C.utf8. It uses properties of Unicode that .NET lacks,
/// so a text with one of the characters for which they matter is refused. In "C", they have only characters of ASCII.
/// </summary>
internal static class CharacterClasses
{
    private static readonly CharacterSet s_digit = new([('0', '9')]);
    private static readonly CharacterSet s_alpha = CharacterSet.Where(IsAlpha);
    private static readonly CharacterSet s_word = s_alpha.Union(s_digit).Union(CharacterSet.Of('_'));
    private static readonly CharacterSet s_space = CharacterSet.Where(IsSpace);
    private static readonly CharacterSet s_print = CharacterSet.Where(IsPrintable);

    public static CharacterSet WordOf(Collation? collation) => Find("word", collation)!.Value.Set;

    public static (CharacterSet Set, ClassUse Use)? Find(string name, Collation? collation) => collation switch
    {
        { Locale: not null } when IcuClasses.Find(name) is { } set => (set, ClassUse.Letters),
        { Locale: null } when name != "cntrl" && FindDefault(name) is var (set, _) => (set.OnlyAscii(), ClassUse.None),
        _ => FindDefault(name),
    };

    public static void RequireCertain(string text, ClassUse use)
    {
        if (use == ClassUse.None || Ascii.IsValid(text))
        {
            return;
        }

        foreach (var rune in text.EnumerateRunes())
        {
            if (!rune.IsAscii && !IsCertain(rune, use))
            {
                throw SqlException.Unsupported($"a character class or word boundary of a regular expression on U+{rune.Value:X4}");
            }
        }
    }

    private static (CharacterSet Set, ClassUse Use)? FindDefault(string name) => name switch
    {
        "digit" => (s_digit, ClassUse.None),
        "xdigit" => (new([('0', '9'), ('A', 'F'), ('a', 'f')]), ClassUse.None),
        "ascii" => (new([(0, 0x7F)]), ClassUse.None),
        "blank" => (new([(' ', ' '), ('\t', '\t')]), ClassUse.None),
        "cntrl" => (new([(0, 0x1F), (0x7F, 0x9F)]), ClassUse.None),
        "space" => (s_space, ClassUse.None),
        "alpha" => (s_alpha, ClassUse.Letters),
        "alnum" => (s_alpha.Union(s_digit), ClassUse.Letters),
        "word" => (s_word, ClassUse.Letters),
        "upper" => (CharacterSet.Where(char.IsUpper), ClassUse.CaseOrPunctuation),
        "lower" => (CharacterSet.Where(c => char.IsLower(c) || c is 'ª' or 'º'), ClassUse.CaseOrPunctuation),
        "print" => (s_print, ClassUse.CaseOrPunctuation),
        "graph" => (s_print.Complement().Union(s_space).Complement(), ClassUse.CaseOrPunctuation),
        "punct" => (s_print.Complement().Union(s_space).Union(s_alpha).Union(s_digit).Complement(), ClassUse.CaseOrPunctuation),
        _ => null,
    };

    private static bool IsCertain(Rune rune, ClassUse use) => Rune.GetUnicodeCategory(rune) switch
    {
        UnicodeCategory.NonSpacingMark when rune.Value is (>= 0x300 and < 0x345) or (>= 0xFE00 and <= 0xFE0F) =>
            !use.HasFlag(ClassUse.WordBoundaries),
        UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark => false,
        UnicodeCategory.OtherSymbol when rune.Value is (>= 0x24B6 and <= 0x24E9) or (>= 0x1F130 and <= 0x1F189) => false,
        var category when !rune.IsBmp =>
            !use.HasFlag(ClassUse.CaseOrPunctuation) && !Rune.IsLetterOrDigit(rune) && category != UnicodeCategory.LetterNumber,
        UnicodeCategory.LetterNumber => use == ClassUse.Letters,
        UnicodeCategory.ModifierLetter or UnicodeCategory.TitlecaseLetter => !use.HasFlag(ClassUse.CaseOrPunctuation),
        UnicodeCategory.ConnectorPunctuation or UnicodeCategory.Format => !use.HasFlag(ClassUse.WordBoundaries),
        _ => true,
    };

    private static bool IsAlpha(char c) =>
        char.IsLetter(c) || (c > 0x7F && char.GetUnicodeCategory(c) is UnicodeCategory.DecimalDigitNumber or UnicodeCategory.LetterNumber);

    /// <summary>Spaces that forbid a line break do not count.</summary>
    private static bool IsSpace(char c) => char.IsWhiteSpace(c) && c is not ('\u0085' or '\u00A0' or '\u2007' or '\u202F');

    private static bool IsPrintable(char c) => char.GetUnicodeCategory(c)
        is not (UnicodeCategory.Control or UnicodeCategory.OtherNotAssigned or UnicodeCategory.LineSeparator
            or UnicodeCategory.ParagraphSeparator);
}
