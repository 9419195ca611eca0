using OrleansGeo.Api.Requests;

namespace OrleansGeo.Tests.Api;

/// <summary>Parses slightly modified texts of conditions. See <see cref="ParserProperty"/>.</summary>
public sealed class ConditionParserTests
{
    private static readonly string[] s_operators = ["", "=", "!=", "<", "<=", ">", ">=", " is null", " is not null", " or ", " and "];

    private static readonly string[] s_comparisons =
    [
        "n>=1", "n is null", "or IS NOT NULL", "s = 'it''s'", "s=a%2Cb", "j.a.0!=true", "j.'x y'<'é'", "j.a=b", "j='[1,2]'", "j.a is null",
    ];

    private static readonly TableInfo s_table = new(
        1, "d",
        new(
            "t", [new("n", DatumType.Int64), new("s", DatumType.String), new("j", DatumType.Json), new("or", DatumType.Bool)], ["n"],
            new TableLocality.Regional()),
        [1, 2, 3, 4], 1, "east", SurvivalGoal.Zone);

    [Fact]
    public void Mutated_conditions_are_rejected_or_parsed() => ParserProperty.Holds("conditions", prng => Any(prng, 3), Rewrite);

    [Theory]
    [InlineData("s=a or b", "s='a or b'")]
    [InlineData("s=(a and b),n=1", "s='(a and b)',n='1'")]
    [InlineData("s=n is null", "s='n is null'")]
    [InlineData("j=\"a or b\"", "j='\"a or b\"'")]
    [InlineData(" s = a, or = true ", "s='a',or='true'")]
    [InlineData("s=%3Da%20,s!=%22a%22", "s='=a ',s!='\"a\"'")]
    public void Plain_lists_keep_their_meaning(string text, string expected) => Assert.Equal(expected, Rewrite(text));

    [Theory]
    [InlineData("War and Peace")]
    [InlineData("Rock and Roll is here")]
    [InlineData("O'Brien")]
    [InlineData("L'Aquila")]
    [InlineData("Guns N' Roses")]
    [InlineData("The \"Best\" Day")]
    [InlineData("AT&T")]
    [InlineData("R & D")]
    [InlineData("$5")]
    [InlineData("#1")]
    [InlineData("C++")]
    [InlineData("Why?")]
    [InlineData("Not paid")]
    [InlineData("+49 30 1234")]
    [InlineData("ann@example.org")]
    [InlineData("https://example.org/a?n=1&s=2")]
    [InlineData("YWI=")]
    [InlineData("C:\\temp")]
    [InlineData("東京")]
    public void Ordinary_text_needs_no_quotes(string text) =>
        Assert.Equal($"s={Quote(text)},s!={Quote(text)}", Rewrite($"s={text},s != {text}"));

    [Theory]
    [InlineData("s<>'a'", "s!='a'")]
    [InlineData("s <> a,n<>1", "s!='a',n!='1'")]
    [InlineData("j.a=\"a && b\"", "j.'a'=%22a%20%26%26%20b%22")]
    [InlineData("s='a || b; \"c\" '", "s='a || b; \"c\" '")]
    [InlineData("s=Hello; world", "s='Hello; world'")]
    public void Syntax_with_one_meaning_is_read_as_meant(string text, string expected) => Assert.Equal(expected, Rewrite(text));

