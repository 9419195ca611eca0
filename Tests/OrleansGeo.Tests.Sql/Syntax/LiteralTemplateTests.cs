using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Syntax;

/// <summary>Tests which literals of a statement become parameters.</summary>
public sealed class LiteralTemplateTests
{
    [Theory]
    [InlineData("SELECT a FROM t WHERE id = 17;", "SELECT a FROM t WHERE id = $1 ;", "17 integer")]
    [InlineData("update t set a=a+-5 where \"Id\">=3000000000", "update t set a=a+ $1 where \"Id\">= $2", "-5 integer, 3000000000 bigint")]
    [InlineData("DELETE FROM t WHERE a <> -2147483648", "DELETE FROM t WHERE a <> $1", "-2147483648 integer")]
    [InlineData("INSERT INTO t VALUES (f(1), 'a''b'), (1.50, E'c')", "INSERT INTO t VALUES (f(1), $1 ), ( $2 , $3 )",
        "a'b unknown, 1.50 numeric, c unknown")]
    [InlineData("SELECT 1 FROM t WHERE a IN (1, 2) ORDER BY 1 LIMIT 5", "SELECT 1 FROM t WHERE a IN ( $1 , $2 ) ORDER BY 1 LIMIT 5",
        "1 integer, 2 integer")]
    [InlineData("SELECT a FROM t WHERE a BETWEEN -1 AND 2", "SELECT a FROM t WHERE a BETWEEN $1 AND 2", "-1 integer")]
    [InlineData("INSERT INTO t VALUES (7, 8) ORDER BY 1, (2)", "INSERT INTO t VALUES ( $1 , $2 ) ORDER BY 1, (2)", "7 integer, 8 integer")]
    [InlineData("SELECT 1 FROM t WHERE a < 5.0 OR a = 5.0 AND b < 5.00", "SELECT 1 FROM t WHERE a < $1 OR a = $1 AND b < $2",
        "5.0 numeric, 5.00 numeric")]
    [InlineData("INSERT INTO t VALUES (1, 1)", "INSERT INTO t VALUES ( $1 , $2 )", "1 integer, 1 integer")]
    public void Values_become_parameters_with_the_types_of_their_literals(string text, string expected, string values)
    {
        var template = LiteralTemplate.Of(text)!.Value;

        Assert.Equal(expected, string.Join(' ', template.Text.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
        Assert.Equal(values, string.Join(", ", template.Values.Select(static one =>
            $"{(one.Type == SqlType.Unknown ? one.Value.AsText : one.Type.Format(one.Value))} {one.Type.Name}")));
        Assert.Equal(SqlParser.Parse(text)[0].Length, template.Length);
    }

    [Theory]
    [InlineData("SELECT a FROM t WHERE 1 = 0")]
    [InlineData("SELECT a, b FROM t GROUP BY 1, 2 ORDER BY -1 OFFSET 3")]
    [InlineData("SELECT a FROM t WHERE a IN (SELECT b FROM u ORDER BY 1, 1)")]
    [InlineData("SELECT a::numeric(10, 2), round(a, 1), date '2026-01-01' FROM t WHERE b LIKE 'x%'")]
    [InlineData("SELECT a FROM t WHERE a = -1::text OR a = 1e9999 OR a = '1'::date")]
    [InlineData("SELECT a FROM t WHERE a = 1 AND b = $1")]
    [InlineData("SELECT a FROM t WHERE a = 1; SELECT 2")]
    [InlineData("EXPLAIN SELECT a FROM t WHERE a = 1")]
    [InlineData("ALTER TABLE t ADD CHECK (a > 1)")]
    [InlineData("")]
    public void Other_literals_and_statements_stay(string text) => Assert.Null(LiteralTemplate.Of(text));
}
