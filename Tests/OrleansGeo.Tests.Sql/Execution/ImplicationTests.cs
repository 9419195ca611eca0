using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Optimizing;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests the proofs by which a query may use a partial index.</summary>
[Long]
public sealed class ImplicationTests
{
    private static readonly SqlColumn[] s_columns =
        [new("a", SqlType.Integer, true), new("f", SqlType.Boolean, true), new("v", SqlType.Named("varchar", 3), true)];

    [Theory]
    [InlineData("a = 2", "a > 1")]
    [InlineData("2 <= a AND f", "a <> 1 AND a IS NOT NULL")]
    [InlineData("a IN (1, 2)", "a = ANY ('{1,2,3}')")]
    [InlineData("a = 3", "a NOT IN (1, 2)")]
    [InlineData("a BETWEEN 1 AND 2", "a < 0 OR a >= 1")]
    [InlineData("a + 1 > 2", "a IS NOT NULL")]
    [InlineData("a = 1::bigint", "a = 1")]
    [InlineData("f = true", "f")]
    [InlineData("f IS TRUE", "f")]
    [InlineData("f", "f IS TRUE")]
    [InlineData("NOT f", "f = false")]
    [InlineData("f IS NOT TRUE", "f IS NOT TRUE")]
    [InlineData("v = 'x'", "(v)::text = ANY ((ARRAY['x'::varchar, 'y'::varchar])::text[])")]
    [InlineData("lower(v) LIKE 'x%'", "lower(v::text) LIKE 'x%'")]
    public void A_usual_implication_is_proved(string known, string wanted) => Assert.True(Proves(Bind(known), Bind(wanted)));

    [Fact]
    public void No_proof_has_a_row_that_contradicts_it()
    {
        SqlValue[] numbers = [default, .. Enumerable.Range(-1, 6).Select(number => SqlValue.Int64(number))];
        SqlValue[][] rows = [.. numbers.SelectMany(a => new[] { default, SqlValue.True, SqlValue.False }.Select(f => new[] { a, f }))];
        var (random, proofs) = (new Prng(TestSeeds.Take(1).First()), 0);
        var conditions = Enumerable.Range(0, 600).Select(_ => Draw(random)).Select(text => (Text: text, Bound: Bind(text)))
            .Select(one => (one.Text, one.Bound, Rows: rows.Where(Test(one.Bound)).ToHashSet())).ToList();
        foreach (var known in conditions)
        {
            foreach (var wanted in conditions.Where(wanted => Proves(known.Bound, wanted.Bound)))
            {
                Assert.True(known.Rows.IsSubsetOf(wanted.Rows), $"{known.Text} does not imply {wanted.Text}");
                proofs++;
            }
        }

        Assert.True(proofs > 10_000, $"Only {proofs} implications were proved.");
    }

    private static Expression Bind(string text) => TextExpression.Read(text, new(PlaceKind.IndexPredicate, "t", s_columns)).Bound;

    private static bool Proves(Expression known, Expression wanted) =>
        new Implication([new ConstantFolding(TimeSettings.Default).Fold(known)]).Proves(wanted);

    private static Func<SqlValue[], bool> Test(Expression condition)
    {
        var evaluate = ExpressionCompiler.Compile(condition, position => position);
        return row => evaluate(row, new()) == SqlValue.True;
    }

    private static string Draw(Prng random)
    {
        string Number() => random.Chance(0.1) ? "NULL::int" : $"{random.Below(4)}";
        var (value, comparison) = (random.Pick("a", "a", "a", "a + 1", "coalesce(a, 1)"), random.Pick("=", "<>", "<", "<=", ">", ">="));
        return random.Below(14) switch
        {
            0 or 1 => $"({Draw(random)} {random.Pick("AND", "OR")} {Draw(random)})",
            2 => $"NOT ({Draw(random)})",
            3 => $"({Draw(random)}) IS {random.Pick("", "NOT ")}{random.Pick("TRUE", "FALSE", "NULL")}",
            4 => $"{value} {random.Pick("IN", "NOT IN")} ({random.Several(3, Number)})",
            5 => $"{value} {comparison} {random.Pick("ANY", "ALL")} (ARRAY[{random.Maybe(0.8, () => random.Several(2, Number))}]::int[])",
            6 => $"{value} IS {random.Pick("", "NOT ")}{random.Pick("NULL", $"DISTINCT FROM {Number()}")}",
            7 => random.Pick("f", "NOT f", "f = false", "f <> true", "f IS NOT NULL"),
            8 => $"{Number()} {comparison} {value}",
            _ => $"{value} {comparison} {Number()}",
        };
    }
}
