using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Syntax;

/// <summary>Tests the texts of statements that are stored and shown to others.</summary>
public sealed class StatementTextTests
{
    [Theory]
    [InlineData("SELECT a FROM t WHERE id = 17;", "SELECT a FROM t WHERE id = $1")]
    [InlineData("  select /* x /* y */ */ \"A\"--z\n\tfrom t limit 5 ;; ", "select \"A\" from t limit $1")]
    [InlineData("update t set a=a+-5, b=b-1, c=$2 where d='x'", "update t set a=a+$3, b=b-$4, c=$2 where d=$5")]
    [InlineData("select date'2020-01-01'as d, E'a\\'b', N'c', 'd'\n'e', 1.5e3, .5", "select date $1 as d, $2, N $3, $4, $5, $6")]
    [InlineData("select true, a is true, a is not false, not false", "select $1, a is true, a is not false, not $2")]
    [InlineData("CREATE TABLE t (a text DEFAULT 'x' CHECK (a <> $q$y$q$))", "CREATE TABLE t (a text DEFAULT $1 CHECK (a <> $2))")]
    [InlineData("DO $$ BEGIN INSERT INTO t VALUES ('x'); END $$", "DO $1")]
    [InlineData("SET app.tenant = acme, \"Beta\"; update t set a = b", "SET app.tenant = $1, $2; update t set a = b")]
    [InlineData("alter database d set app.tenant to acme", "alter database d set app.tenant to $1")]
    [InlineData("alter table t alter a set default b = c", "alter table t alter a set default b = c")]
    [InlineData("SET TimeZone TO DEFAULT", "SET TimeZone TO DEFAULT")]
    [InlineData("selec 1 form", "selec $1 form")]
    [InlineData("select 'a' label, 'b' from t", "select $1 label, $2 from t")]
    [InlineData("", "")]
    public void Literals_become_parameters_and_comments_disappear(string text, string expected) =>
        Assert.Equal(expected, StatementText.Of(text));

    [Theory]
    [InlineData("select 'secret", "select...")]
    [InlineData("insert into t values ('it's secret')", "insert into t values ($1...")]
    [InlineData("select a /* secret", "select a...")]
    [InlineData("do $x$ secret", "do...")]
    [InlineData("select B'secret', 1", "select...")]
    [InlineData("select 1secret", "select...")]
    [InlineData("select \0 'secret'", "...")]
    public void Nothing_follows_where_a_text_may_have_lost_a_quote(string text, string expected) =>
        Assert.Equal(expected, StatementText.Of(text));

    [Theory]
    [Long]
    [InlineData("UPDATE u SET name='O'Brien', pw='secret', boss='D'Arcy'", "UPDATE u SET name=$1...")]
    [InlineData("update u set a='dogs' and cats', pw='+secret', b='x' or y'", "update u set a=$1...")]
    [InlineData("insert into t values ('dogs'', '(secret)', 'cats'')", "insert into t values ($1...")]
    [InlineData("select 'O'Brien', 'secret' -- '", "select $1...")]
    [InlineData("select $$a$$ secret $$b$$", "select $1...")]
    [InlineData("selec 'x' form", "selec $1...")]
    public void Nothing_follows_the_first_string_of_a_text_that_does_not_parse(string text, string expected) =>
        Assert.Equal(expected, StatementText.Of(text));

    [Fact]
    [Long]
    public void A_stray_quote_shows_no_value_of_a_long_text()
    {
        var rows = string.Concat(Enumerable.Repeat("('secret', 1), ", 2_000));

        for (var before = 0; before < 200; before++)
        {
            var text = StatementText.Of($"insert into t values {rows[..(before * 15)]}('O'Brien', 1), {rows}('', 1)");
            Assert.DoesNotMatch("secret|Brien", text);
        }

        Assert.InRange(StatementText.Of($"insert into t values {rows}('', 1)").Length, StatementText.CharsMax - 10, StatementText.CharsMax);
    }

    [Theory]
    [InlineData("('secret', 1), ")]
    [InlineData(";")]
    [InlineData("name")]
    public void A_long_text_is_cut_between_tokens(string repeated)
    {
        var text = StatementText.Of($"insert into t values {string.Concat(Enumerable.Repeat(repeated, 5_000))}");

        Assert.InRange(text.Length, 0, StatementText.CharsMax);
        Assert.StartsWith("insert into t values", text, StringComparison.Ordinal);
        Assert.EndsWith(StatementText.Ellipsis, text, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", text, StringComparison.Ordinal);
    }
}
