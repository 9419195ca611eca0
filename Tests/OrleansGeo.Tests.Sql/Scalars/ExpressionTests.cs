using static OrleansGeo.Tests.Sql.Scalars.Typed;

namespace OrleansGeo.Tests.Sql.Scalars;

public sealed class ExpressionTests
{
    private static readonly ColumnRef s_small = new(7, SqlType.SmallInt);
    private static readonly ColumnRef s_name = new(8, SqlType.Named("varchar", 5));

    [Fact]
    public void Comparisons_do_not_hide_columns_behind_casts()
    {
        Assert.Equal(new Comparison(ComparisonOperator.Less, s_small, Constant.Number("100000")), Call("<", s_small, 100_000));
        Assert.Equal(new Comparison(ComparisonOperator.Equal, s_name, Literal("abcdefg", SqlType.Text)), Call("=", s_name, "abcdefg"));
        Assert.Equal(s_small, Assert.IsType<InList>(Resolve.In(s_small, [Constant.Number("1"), Constant.Number("2")])).Operand);
        Assert.IsType<Constant>(((Comparison)Call("=", new ColumnRef(1, SqlType.Numeric), 5)).Right);
    }

    [Fact]
    public void Expressions_are_equal_only_if_they_have_the_same_structure()
    {
        var (first, second) = (Samples(), Samples());
        foreach (var (i, expression) in first.Index())
        {
            Assert.Equal([i], second.Index().Where(other => other.Item == expression).Select(other => other.Index));
            Assert.Equal(expression.GetHashCode(), second[i].GetHashCode());
            Assert.Equal(expression, expression.WithChildren(expression.Children));
        }
    }

    [Fact]
    public void Rewrite_reaches_every_column()
    {
        foreach (var expression in Samples().Where(sample => sample.Contains(node => node == s_small)))
        {
            var rewritten = expression.Rewrite(node => node == s_small ? s_small with { Column = 9 } : null);
            Assert.False(rewritten.Contains(node => node == s_small));
            Assert.Equal(expression, rewritten.Rewrite(node => node is ColumnRef { Column: 9 } ? s_small : null));
        }
    }

    [Fact]
    public void Columns_are_read_from_their_slots_and_parameters_from_the_context()
    {
        var context = new EvaluationContext { Parameters = [SqlValue.Int64(100)] };
        var sum = Call("+", Call("+", s_small, new ColumnRef(20, SqlType.Integer)), new Parameter(0, SqlType.BigInt));
        SqlValue[] row = [SqlValue.Int64(10), SqlValue.Int64(1)];
        Assert.Equal(111, ExpressionCompiler.Compile(sum, column => column == 7 ? 1 : 0)(row, context).AsInt64);
    }

    [Fact]
    public void Case_evaluates_its_operand_once()
    {
        var coin = Call("<", Call("random"), "0.5");
        var choice = Resolve.Case(coin, [new(Constant.True, Constant.True), new(Constant.False, Constant.True)], Constant.False);
        var (evaluate, context) = (ExpressionCompiler.Compile(choice, _ => -1), new EvaluationContext());
        Assert.True(choice.IsVolatile);
        Assert.All(Enumerable.Range(0, 100), _ => Assert.True(evaluate([], context).IsTrue));
    }

    [Theory]
    [InlineData("1.5", "1.50000")]
    [InlineData("0", "0.000000000000000000000000")]
    [InlineData("1000", "1000.0000000000000000000000")]
    [InlineData("123456789012345678901234567890", "123456789012345678901234567890.00")]
    public void Equal_numerics_have_equal_hashes(string left, string right)
    {
        var (a, b) = (Numeric.Parse(left).ToValue(), Numeric.Parse(right).ToValue());
        Assert.NotEqual(a, b);
        Assert.Equal((0, SqlType.Numeric.Hash(a)), (SqlType.Numeric.Compare(a, b), SqlType.Numeric.Hash(b)));
    }

    [Fact]
    public void A_sum_of_products_of_small_numerics_does_not_allocate()
    {
        var product = Call("*", s_small, new ColumnRef(8, SqlType.Numeric));
        var (evaluate, context) = (ExpressionCompiler.Compile(product, column => column - 7), new EvaluationContext());
        var sum = Resolve.Aggregate("sum", product).CreateState();
        SqlValue[] row = [SqlValue.Int64(30_000), Numeric.Parse("99999999.99").ToValue()];
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 100_000; i++)
        {
            sum.Add([evaluate(row, context)]);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal("299999999970000000.00", sum.Result().AsNumeric.ToString());
    }

    [Fact]
    public void Random_uuids_follow_the_seed_and_have_version_four()
    {
        var uuids = new ulong[] { 1, 1, 2 }
            .Select(seed => SqlType.Uuid.Format(ExpressionCompiler.Evaluate(Call("gen_random_uuid"), new() { Random = new(seed) })))
            .ToList();
        Assert.Equal([true, true, false], uuids.Select(uuid => uuid == uuids[0]));
        Assert.All(uuids, uuid => Assert.Matches("^.{14}4...-[89ab]", uuid));
    }

    private static Expression[] Samples()
    {
        var (one, test) = (Constant.Number("1"), Call(">", s_small, 0));
        return
        [
            test, And.Of(test, Constant.True), Or.Of(test, Constant.True), new Not(test), new IsNull(test), Call("+", s_small, 1),
            Call("-", s_small, 1), Resolve.In(s_small, [one, one]), Resolve.Coalesce([s_small, one]), Resolve.Array([s_small, one]),
            Resolve.Case(null, [new(test, one)], s_small), Resolve.Case(test, [new(test, one)], s_small), Resolve.NullIf(s_small, one),
            Resolve.IsDistinct(s_small, one), Resolve.Quantified("=", s_small, Constant.Unknown("{1}"), isAll: false),
            Resolve.Quantified("~~", s_name, Constant.Unknown("{a}"), isAll: true), Constant.Number("1.0"), Constant.Number("1.00"),
            Resolve.Cast(s_small, SqlType.Text, CastContext.Explicit), Literal(@"\x01", SqlType.Bytea),
        ];
    }
}
