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
    [InlineData("s=a or n=1", "s='a or n=1'")]
    [InlineData("s=(a and b),n=1", "s='(a and b)',n='1'")]
    [InlineData("s=n is null", "s='n is null'")]
    [InlineData("j=\"a or b\"", "j='\"a or b\"'")]
    [InlineData(" s =  a , or = true ", "s=' a ',or='true'")]
    [InlineData("s==a'b", "s='=a''b'")]
    public void Plain_lists_keep_their_meaning(string text, string expected) => Assert.Equal(expected, Rewrite(text));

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
