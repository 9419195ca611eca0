using System.Globalization;
using System.Text.RegularExpressions;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Finds the syntax of SQL, C#, JavaScript and shells in a literal without quotes. Such a literal is valid text, but hardly what its
/// author means: <c>status!="paid"</c> would hold for every row. It is refused and not guessed, because both readings are possible.
/// Single quotes and percent-encoding are ways to write any text.
/// </summary>
internal static partial class ForeignSyntax
{
    /// <summary>Says how to write several conditions.</summary>
    public const string JoinAdvice =
        "Join conditions with 'and' or 'or', and put each text in single quotes, as in city='Oslo' or city='Rome'.";

    private const string Quotes = "\"`´‘’‚“”„«»‹›＂＇「」";
    private const string TextAdvice = "If it is a text, put it in single quotes.";

    // The patterns are anchored or begin with a separator, so that the time to match them is linear.
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
        | RegexOptions.IgnorePatternWhitespace;

    /// <summary>Returns what is wrong with a literal, and how to write it; null if it is ordinary text.</summary>
    /// <param name="literal">The literal as it is written.</param>
    /// <param name="before">The column and the operator, as in <c>status!=</c>.</param>
    /// <param name="isEquality">False for other operators than <c>=</c>. With them a misread text selects too many rows.</param>
    /// <param name="table">The table.</param>
    public static string? Describe(string literal, string before, bool isEquality, TableInfo table)
    {
        var text = TrimBlanks(literal);
        var fault = text switch
        {
            ['=' or '<' or '>' or '!' or '~', ..] => $"begins with the sign of an operator. The operators are = != < <= > >=. {TextAdvice}",
            _ when OtherQuotes().IsMatch(text) => $"has quotes of another language. Use single quotes, as in {before}{Respell(text)}.",
            _ when HasJoinOperator(text) || HasCondition(text, isEquality, table) => $"looks like more than one condition. {JoinAdvice}",
            [.., var last] when !isEquality && (last == '\'' || Quotes.Contains(last)) => $"ends with a quote. {TextAdvice}",
            _ when text.Length < literal.Length =>
                $"has blanks around it. Write {before}{InQuotes(text)}, or put the blanks inside the quotes. In a URL, + is %2B.",
            _ when text.Any(char.IsControl) => $"has a line break or another control character. {TextAdvice}",
            _ when Null().IsMatch(text) => $"looks like a missing value. Test for one with 'is null' or 'is not null'. {TextAdvice}",
            _ when Expression().IsMatch(text) || (!isEquality && text is ['(' or '[' or '{', .., ')' or ']' or '}']) =>
                $"looks like code, but conditions have no patterns, variables, functions, lists, comments or clauses. {TextAdvice}",
            _ => null,
        };
        return fault is null ? null : $"{DatumText.Quote(literal)} {fault}";
    }

    /// <summary>Returns what is doubtful about a literal that may name a column or a parameter; null if it names neither.</summary>
    public static string? DescribeName(string literal, TableInfo table)
    {
        var steps = literal.Split('.');
        var isColumn = table.IndexOf(steps[0]) >= 0 || (steps is [var owner, var column, ..] && owner == table.Spec.Name
            && table.IndexOf(column) >= 0);
        var fault = isColumn ? "names a column, but two columns cannot be compared"
            : Parameter().IsMatch(literal) ? "looks like a parameter, but conditions have none"
            : null;
        return fault is null ? null : $"{DatumText.Quote(literal)} {fault}. If it is a text, write {InQuotes(literal)}.";
    }

    /// <summary>Returns whether a text has the <c>and</c> or the <c>or</c> of C.</summary>
    public static bool HasJoinOperator(string text) =>
        text.Contains("&&", StringComparison.Ordinal) || text.Contains("||", StringComparison.Ordinal);

    /// <summary>Returns whether a literal begins and ends with other quotes than single ones.</summary>
    public static bool IsInOtherQuotes(ReadOnlySpan<char> literal) =>
        literal.Trim(' ') is [var first, .., var last] && Quotes.Contains(first) && Quotes.Contains(last);

