using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Sql.Scalars;

/// <summary>Writes random expressions from templates. In a template, a capital letter after # stands for an expression of a kind.</summary>
internal sealed class RandomExpressions(Prng random)
{
    private static readonly string[] s_numbers = Split("""
        #N + #N; #N - #N; #N * #N; #N / #N; #N % #N; - #N; abs(#N); round(#N); trunc(#N); ceil(#N); floor(#N); sign(#N); mod(#N, #N)
        round(#D, #I); trunc(#D, #I); #D / #D; #D * #D; #D % #D; div(#D, #D); sqrt(#N); power(#N, #I); #N ^ #N; power(#D, #D); ln(#N)
        exp(#N); log(#N); log(#D, #D); #N::smallint; #N::int; #N::bigint; #N::real; #N::float8; #N::numeric; #N::numeric(6,2)
        #N::numeric(4,-2); #N::numeric(3,5); #N::text::numeric; #N::text::real; #T::int; #T::numeric; #T::float8; #B::int; #N & #N; #N << #I
        #N >> #I; greatest(#N, #N); least(#N, #N, #N); nullif(#N, #N); coalesce(#N, #N); CASE WHEN #B THEN #N ELSE #N END; length(#T)
        CASE #N WHEN #N THEN #N WHEN #N THEN #N END; octet_length(#T); position(#T IN #T); ascii(#T); scale(#D); trim_scale(#D)
        """);

    private static readonly string[] s_texts = Split("""
        #T || #T; #T || #X; #X || #T; concat(#X, #X); concat_ws(#T, #X, #X); lower(#T); upper(#T); initcap(#T); substr(#T, #I)
        substring(#T FROM #I FOR #I); left(#T, #I); right(#T, #I); trim(#T); trim(LEADING #T FROM #T); rtrim(#T, #T); lpad(#T, #I, #T)
        rpad(#T, #I); replace(#T, #T, #T); repeat(#T, #I); split_part(#T, #T, #I); md5(#T); reverse(#T); translate(#T, #T, #T); #X::text
        #X::char(3); #X::varchar(2); overlay(#T PLACING #T FROM #I FOR #I); overlay(#T PLACING #T FROM #I); greatest(#T, #T); nullif(#T, #T)
        coalesce(#T, #T); CASE #T WHEN #T THEN #T ELSE #T END; pg_typeof(#X)::text; encode(#T::bytea, 'base64'); #T::bytea::text
        """);

    private static readonly string[] s_booleans = Split("""
        #N = #N; #N < #N; #N >= #N; #T = #T; #T < #T; #T <> #T; #X = #X; #B AND #B; #B OR #B; NOT #B; #X IS NULL; #B IS NOT TRUE
        #N IS DISTINCT FROM #N; #N IN (#N, #N); #T NOT IN (#T, #T); #N BETWEEN #N AND #N; #N > ALL (ARRAY[#N, #N]); #T = ANY (ARRAY[#T, #T])
        #T LIKE #T; #T NOT ILIKE #T; #T LIKE #T ESCAPE #T; #T LIKE ANY (ARRAY[#T, #T]); starts_with(#T, #T); #T::boolean; #B < #B
        """);

    private static readonly string[] s_edges = Split("""
        32767::smallint; (-32768)::smallint; 2147483647; (-2147483648); 9223372036854775807; (-9223372036854775808); 0; 1; (-1); 0.0; 0.5
        2.5::float8; 'NaN'::numeric; 'inf'::numeric; '-inf'::numeric; 'NaN'::float8; 'inf'::float8; '-inf'::real; '-0'::float8; NULL::int
        NULL::numeric; 1e308::float8; 5e-324::float8; 3e38::real; 9999.0; 10000.0; 0.0001; 1e-20; 1e30; 1.0001
        """);

    private static readonly string[] s_regexUses = Split("""
        #S ~ #R; #S ~* #R; substring(#S FROM #R); regexp_replace(#S, #R, '<\&|\1|\2>', 'g'); regexp_match(#S, #R)
        regexp_replace(#S, #R, '<\&>', 'gin')
        """);

    private static readonly string[] s_characters = ["a", "a", "b", "A", " ", " ", "%", "_", "\\", "1", "é", "ß", "😀", "ﬁ", ",", "t"];
    private static readonly string[] s_syntax = Split(@"a; b; A; 1; 2; [; [; ]; ]; (; ); {; }; -; -; ^; $; *; +; ?; |; ,; .; :; \; \d; \W");
    private static readonly string[] s_atoms = Split(@"a; a; b; b; A; c; .; [ab]; [^a]; \w; \d; \s; \W; 😀; [a-é]; [[:upper:]]; \.");

