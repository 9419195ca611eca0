using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Syntax;

/// <summary>Tests offsets, several statements, and texts that no client of PostgreSQL sends. Transcripts cannot cover these.</summary>
public sealed class SqlParserTests
{
    [Fact]
    public void Statements_know_their_place_in_the_text()
    {
        const string Text = "; SELECT ';' /* ; */ ;; -- ;\nEXPLAIN ANALYZE VALUES ($$;$$) ";

        var statements = SqlParser.Parse(Text);

        Assert.Equal(["SELECT ';'", "EXPLAIN ANALYZE VALUES ($$;$$)"], statements.Select(s => Text.Substring(s.Offset, s.Length)));
        Assert.Empty(SqlParser.Parse(" ; -- nothing"));
    }

    [Theory]
    [InlineData("EXPLAIN SELECT 1", false)]
    [InlineData("EXPLAIN (SELECT 1)", false)]
    [InlineData("EXPLAIN ANALYSE VERBOSE TABLE t", true)]
    [InlineData("EXPLAIN (COSTS off, ANALYZE, FORMAT text) SELECT 1", true)]
    [InlineData("EXPLAIN (ANALYZE false) SELECT 1", false)]
    public void Explain_says_whether_to_run_the_query(string text, bool analyze) =>
        Assert.Equal(analyze, Assert.IsType<ExplainStatement>(Assert.Single(SqlParser.Parse(text))).Analyze);

    [Theory]
    [InlineData("SELECT * FROM t AS OF SYSTEM TIME '-5s' WHERE true")]
    [InlineData("SELECT * FROM t AS of AS OF SYSTEM TIME '-5s'")]
    [InlineData("SELECT * FROM t JOIN u USING (id) AS OF SYSTEM TIME '-5s' UNION SELECT 1")]
    [InlineData("WITH w AS (SELECT 1) SELECT 1 AS OF SYSTEM TIME '-5s'")]
    public void The_system_time_is_left_on_the_statement(string text)
    {
        var statement = Assert.IsType<QueryStatement>(Assert.Single(SqlParser.Parse(text)));

        Assert.Equal("-5s", Assert.IsType<LiteralSyntax>(statement.AsOfSystemTime).Text);
    }

    [Theory]
    [InlineData("SELECT name FROM §WHERE id = 1", "42601", "at or near \"WHERE\"")]
    [InlineData("SELECT (1 + §", "42601", "end of input")]
    [InlineData("SELECT 1; SELECT 1 §2", "42601", "at or near \"2\"")]
    [InlineData("SELECT §'open", "42601", "unterminated quoted string")]
    [InlineData("SELECT §E'open\\", "42601", "unterminated quoted string")]
    [InlineData("SELECT §\"open", "42601", "unterminated quoted identifier")]
    [InlineData("SELECT §$a$ open $b$", "42601", "unterminated dollar")]
    [InlineData("SELECT §/* /* */", "42601", "unterminated /*")]
    [InlineData("SELECT §$1a", "42601", "trailing junk")]
    [InlineData("SELECT §$0", "42P02", "1 to 65535")]
    [InlineData("SELECT §$65536", "42P02", "1 to 65535")]
    [InlineData("EXPLAIN (§fast) SELECT 1", "42601", "\"fast\"")]
    [InlineData("EXPLAIN (§FORMAT yaml) SELECT 1", "0A000", "format")]
    [InlineData("§LISTEN news", "0A000", "LISTEN")]
    [InlineData("LOCK t IN §SHARE MODE", "0A000", "LOCK TABLE")]
    [InlineData("SELECT 1; §create materialized view v as table t", "0A000", "CREATE MATERIALIZED VIEW")]
    [InlineData("SET §ROLE x", "0A000", "SET ROLE")]
    [InlineData("DELETE FROM t §WHERE CURRENT OF c", "0A000", "CURRENT OF")]
    [InlineData("UPDATE t SET a[1§:2] = 1", "0A000", "slice")]
    [InlineData("MERGE INTO t USING s ON true WHEN MATCHED THEN DELETE §WHEN MATCHED AND a THEN DELETE", "42601", "unreachable")]
    [InlineData("MERGE INTO t USING s ON true WHEN NOT MATCHED BY SOURCE THEN §INSERT DEFAULT VALUES", "42601", "INSERT")]
    [InlineData("SELECT 1 INTO TEMP §public.t", "42P16", "temporary")]
    [InlineData("EXPLAIN SELECT 1 INTO §t", "0A000", "INTO")]
    [InlineData("SELECT 1 UNION SELECT 2 INTO §t", "42601", "INTO")]
    [InlineData("SELECT (SELECT 1 INTO §u) INTO t", "42601", "INTO")]
    [InlineData("INSERT INTO t SELECT 1 INTO §u", "42601", "INTO")]
    [InlineData("SELECT * FROM t §TABLESAMPLE system (1)", "0A000", "TABLESAMPLE")]
    [InlineData("SELECT * FROM f() AS t (a text §COLLATE \"C\")", "0A000", "column definition list")]
    public void An_error_names_its_cause_and_place(string marked, string state, string message)
    {
        var error = Assert.Throws<SqlException>(() => SqlParser.Parse(marked.Replace("§", "")));

        Assert.Equal((state, marked.IndexOf('§')), (error.State, error.Offset));
        Assert.Contains(message, error.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0xD800)]
    [InlineData(0xDC00)]
    public void A_text_that_is_not_valid_in_UTF8_is_refused(int unit) =>
        Assert.Equal(SqlStates.InvalidCharacter, Assert.Throws<SqlException>(() => SqlParser.Parse($"SELECT '{(char)unit}'")).State);

    [Fact]
    public void A_text_above_the_limit_of_tokens_is_refused()
    {
        Assert.Empty(SqlParser.Parse(new string(';', SyntaxLimits.TokensMax)));
        var error = Assert.Throws<SqlException>(() => SqlParser.Parse(new string(';', SyntaxLimits.TokensMax + 1)));
        Assert.Equal(SqlStates.LimitExceeded, error.State);
    }
}
