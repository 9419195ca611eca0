using static OrleansGeo.Tests.Sql.Scalars.Typed;

namespace OrleansGeo.Tests.Sql.Scalars;

public sealed class ScalarLimitTests
{
    private static Expression Many => Call("repeat", "a", 100_000);

    [Fact]
    public void A_text_above_the_limit_is_refused_before_it_is_allocated()
    {
        Expression[] huge =
            [Call("repeat", "x", ValueLimits.LengthMax + 1), Call("lpad", "x", int.MaxValue), Call("rpad", "x", 1 << 30, "ab")];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.All(huge, expression => Assert.Equal("54000", Outcome(() => expression)));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
    }

    [Fact]
    public void A_text_can_have_exactly_the_limit() =>
        Assert.Equal($"{ValueLimits.LengthMax}", Outcome(() => Call("length", Call("repeat", "ab", ValueLimits.LengthMax / 2))));

    [Fact]
    public void Replacing_stops_at_the_limit()
    {
        Assert.Equal("54000", Outcome(() => Call("replace", Many, "a", Many)));
        Assert.Equal("54000", Outcome(() => Call("regexp_replace", Many, "^.*$", Call("repeat", @"\&", 1000))));
    }

    [Fact]
    public void An_aggregate_of_text_stops_at_the_limit()
    {
        var state = Resolve.Aggregate("string_agg", Many, Many).CreateState();
        var part = SqlValue.Text(new string('x', ValueLimits.LengthMax / 2));
        state.Add([part, part]);
        Assert.InRange(state.Bytes, ValueLimits.LengthMax, 2 * ValueLimits.LengthMax);
        Assert.Equal("54000", Assert.Throws<SqlException>(() => state.Add([part, part])).State);
    }

    [Theory]
    [InlineData("10", "1e9", "22003")]
    [InlineData("10", "1e100", "22003")]
    [InlineData("10", "-1e9", "0.0000000000000000")]
    [InlineData("1.0", "2000000001", "1.0000000000000000")]
    [InlineData("1.00001", "2000000000", "54000")]
    public void A_huge_power_ends_at_once(string x, string y, string expected) =>
        Assert.Equal(expected, Outcome(() => Call("^", Literal(x, SqlType.Numeric), Literal(y, SqlType.Numeric))));

    [Fact]
    public void Like_with_many_wildcards_is_not_exponential() =>
        Assert.Equal("f", Outcome(() => Call("~~", Many, Call("||", Call("repeat", "%a", 1000), "b"))));

    [Fact]
    public void Like_counts_its_quadratic_work()
    {
        var context = new EvaluationContext();
        Assert.False(LikePattern.Matches(new('a', 2000), "%" + new string('a', 1000) + "b", context));
        Assert.InRange(context.WorkBytes, 1_000_000, 20_000_000);
    }

    [Fact]
    public void A_regular_expression_does_not_backtrack() => Assert.Equal("f", Outcome(() => Call("~", Many, "^(a+)+b")));

    [Fact]
    public void Many_optional_parts_are_refused_on_a_long_text() =>
        Assert.Equal("54000", Outcome(() => Call("~", Many, Call("repeat", "a?", 400))));

    [Theory]
    [InlineData("((a{200}){200}){200}", 1)]
    [InlineData("(.{1,30}){1,30}b", 1)]
    [InlineData("(", 1000)]
    [InlineData("a", 100_000)]
    public void A_huge_regular_expression_is_refused(string part, int count) =>
        Assert.Equal("54001", Outcome(() => Call("~", "a", Call("repeat", part, count))));

    [Fact]
    public void The_limit_of_work_holds_for_each_row()
    {
        var (part, context) = (Call("starts_with", new string('x', 1 << 20), "y"), new EvaluationContext());
        Assert.Equal("54000", Outcome(() => Or.Of(Enumerable.Repeat(part, 200))));
        var evaluate = ExpressionCompiler.Compile(part, _ => -1);
        Assert.All(Enumerable.Range(0, 200), _ => Assert.True(evaluate([], context).IsFalse));
        Assert.InRange(context.WorkBytes, ValueLimits.StepsMax, 2 * ValueLimits.StepsMax);
    }

    [Fact]
    public void A_deep_expression_is_refused() => Assert.Equal("54001", Outcome(() =>
        Enumerable.Range(0, ExpressionCompiler.DepthMax).Aggregate((Expression)Constant.True, (operand, _) => new Not(operand))));

    [Fact]
    public void The_search_for_a_long_text_agrees_with_the_simple_search()
    {
        foreach (var random in TestSeeds.Take(200).Select(seed => new Prng(seed)))
        {
            var text = string.Concat(Enumerable.Range(0, 2000).Select(_ => random.Chance(0.97) ? 'a' : 'b'));
            var sought = string.Concat(text.AsSpan(random.Below(1800), 65 + random.Below(100)), random.Chance(0.5) ? "b" : "");
            Assert.Equal(text.IndexOf(sought, StringComparison.Ordinal), TextSearch.IndexOf<char>(text, sought));
        }
    }
}
