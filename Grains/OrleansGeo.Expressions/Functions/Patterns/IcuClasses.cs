using System.Collections.Concurrent;
using ICU4N;
using ICU4N.Text;

namespace OrleansGeo.Expressions;

/// <summary>The named classes and the cases of characters in a collation of ICU. They are the same for all locales.</summary>
internal static class IcuClasses
{
    private static readonly ConcurrentDictionary<string, CharacterSet> s_sets = new(StringComparer.Ordinal);

    /// <summary>Returns null for a class that is the same in all collations, or that does not exist.</summary>
    public static CharacterSet? Find(string name) => PropertiesOf(name) is { } properties ? s_sets.GetOrAdd(properties, Load) : null;

    /// <summary>Returns the lower and the upper case of a character. Each is one character, unlike the result of upper('ß').</summary>
    public static int[] CasesOf(int codePoint)
    {
        IcuOrder.RequireLibrary();
        return [UChar.ToLower(codePoint), UChar.ToUpper(codePoint)];
    }

    // PostgreSQL calls u_isalpha and the like, which test these general categories.
    private static string? PropertiesOf(string name) => name switch
    {
        "digit" => @"[\p{Nd}]",
        "space" => @"[\p{Z}\u0009-\u000D\u001C-\u001F\u0085]",
        "alpha" => @"[\p{L}]",
        "alnum" => @"[\p{L}\p{Nd}]",
        "word" => @"[\p{L}\p{Nd}_]",
        "upper" => @"[\p{Lu}]",
        "lower" => @"[\p{Ll}]",
        "print" => @"[^\p{C}]",
        "graph" => @"[^\p{Cc}\p{Cf}\p{Cs}\p{Cn}\p{Z}]",
        "punct" => @"[\p{P}]",
        _ => null,
    };

    private static CharacterSet Load(string properties)
    {
        IcuOrder.RequireLibrary();
        var set = new UnicodeSet(properties);
        return new(Enumerable.Range(0, set.RangeCount).Select(i => (set.GetRangeStart(i), set.GetRangeEnd(i))));
    }
}
