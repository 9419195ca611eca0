using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Tests.Sql.Scalars;

namespace OrleansGeo.Tests.Sql.Fragments;

/// <summary>The encoding of expressions, values and fragments.</summary>
public sealed class FragmentCodecTests
{
    [Theory]
    [InlineData("'{1.50,NULL,NaN,1e40}'::numeric[]")]
    [InlineData("'a'::char(3) || 'b'::varchar(2)")]
    [InlineData("'-0'::float8::numeric(6,-2)")]
    [InlineData("'{\"b\": [1.50, null], \"a\": \"é\"}'::jsonb -> 'b'")]
    [InlineData("'1 mon -2 days 00:00:03.5'::interval(0) + 'infinity'::timestamptz")]
    [InlineData("'80000000-0000-0000-0000-0000000000ff'::uuid IS DISTINCT FROM NULL::uuid")]
    [InlineData("('\\x00ff'::bytea, '12:00'::time, '2024-02-29'::date) IS NULL")]
    [InlineData("(ARRAY[1 + 1])[1]")]
    public void Values_of_all_types_keep_their_exact_form(string sql) => AssertRoundTrip(Bind(sql));

    [Fact]
    public void Generated_expressions_are_read_as_they_were_written() =>
        Assert.All(TestSeeds.Take(300), static seed => AssertRoundTrip(AnyExpression(new(seed))));

    [Fact]
    public void Changed_fragments_are_rejected_or_parsed()
    {
        // The catalog of functions is not the memory of one input.
        AssertRoundTrip(Bind("abs(1)"));
        ParserProperty.Holds("fragment", static prng => AnyFragment(prng).Encode()!, static bytes => Fragment.Decode(bytes).Encode()!, 2);
    }

    [Theory]
    [InlineData("now()")]
    [InlineData("random()")]
    [InlineData("'now'::text::date")]
    [InlineData("timezone('Europe/Rome', '2024-01-01'::timestamp)")]
    public void Only_immutable_expressions_can_be_written(string sql) => Assert.False(ExpressionCodec.CanWrite(Bind(sql)));

    [Fact]
    public void Unknown_functions_columns_and_depths_are_refused()
    {
        var bytes = new Fragment([]) { Filter = Bind("md5('a')") }.Encode()!;
        "md6"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("md5"u8)));
        Assert.Contains("md6(text)", Assert.Throws<CodecException>(() => Fragment.Decode(bytes)).Message, StringComparison.Ordinal);
        Assert.Throws<CodecException>(() => Fragment.Decode(new Fragment([]) { Filter = new ColumnRef(0, SqlType.Boolean) }.Encode()));

        var deepest = Enumerable.Range(0, ExpressionCodec.DepthMax).Aggregate<int, Expression>(Constant.True, (inner, _) => new Not(inner));
        AssertRoundTrip(deepest);
        Assert.Throws<CodecException>(() => AssertRoundTrip(new Not(deepest)));
        Assert.Null(new Fragment([]) { Filter = Constant.Unknown(new('x', Fragment.BytesMax)) }.Encode());
    }

    private static Expression Bind(string sql) => SchemaExpressions
        .Bind(SchemaExpressions.Parse($"({sql}) IS NULL"), new(PlaceKind.Check, "t", []), new EvaluationContext())
        is var test && test is IsNull one ? one.Operand : test;

    private static void AssertRoundTrip(Expression expression) =>
        Assert.Equal(expression, Fragment.Decode(new Fragment([]) { Filter = expression }.Encode()).Filter);

    private static Expression AnyExpression(Prng prng)
    {
        while (true)
        {
            try
            {
                if (Bind(new RandomExpressions(prng).Scalar(depth: 2)) is var found && found.Descendants().All(ExpressionCodec.CanWrite))
                {
                    return found;
                }
            }
            catch (SqlException)
            {
                // Some generated expressions have wrong types.
            }
        }
    }

    private static Fragment AnyFragment(Prng prng)
    {
        var column = new ColumnRef(0, SqlType.Numeric);
        var fragment = new Fragment([column.Type]) { Filter = AnyExpression(prng) };
        return prng.Chance(0.5)
            ? fragment with { Order = [new(column, prng.Chance(0.5), prng.Chance(0.5))], TopRows = 1 + prng.Below(9) }
            : fragment with { Grouping = new([column], [new(new Resolver(new()).Aggregate("avg", column), AnyExpression(prng))]) };
    }
}