    private static bool HasCondition(string text, bool isEquality, TableInfo table)
    {
        // The query of a URL has the same form as conditions.
        if (Url().IsMatch(text))
        {
            return false;
        }

        return Separator().IsMatch(text)
            || (!isEquality && text.AsSpan().TrimEnd('=').ContainsAny(";|<>="))
            || (Keyword().Match(text) is { Success: true } keyword && text.AsSpan(keyword.Index).ContainsAny('=', '<', '>'))
            || (LastName().Match(text) is { Success: true } last && table.IndexOf(last.Groups["name"].Value) is >= 0 and var position
                && table.Spec.Columns[position].Type == DatumType.Bool)
            || Name().Matches(text).Any(name =>
                name.Index > 0 && table.IndexOf(name.Value) >= 0 && Comparison().IsMatch(text, name.Index + name.Length));
    }

    private static string TrimBlanks(string text)
    {
        var rest = text.AsSpan();
        while (rest is [var first, ..] && IsBlank(first))
        {
            rest = rest[1..];
        }

        while (rest is [.., var last] && IsBlank(last))
        {
            rest = rest[..^1];
        }

        return rest.ToString();

        static bool IsBlank(char c) => char.IsWhiteSpace(c) || char.GetUnicodeCategory(c) == UnicodeCategory.Format;
    }

    // Returns the first text in quotes, in single quotes.
    private static string Respell(string text)
    {
        var open = text.AsSpan().IndexOfAny($"'{Quotes}");
        var rest = text.AsSpan(open + 1);
        var close = rest.IndexOfAny(text[open] == '\'' ? "'" : Quotes);
        return InQuotes(rest[..(close < 0 ? rest.Length : close)].TrimEnd('\\').ToString());
    }

    private static string InQuotes(string text) => text.Length > 40 ? "'…'" : $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    [GeneratedRegex($$"""
        ^(?: \\?[{{Quotes}}] | \\' | (?: [nerubf@$]{1,2} | u& | _\w+ | (?:not\s+)?(?:not|i?like|in|is|binary)\s+ ) ['"].*['"]$ )
        """, Options)]
    private static partial Regex OtherQuotes();

    [GeneratedRegex(@"^(?:[a-z]+://|/) [^\s;|<>=?]* (?:\?[^\s;|<>]*)?$", Options)]
    private static partial Regex Url();

    [GeneratedRegex($$"""
        ;$ | [;&|] \s* [\w.-]+ \s* (?:[<>]|[!=]=) | \s(?:or|and)\s+ ['{{Quotes}}]
        """, Options)]
    private static partial Regex Separator();

    [GeneratedRegex(@"\s(?:or|and|xor)\b", Options)]
    private static partial Regex Keyword();

    [GeneratedRegex(@"(?:\s(?:or|and)\s+|[;&|]\s*) (?:not\s+|!)? (?<name>[\w-]+)$", Options)]
    private static partial Regex LastName();

    [GeneratedRegex(@"[\w-]+", Options)]
    private static partial Regex Name();

    [GeneratedRegex("""
        \G (?:\.[\w'.-]{1,100})?
        (?: \s* (?:[=<>]|!=)
          | \s+ (?: is\s+(?:not|null|true|false)\b | (?:not\s+)? (?:in\s*\(|i?like\s|between\s) | -?(?:eq|ne|gt|ge|lt|le)\s ) )
        """, Options)]
    private static partial Regex Comparison();

    [GeneratedRegex(@"^(?:is\s+)? (?:not\s+)? (?:null|undefined)$", Options)]
    private static partial Regex Null();

    [GeneratedRegex(@"^[@:$]\w+$", Options)]
    private static partial Regex Parameter();

    [GeneratedRegex("""
        ^\* | \*$                                                 # a*
        | ^\$[a-z_{($] | \$\{ | ^\?$                              # $name, ${name}, ?
        | ^[\w.]+\(.*\)$                                          # lower(a)
        | [(\[]\s*['"] | ^\(\s*select\s                           # ('a'), (select a)
        | \s(?:--|//|/\*|\#\s)                                    # a -- comment
        | \s(?: (?:order|group)\s+by\s | (?:limit|offset)\s+\d+$ )
        """, Options)]
    private static partial Regex Expression();
}