    [Theory]
    [InlineData("s!=\"a\"", "s!='a'")]
    [InlineData("s != “a b”", "s!='a b'")]
    [InlineData("s=‘a’", "s='a'")]
    [InlineData("s=`a`", "s='a'")]
    [InlineData("s=«a»", "s='a'")]
    [InlineData("s!=\\\"a\\\"", "s!='a'")]
    [InlineData("s!=N'a'", "s!='a'")]
    [InlineData("s!=@\"a\"", "s!='a'")]
    [InlineData("s=like 'a'", "single quotes")]
    [InlineData("s!=\"a,s=b\"", "single quotes")]
    [InlineData("j.a!=“a”", "j.a!='a'")]
    [InlineData("(n=1 or s!=\"a\")", "s!='a'")]
    [InlineData("s!=='a'", "= != < <= > >=")]
    [InlineData("s == a", "= != < <= > >=")]
    [InlineData("n==1", "= != < <= > >=")]
    [InlineData("s=>a", "= != < <= > >=")]
    [InlineData("s=!a", "= != < <= > >=")]
    [InlineData("s=~a", "= != < <= > >=")]
    [InlineData("s<=>a", "= != < <= > >=")]
    [InlineData("j.a===1", "= != < <= > >=")]
    [InlineData("s!=a && n>6", "'and'")]
    [InlineData("n>6 && s!=a", "'and'")]
    [InlineData("s='a' || s='b'", "'or'")]
    [InlineData("s=a||b", "'or'")]
    [InlineData("j.a=\"a\" && n>6", "'and'")]
    [InlineData("s=a;", "'and'")]
    [InlineData("s=a;n=6", "'and'")]
    [InlineData("s=a&n=6", "'and'")]
    [InlineData("s=a n>6", "'and'")]
    [InlineData("s=a;typo>6", "'and'")]
    [InlineData("s=a -a n -gt 6", "'and'")]
    [InlineData("s!=a;typo=6", "'and'")]
    [InlineData("s!=a|b", "'and'")]
    [InlineData("s!=/a;n>6", "'and'")]
    [InlineData("s!=a & !or", "'and'")]
    [InlineData("s!=text 'a'", "single quotes")]
    [InlineData("s=a or s=b", "city='Oslo' or city='Rome'")]
    [InlineData("s=a AND typo>1", "city='Oslo' or city='Rome'")]
    [InlineData("s=a or 'b'", "city='Oslo' or city='Rome'")]
    [InlineData("s=a or s is null", "city='Oslo' or city='Rome'")]
    [InlineData("s=a and n in (1)", "city='Oslo' or city='Rome'")]
    [InlineData("s=a and not or", "city='Oslo' or city='Rome'")]
    [InlineData("s!=  a", "s!='a'")]
    [InlineData("s= a", "s='a'")]
    [InlineData("s != a , n=1", "s!='a'")]
    [InlineData("s!=a\n", "s!='a'")]
    [InlineData("s!=\u00A0a", "s!='a'")]
    [InlineData("s!=a\u200B", "s!='a'")]
    [InlineData("s!=a\tand\tb", "single quotes")]
    [InlineData("s=null", "is null")]
    [InlineData("s!=NULL", "is not null")]
    [InlineData("s!=undefined", "is not null")]
    [InlineData("s=a*", "patterns")]
    [InlineData("s!=$STATE", "variables")]
    [InlineData("s!=${state}", "variables")]
    [InlineData("s!=lower(a)", "functions")]
    [InlineData("s!=('a')", "lists")]
    [InlineData("s!=[a]", "lists")]
    [InlineData("s!=a -- keep", "comments")]
    [InlineData("s!=a LIMIT 10", "clauses")]
    [InlineData("s=a order by n", "clauses")]
    [InlineData("s=50% off", "%25")]
    public void Syntax_of_other_languages_is_refused_with_the_right_spelling(string text, string advice)
    {
        Assert.Empty(ConditionParser.Parse(text, s_table, "where", out var error));
        Assert.Equal(GeoErrorKind.Invalid, error?.Kind);
        Assert.Contains(advice, error!.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s!=a and b", true)]
    [InlineData("s!=n", true)]
    [InlineData("n=1 or s!=n", true)]
    [InlineData("s<n", true)]
    [InlineData("s >= n", true)]
    [InlineData("j.a!=j.b", true)]
    [InlineData("s!=@state", true)]
    [InlineData("s>:state", true)]
    [InlineData("s!=$1", true)]
    [InlineData("s=$5", false)]
    [InlineData("s!=ann@example.org", false)]
    [InlineData("s!='n'", false)]
    [InlineData("s=n", false)]
    public void Deletes_also_refuse_keywords_columns_and_parameters_without_quotes(string text, bool isRefused) =>
        Assert.Equal(isRefused, ConditionParser.CheckAmbiguity(text, s_table, "where") is not null);

    [Theory]
    [InlineData("(s!=Halle (Saale) and s!=Rome)")]
    [InlineData("(s!=Halle (Saale) and s!=Rome")]
    [InlineData("s=Halle (Saale),n is null")]
    [InlineData("n=1 or s=a)")]
    public void Parenthesis_needs_quotes_outside_plain_lists(string text) =>
        Assert.Contains("single quotes", Assert.Throws<RefusedException>(() => Rewrite(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("s!=Halle (Saale),s!=)", "s!='Halle (Saale)',s!=')'")]
    [InlineData("(s!='Halle (Saale)' or s=%28)", "(s!='Halle (Saale)' or s='(')")]
    public void Parenthesis_is_text_in_quotes_and_in_plain_lists(string text, string expected) => Assert.Equal(expected, Rewrite(text));

    [Fact]
    public void Wrong_plain_list_with_a_parenthesis_keeps_its_error()
    {
        ConditionParser.Parse("s=Halle (Saale),n=x", s_table, "where", out var error);
        Assert.Equal("wrong-type", error?.Code);
    }

    private static string Any(Prng prng, int depth) => depth == 0 || prng.Chance(0.3)
        ? s_comparisons[prng.Below(s_comparisons.Length)]
        : $"({Any(prng, depth - 1)}{prng.Below(3) switch { 0 => ",", 1 => " or ", _ => " and " }}{Any(prng, depth - 1)})";

    private static string Rewrite(string text)
    {
        var conditions = ConditionParser.Parse(text, s_table, "where", out var error);
        return error is null ? string.Join(',', conditions.Select(Format)) : throw new RefusedException(error.Detail);
    }

    private static string Format(ScanCondition condition)
    {
        var sign = s_operators[(int)condition.Operator];
        var literal = condition.Literal.IsNull ? ""
            : condition.Path.IsEmpty ? Quote(condition.Literal.ToString())
            : Uri.EscapeDataString(condition.Literal.AsJson());
        return condition.IsGroup
            ? $"({string.Join(sign, condition.Operands.Select(Format))})"
            : $"{string.Join('.', condition.Path.Select(Quote).Prepend(condition.Column))}{sign}{literal}";
    }

    private static string Quote(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";
}
