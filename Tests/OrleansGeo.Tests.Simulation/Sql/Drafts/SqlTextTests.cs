using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests what clients learn about a text without a parser.</summary>
public sealed class SqlTextTests
{
    [Theory]
    [InlineData("COMMENT ON TABLE t IS 'a'", true, true)]
    [InlineData("comment/* why */on table t is null", true, true)]
    [InlineData("SELECT a INTO u FROM t", true, true)]
    [InlineData("INSERT\n  INTO t SELECT 1; UPSERT INTO t VALUES (1)", true, false)]
    [InlineData("DO E'BEGIN\\nUPDATE t SET n = 1; END'", true, true)]
    [InlineData("INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING", true, false)]
    [InlineData("MERGE INTO t USING s ON true WHEN MATCHED THEN DO NOTHING", true, false)]
    [InlineData("SELECT merge FROM t", false, false)]
    [InlineData("SELECT comment, comment online FROM t", false, false)]
    public void The_words_of_a_text_show_what_it_may_change(string text, bool mayWrite, bool mayChangeSchema)
    {
        var sql = new SqlText(text, []);

        Assert.Equal((mayWrite, mayChangeSchema), (sql.MayWrite, sql.MayChangeSchema));
    }
}
