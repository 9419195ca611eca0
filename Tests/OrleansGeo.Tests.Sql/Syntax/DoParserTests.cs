using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Syntax;

/// <summary>Tests the parser of DO. The scripts <c>do.sql</c> compare its execution with PostgreSQL.</summary>
public sealed class DoParserTests
{
    private const string Code =
        "BEGIN IF (a) THEN PERFORM 1; ELSIF b THEN BEGIN NULL; DROP TABLE t; END; ELSE DELETE FROM t WHERE c = ';'; END IF; END";

    [Fact]
    public void Conditions_and_statements_become_texts_of_SQL()
    {
        var choice = Assert.IsType<DoStep.Choose>(Assert.Single(Parse($"DO $${Code}$$").Steps));

        Assert.Equal(
            [
                ("SELECT 1 WHERE (SELECT (a))", new DoStep.Execute("SELECT 1", DiscardsRows: true)),
                ("SELECT 1 WHERE (SELECT b)", new DoStep.Execute("DROP TABLE t", DiscardsRows: false)),
                (null, new DoStep.Execute("DELETE FROM t WHERE c = ';'", DiscardsRows: false)),
            ],
            choice.Branches.Select(static branch => (branch.Test, (DoStep.Execute)branch.Steps.Single())));
    }

    [Theory]
    [InlineData("DO $tag$ BEGIN DELETE FROM ^WHERE a; END $tag$", "42601")]
    [InlineData("DO ' BEGIN IF 1 ^2 THEN END IF; END'", "42601")]
    [InlineData("DO $$ BEGIN ^SELECT 1 INTO t; END $$", "42601")]
    [InlineData("DO $$ BEGIN IF true ^UNION SELECT true THEN END IF; END $$", "42601")]
    [InlineData("DO $$ BEGIN DELETE FROM t WHERE t.found AND ^found; END $$", "0A000")]
    [InlineData("DO $$ BEGIN ^RAISE 'no'; END $$", "0A000")]
    [InlineData("DO $$ BEGIN ^LOCK TABLE t; END $$", "0A000")]
    [InlineData("DO $$ BEGIN END $$ LANGUAGE ^plperl", "0A000")]
    [InlineData("DO ^BEGIN END", "42601")]
    public void An_error_has_its_place_in_the_whole_text(string marked, string state)
    {
        var error = Assert.Throws<SqlException>(() => Parse(marked.Replace("^", "", StringComparison.Ordinal)));

        Assert.Equal((state, marked.IndexOf('^', StringComparison.Ordinal)), (error.State, error.Offset));
    }

    [Fact]
    public void Deep_nesting_is_refused()
    {
        var deep = string.Concat(Enumerable.Repeat("IF true THEN BEGIN ", 10_000));

        Assert.Equal(SqlStates.TooComplex, Assert.Throws<SqlException>(() => Parse($"DO $$ BEGIN {deep} $$")).State);
    }

    [Fact]
    public void Code_that_lacks_any_part_is_parsed_or_refused_at_a_place_in_the_text()
    {
        foreach (var (start, end) in Enumerable.Range(0, Code.Length).SelectMany(static start =>
            new[] { start + 1, Code.IndexOf(' ', start) + 1, Code.Length }.Where(end => end > start).Select(end => (start, end))))
        {
            var text = $"DO $${Code[..start]}{Code[end..]}$$";
            if (Record.Exception(() => Parse(text)) is { } failure)
            {
                Assert.InRange(Assert.IsType<SqlException>(failure).Offset ?? -1, 0, text.Length);
            }
        }
    }

    private static DoStatement Parse(string text) => Assert.IsType<DoStatement>(Assert.Single(SqlParser.Parse(text)));
}