    /// <summary>Returns an expression of numbers, text or booleans.</summary>
    public string Scalar(int depth) => Expand(Pick(Pick([s_numbers, s_numbers, s_texts, s_booleans])), depth);

    public string RegexUse() => Expand(Pick(s_regexUses), depth: 0);

    /// <summary>Returns a match with a pattern that is often malformed.</summary>
    public string RegexSyntax() => $"'{Join(3, () => Pick(s_syntax))}' ~ '{Join(7, () => Pick(s_syntax))}'";

    /// <summary>Returns the texts of floats of all sizes, and of floats that have a short text.</summary>
    public string FloatTexts() => $"concat_ws(' ', {string.Join(", ", Enumerable.Range(0, 40).Select(_ => random.Below(4) switch
    {
        0 => $"'{BitConverter.Int32BitsToSingle((int)random.NextUInt64()).ToString(CultureInfo.InvariantCulture)}'::real",
        1 => $"2 ^ {random.Between(-1074, 1023)}, (2 ^ {random.Between(-149, 127)})::real",
        2 => $"{random.Below(100_000)}e{random.Between(-30, 30)}::real",
        _ => $"{random.Below(100_000)}e{random.Between(-30, 30)}::float8 / {random.Between(1, 3)}",
    }))})";

    private static string[] Split(string list) => list.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private string Expand(string template, int depth) => Regex.Replace(template, "#[A-Z]", hole => Fill(hole.Value[1], depth));

    private string Fill(char kind, int depth) => kind switch
    {
        'X' => Fill("NTB"[random.Below(3)], depth),
        'N' or 'T' or 'B' when depth > 0 && random.Chance(0.5) =>
            $"({Expand(Pick(kind == 'N' ? s_numbers : kind == 'T' ? s_texts : s_booleans), depth - 1)})",
        'N' => $"({Number()})",
        'T' => random.Chance(0.04) ? "NULL::text"
            : $"'{Join(5, () => Pick(s_characters))}'{Pick(["", "::text", "::varchar", "::char(4)"])}",
        'B' => Pick(["true", "false", "NULL::boolean"]),
        'I' => $"({random.Between(-3, 7)})",
        'D' => $"({Decimal()}::numeric)",
        'S' => $"'{Join(10, () => Pick(["a", "a", "b", "b", "c", "A", " ", "1", "\n", "😀", "é", "."]))}'",
        _ => $"'{Pattern(2)}'",
    };

    private string Number() => random.Below(9) switch
    {
        0 or 1 => Pick(s_edges),
        2 or 3 => $"({random.Between(-20, 200)}){Pick(["", "::smallint", "::bigint"])}",
        4 => $"'{random.Between(-9, 9)}'",
        5 => $"'{BitConverter.Int64BitsToDouble((long)random.NextUInt64()).ToString(CultureInfo.InvariantCulture)}'::float8",
        6 => $"({Decimal()}){Pick(["::real", "::float8"])}",
        _ => Decimal(),
    };

    private string Decimal() => $"{Pick(["", "", "", "-"])}{Digits()}0.{Digits()}{Pick(["", "", "e-1", "e-6"])}";

    private string Digits() => Join(random.Chance(0.8) ? 3 : 22, () => $"{random.Below(10)}");

    private string Pattern(int depth) => Join(4, () => random.Below(12) switch
    {
        0 => Pick(["^", "$", "|", "|", @"\y", @"\ma", @"b\M"]),
        1 or 2 when depth > 0 => $"({Pick(["", "", "?:"])}{Pattern(depth - 1)}{Pick(["", $"|{Pattern(depth - 1)}"])}){Quantifier()}",
        _ => Pick(s_atoms) + Quantifier(),
    });

    private string Quantifier() =>
        random.Chance(0.6) ? "" : Pick(["*", "+", "?", "*", "+", "?", "{2}", "{1,2}", "{1,1}", "{0}", "*?", "+?", "??"]);

    private string Join(int countMax, Func<string> next) =>
        string.Concat(Enumerable.Range(0, random.Below(countMax + 1)).Select(_ => next()));

    private T Pick<T>(T[] list) => list[random.Below(list.Length)];
}
